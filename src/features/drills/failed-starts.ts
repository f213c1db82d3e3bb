/**
 * Reports guests that fail to start during a drill (a node failure caused on purpose). We do this right away instead of
 * in the final report, because the guest's users are waiting.
 *
 * After the node fails, Proxmox HA starts its guests on other nodes. If a start fails, for example because a storage is
 * missing there, only the start task has the reason. We post one message per guest and node, however often HA retries.
 */
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { readListedError } from '../../proxmox/tasks/task-error.ts'
import type { Snapshot } from './job/observe.ts'
import type { Baseline, DrillContext } from './job/prepare.ts'

export interface FailedStart {
  sid: string
  node: string
  /** The error message from Proxmox. */
  reason: string
}

const toKey = (sid: string, node: string): string => `start.${vmidOfSid(sid)}.${node}`

export class FailedStarts {
  readonly #context: DrillContext
  readonly #baseline: Baseline
  /** The text of each failure, keyed by guest and node, because HA tries several times on each node. */
  readonly #failureTexts = new Map<string, string>()

  constructor(context: DrillContext, baseline: Baseline) {
    this.#context = context
    this.#baseline = baseline
  }

  /** One sentence for each failure so far. */
  get lines(): string[] {
    return [...this.#failureTexts.values()]
  }

  /**
   * Posts the failure in the job's thread and adds it to the job's chat card. A repeat after a crash edits the same
   * post.
   */
  async announce({ sid, node, reason }: FailedStart): Promise<void> {
    const key = toKey(sid, node)
    if (this.#failureTexts.has(key)) return

    const { translate, postInThread, addCardFields, strings } = this.#context
    const name = this.#baseline.impact.predictions.find((prediction) => prediction.sid === sid)?.name ?? sid
    const title = translate('startFailed', { name, sid, node })
    const text = translate('startFailedText', { reason, guest: vmidOfSid(sid) })
    await postInThread(key, { title, state: 'failed', text })

    this.#failureTexts.set(key, `${title}: ${text}`)
    await addCardFields([{ name: strings.common.warning, value: this.lines.join('\n') }])
  }

  /**
   * Announces the failed starts of HA-managed guests among these tasks. HA's status shows neither them nor their
   * reason.
   */
  async announceTasks({ tasks }: Snapshot): Promise<void> {
    const { at, managed, impact } = this.#baseline
    for (const { upid = '', type, id, node, starttime, exit } of tasks) {
      const isStart = (type === 'qmstart' || type === 'vzstart') && starttime >= Math.floor(at)
      if (!isStart || exit === undefined || hasSucceeded({ exit })) continue

      const guest = impact.predictions.find(({ sid }) => String(vmidOfSid(sid)) === id && managed.includes(sid))
      if (!guest || this.#failureTexts.has(toKey(guest.sid, node))) continue

      const reason = await readListedError(this.#context.proxmox, { upid, exit })
      await this.announce({ sid: guest.sid, node, reason })
    }
  }
}
