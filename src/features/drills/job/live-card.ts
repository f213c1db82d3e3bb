/**
 * Shows the current state of each guest, such as `web1 (vm:100): started @ pve2`, on the card (chat message) of a
 * running drill, which makes a node fail on purpose.
 *
 * The thread below the card reports what the watcher, Quorum's cluster monitor, sees in every phase of the drill. To
 * stay consistent with that thread, the card also follows the watcher while the drill takes no snapshots itself, for
 * example while the node boots. This only reads from Redis and sends no requests to Proxmox.
 */
import { vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { bestEffort } from '../../../core/observed.ts'
import { hasStartedGuest } from '../downtime.ts'
import type { WatcherSnapshot } from '../drills.ts'
import type { Baseline, DrillContext } from './prepare.ts'

const refreshIntervalMs = 500

type GuestStates = Pick<WatcherSnapshot, 'services' | 'online' | 'tasks'>

export class LiveCard {
  readonly #context: DrillContext
  readonly #baseline: Baseline
  #shownFields = ''
  #timer: NodeJS.Timeout | undefined

  constructor(context: DrillContext, baseline: Baseline) {
    this.#context = context
    this.#baseline = baseline
  }

  /** Keeps updating the card from the watcher's snapshots until `stop` is called. */
  followWatcher(): void {
    const { drills, job } = this.#context
    const refresh = async (): Promise<void> => {
      const snapshot = await drills.watcherSnapshot(job.cluster)
      if (snapshot) await this.show(snapshot)
    }
    this.#timer = setInterval(() => void bestEffort(refresh(), 'the next refresh makes up for it'), refreshIntervalMs)
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  /** Updates the card if the state or the node of a guest has changed. */
  async show(states: GuestStates): Promise<void> {
    const fields = this.#baseline.impact.predictions.flatMap(({ sid, name }) => {
      const value = this.#describeGuest(sid, states)
      return value === undefined ? [] : [{ name: `${name} (${sid})`, value }]
    })

    const serialized = JSON.stringify(fields)
    if (serialized === this.#shownFields) return
    this.#shownFields = serialized
    await this.#context.addCardFields(fields)
  }

  /** Returns the guest's HA state and node, or `undefined` if HA doesn't manage it. */
  #describeGuest(sid: string, { services, online, tasks = [] }: GuestStates): string | undefined {
    const service = services[sid]
    if (!service) return undefined

    // Point out that the node is offline, because HA keeps listing its guests as `started` until it has fenced it.
    const { node, state } = service
    if (!online.includes(node)) return `${state} @ ${node} (${this.#context.strings.nodeStates.offline})`

    // HA says `starting` until its next round, but the thread reports the start as soon as the task ends, so we do too.
    const vmid = String(vmidOfSid(sid))
    const hasStarted = tasks.some(
      (task) => task.id === vmid && task.node === node && task.starttime >= this.#baseline.at && hasStartedGuest(task),
    )
    if (state === 'starting' && hasStarted) return `started @ ${node}`
    return `${state} @ ${node}`
  }
}
