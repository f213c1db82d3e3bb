/**
 * Reports each guest that fails to start during a drill as soon as that is known, because its users are waiting.
 *
 * When a node is broken on purpose, Proxmox HA starts its guests on other nodes. If that fails, for example because a
 * storage is missing there, only the start task has the reason. Each guest gets one message per node, however often HA
 * tries.
 */
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { readListedError } from '../../proxmox/tasks/task-error.ts'
import type { Snapshot } from './job/observe.ts'
import type { Baseline, DrillContext } from './job/prepare.ts'

export interface FailedStart {
  sid: string
  node: string
  /** Proxmox's own line. */
  reason: string
}

const toKey = (sid: string, node: string): string => `start.${vmidOfSid(sid)}.${node}`

export class FailedStarts {
  readonly #context: DrillContext
  readonly #baseline: Baseline
  /** By guest and node, since HA tries several times on each. */
  readonly #lines = new Map<string, string>()

  constructor(context: DrillContext, baseline: Baseline) {
    this.#context = context
    this.#baseline = baseline
  }

  /** A sentence for each failure so far. */
  get lines(): string[] {
    return [...this.#lines.values()]
  }

  /** Shows the failure on the card and in its thread. After a crash the same message is edited. */
  async announce({ sid, node, reason }: FailedStart): Promise<void> {
    const key = toKey(sid, node)
    if (this.#lines.has(key)) return

    const { translate, postInThread, addCardFields, strings } = this.#context
    const name = this.#baseline.impact.predictions.find((prediction) => prediction.sid === sid)?.name ?? sid
    const title = translate('startFailed', { name, sid, node })
    const text = translate('startFailedText', { reason, guest: vmidOfSid(sid) })
    await postInThread(key, { title, state: 'failed', text })

    this.#lines.set(key, `${title}: ${text}`)
    await addCardFields([{ name: strings.common.warning, value: this.lines.join('\n') }])
  }

  /** Announces the starts by HA that have failed. HA's own state shows neither them nor their reason; only their tasks do. */
  async announceTasks({ tasks }: Snapshot): Promise<void> {
    const { at, managed, impact } = this.#baseline
    for (const { upid = '', type, id, node, starttime, exit } of tasks) {
      const isStart = (type === 'qmstart' || type === 'vzstart') && starttime >= Math.floor(at)
      if (!isStart || exit === undefined || hasSucceeded({ exit })) continue

      const guest = impact.predictions.find(({ sid }) => String(vmidOfSid(sid)) === id && managed.includes(sid))
      if (!guest || this.#lines.has(toKey(guest.sid, node))) continue

      const reason = await readListedError(this.#context.proxmox, { upid, exit })
      await this.announce({ sid: guest.sid, node, reason })
    }
  }
}
