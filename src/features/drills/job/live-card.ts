/**
 * Keeps the state of each guest up to date on the card of a running drill, such as `web1 (vm:100): started @ pve2`.
 *
 * The card's thread reports what Quorum's watcher sees, whichever phase the drill is in. To agree with that thread, the
 * card also follows the watcher while the drill takes no snapshots of its own, such as during the boot of the node.
 * This reads only Redis and sends no request to Proxmox.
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

  /** Shows the watcher's snapshots until `stop` is called. */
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

  /** Returns undefined for a guest that HA does not manage. */
  #describeGuest(sid: string, { services, online, tasks = [] }: GuestStates): string | undefined {
    const service = services[sid]
    if (!service) return undefined

    // HA lists a guest as `started` on a node that is off until it has fenced that node.
    const { node, state } = service
    if (!online.includes(node)) return `${state} @ ${node} (${this.#context.strings.nodeStates.offline})`

    // The thread reports a start as soon as its task has ended. HA says `starting` until its next round.
    const vmid = String(vmidOfSid(sid))
    const hasStarted = tasks.some(
      (task) => task.id === vmid && task.node === node && task.starttime >= this.#baseline.at && hasStartedGuest(task),
    )
    if (state === 'starting' && hasStarted) return `started @ ${node}`
    return `${state} @ ${node}`
  }
}
