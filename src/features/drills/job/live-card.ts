/**
 * Shows the current state of each guest, such as `web1: running (pve2)`, on the card (chat message) of a
 * running drill, which makes a node fail on purpose.
 *
 * The thread below the card reports what the watcher, Quorum's cluster monitor, sees in every phase of the drill. To
 * stay consistent with that thread, the card also follows the watcher while the drill takes no snapshots itself, for
 * example while the node boots. This only reads from Redis and sends no requests to Proxmox.
 */
import { vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { joinFirstNames, maxNamesInSentence } from '../../../core/cards/name-list.ts'
import { hasSucceeded } from '../../../core/evidence/task-exit.ts'
import { getLanguage, interpolate, interpolateUnchecked } from '../../../core/language.ts'
import { bestEffort } from '../../../core/observed.ts'
import { hasStartedGuest, isStopTask } from '../downtime.ts'
import type { ClusterTask, WatcherSnapshot } from '../drills.ts'
import type { Baseline, DrillContext } from './prepare.ts'

const refreshIntervalMs = 500

type GuestStates = Pick<WatcherSnapshot, 'services' | 'online' | 'tasks'>

export class LiveCard {
  readonly #context: DrillContext
  readonly #baseline: Baseline
  #shownLines = ''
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

  /** Updates the card if the state or the node of a guest has changed. Guests in the same state share a line. */
  async show(states: GuestStates): Promise<void> {
    const { strings } = this.#context
    const managed = this.#baseline.impact.predictions.filter(({ sid }) => states.services[sid])
    const lines = [...Map.groupBy(managed, ({ sid }) => this.#describeGuest(sid, states))].map(([state, guests]) => {
      const names = guests.map(({ name }) => name)
      return `${joinFirstNames(names, getLanguage(strings), maxNamesInSentence)}: ${state}`
    })

    const value = lines.join('\n')
    if (value === this.#shownLines) return
    this.#shownLines = value
    await this.#context.addCardFields([{ name: strings.ha.drill.labels.guests, value }])
  }

  /** Returns the state and the node of a guest that HA manages, such as `running (pve2)`. */
  #describeGuest(sid: string, { services, online, tasks = [] }: GuestStates): string {
    const { states, drill } = this.#context.strings.ha
    const { node, state: haState } = services[sid]!
    // HA keeps listing a node's guests as `started` until it has fenced that node.
    if (!online.includes(node)) return interpolate(drill.lost, { node })

    const vmid = vmidOfSid(sid)
    const ownTasks = tasks.filter(
      (task) => task.id === String(vmid) && task.node === node && task.starttime >= this.#baseline.at,
    )
    const state = correctState(haState, ownTasks)
    const texts: Readonly<Record<string, string>> = states
    return `${interpolateUnchecked(texts[state] ?? state, { guest: vmid })} (${node})`
  }
}

/**
 * Corrects a guest's HA state with its tasks on that node, which are newer. HA says `starting` until its next round,
 * and `started` while a node that is shutting down stops its guests.
 */
function correctState(haState: string, tasks: readonly ClusterTask[]): string {
  if (haState !== 'starting' && haState !== 'started') return haState

  const newest = tasks
    .filter((task) => hasStartedGuest(task) || isStopTask(task))
    .toSorted((a, b) => a.starttime - b.starttime)
    .at(-1)
  if (!newest) return haState
  if (hasStartedGuest(newest)) return 'started'
  if (haState === 'starting') return haState
  return hasSucceeded(newest) ? 'stopped' : 'stopping'
}
