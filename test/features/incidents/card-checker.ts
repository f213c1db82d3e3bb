/**
 * Checks that the chat messages (cards) about incidents tell the truth during a simulated outage. For example, if a
 * card says that web1 runs on pve2 but the simulator didn't recently run it there, that is recorded as a failure.
 *
 * An open incident's card may lag behind reality a little. A resolved card is checked when it turns resolved: the
 * guests must be running by then, and the downtimes must be plausible.
 */
import type { Message } from '../../../src/core/message.ts'
import type { Incident } from '../../../src/features/incidents/incidents.ts'
import { isQuorate, isRunning, lacksProxy, nodeByName } from '../../../src/simulator/model/model.ts'
import type { LabGuest, OutageLab } from './outage-lab.ts'

/**
 * How far an open card may lag behind reality. Corosync notices a lost node after 7 seconds, and then we still need a
 * poll and a read of the guests.
 */
const lagMs = 24_000

/** Matches the kinds of incidents that are about a node, quorum or the whole cluster. */
const nodeFailureKinds = /^(node\.|quorum\.lost|cluster\.)/

/** The real state of the guests after one poll, according to the simulator. */
interface GuestSnapshot {
  at: number
  /** Maps the name of each running guest to its node. */
  running: Map<string, string>
  /** The guests that are stopped or are running on a node without a network. */
  unavailable: Set<string>
  /** The nodes that aren't members of a group with quorum. */
  offline: Set<string>
  /** The nodes that HA's manager has lost and not yet accepted back. Quorum calls these offline too. */
  lostForHa: Set<string>
  /** Whether no node with quorum has its API yet, so that nobody outside can tell that quorum is back. */
  isUnreadable: boolean
}

/** Compares the English cards with the simulator's state. Call `check` after every poll, and then read `failures`. */
export class CardChecker {
  readonly failures: string[] = []
  readonly #lab: OutageLab
  readonly #guests: readonly LabGuest[]
  readonly #history: GuestSnapshot[] = []
  /** The last rendered card of each incident, by incident ID. */
  readonly #lastCards = new Map<string, { version: number; card: Message }>()

  constructor(lab: OutageLab, guests: readonly LabGuest[]) {
    this.#lab = lab
    this.#guests = guests
    this.check()
  }

  /** Records the simulator's state without looking at the cards, for the time in which Quorum is stopped. */
  observe() {
    this.#history.push(this.#readTruth())
  }

  /** Returns whether the failed nodes and their guests have all been working for longer than a card may lag. */
  isOver({ kind, node, affected }: Incident): boolean {
    if (!nodeFailureKinds.test(kind)) return false

    const isWorking = ({ offline, unavailable }: GuestSnapshot) =>
      (node === undefined ? offline.size === 0 : !offline.has(node)) &&
      affected.every(({ name = '' }) => !unavailable.has(name))
    return this.#snapshotsSince(this.#lab.now() - lagMs).every(isWorking)
  }

  /** @param options.isCatchingUp Skips the open cards, which are as old as the gap until Quorum has looked again. */
  check({ isCatchingUp = false } = {}) {
    this.observe()
    for (const incident of this.#lab.incidents) {
      const previous = this.#lastCards.get(incident.id)
      const card = previous?.version === incident.version ? previous.card : this.#lab.card(incident)
      this.#lastCards.set(incident.id, { version: incident.version, card })
      if (card.state === 'ok' && previous?.card.state === 'ok') continue
      if (card.state !== 'ok' && isCatchingUp) continue
      const faults = card.state === 'ok' ? this.#checkResolved(incident, card) : this.#checkOpen(card)
      const time = new Date(this.#lab.now()).toISOString().slice(11, 19)
      for (const fault of faults) this.failures.push(`${time} ${fault}, but a card says "${card.title}: ${card.text}"`)
    }
  }

  #readTruth(): GuestSnapshot {
    const { sim } = this.#lab
    const offline = sim.nodes.filter((node) => !isRunning(node) || !node.member || !isQuorate(sim, node))
    const haStates = sim.nodes.find((node) => !offline.includes(node))?.config.ha.manager.node_status ?? {}
    const moment: GuestSnapshot = {
      isUnreadable: sim.nodes.every((node) => offline.includes(node) || lacksProxy(node)),
      lostForHa: new Set(Object.keys(haStates).filter((name) => ['unknown', 'fence'].includes(haStates[name]!))),
      at: this.#lab.now(),
      running: new Map(),
      unavailable: new Set(),
      offline: new Set(offline.map(({ name }) => name)),
    }
    for (const { vmid, name } of this.#guests) {
      const node = this.#lab.runningOn(vmid)
      if (node) moment.running.set(name, node.name)
      if (node?.network !== 'up') moment.unavailable.add(name)
    }
    return moment
  }

  #snapshotsSince(at: number) {
    return this.#history.filter((moment) => moment.at >= at)
  }

  #guestsMentionedIn(text: string) {
    return this.#guests.filter(({ name }) => text.includes(name))
  }

  /** Yields each fact that contradicts a sentence on an open card. */
  *#checkOpen({ text = '' }: Message) {
    const recent = this.#snapshotsSince(this.#lab.now() - lagMs)
    for (const sentence of text.split('. ')) {
      // Many guests share a sentence. Each must then be on one of its nodes, and each node must have one of them.
      const nodes = / (?:runs?|started) on (.*)/.exec(sentence)?.[1]?.match(/pve\d/g) ?? []
      const guests = this.#guestsMentionedIn(sentence)
      for (const node of nodes) {
        const hasGuest = recent.some(({ running }) => guests.some(({ name }) => running.get(name) === node))
        if (!hasGuest) yield `none of the guests runs on ${node}`
      }
      for (const { name, start } of guests) {
        const places = recent.map(({ running }) => running.get(name))
        if (start === 'never') yield `${name} never ran`
        const isElsewhere = nodes.length > 0 && !nodes.some((node) => places.includes(node))
        if (isElsewhere) yield `${name} does not run on ${nodes.join(' or ')}`
        if (sentence.includes('not running') && !places.includes(undefined)) yield `${name} runs`
      }
    }
  }

  /**
   * Yields each fact that contradicts a resolved card. No lag is allowed here: every guest that ran on the failed node,
   * or in the failed cluster, must be running when the incident is resolved.
   */
  *#checkResolved(incident: Incident, { title, text = '' }: Message) {
    const { sim } = this.#lab
    if (incident.kind === 'guest.restarted') yield 'no guest has crashed'
    // The remaining checks only apply to incidents about a node, quorum or the whole cluster.
    if (!nodeFailureKinds.test(incident.kind)) return
    if (!sim.nodes.some((node) => isRunning(node) && isQuorate(sim, node))) yield 'no node has quorum'
    if (incident.node && !nodeByName(sim, incident.node)!.member) yield `${incident.node} is offline`
    const { since = incident.openedAt, values } = incident.timeline[0]!.event!
    const beganAt = Number(values?.unwatchedSinceMs ?? Date.parse(since))
    yield* this.#checkTitle(incident, title, beganAt)
    const [before] = this.#snapshotsSince(beganAt - lagMs)
    // If the incident has no node, it covers the guests of all nodes.
    const ranBefore = [...before!.running].filter(([, node]) => node === (incident.node ?? node)).map(([name]) => name)
    // A guest that HA recovered before Quorum had noticed the node's failure isn't part of its incident.
    const unnoticed = this.#snapshotsSince(beganAt).filter(({ at }) => at <= Date.parse(incident.openedAt))
    const hasLeftUnseen = (name: string) =>
      incident.node !== undefined &&
      unnoticed.some(({ running }) => (running.get(name) ?? incident.node) !== incident.node)
    for (const name of [
      ...ranBefore.filter((name) => !hasLeftUnseen(name)),
      ...this.#guestsMentionedIn(text).map((guest) => guest.name),
    ]) {
      if (!this.#history.at(-1)!.running.has(name)) yield `${name} is stopped`
    }
    // The card has the longest downtimes, and `incident show` has the others.
    const others = this.#lab.wholeCard(incident).fields?.find(({ name }) => name === 'Other downtimes')?.value ?? ''
    for (const { name = '' } of incident.affected) {
      const stated = parseSpan(new RegExp(`Downtime: .*${name} ([^,.]+)`).exec(`${text} ${others}`)?.[1])
      // After a gap, Quorum may not know of a downtime at all.
      if (!stated && incident.gaps) continue
      const { leastSeconds, mostSeconds } = stated ?? { leastSeconds: 0, mostSeconds: 0 }
      // If the guest only moved to this node later, its earlier downtime belongs to another node's incident.
      const isOnNode = ({ running }: GuestSnapshot) => running.get(name) === incident.node
      const cameLater = incident.node !== undefined && before!.running.has(name) && !isOnNode(before!)
      const cameAt = cameLater ? this.#snapshotsSince(beganAt).find(isOnNode)?.at : undefined
      // The reported downtime must lie between the time spent stopped and the time spent unavailable.
      const stopped = measureDuration(this.#snapshotsSince(cameAt ?? beganAt), ({ running }) => !running.has(name))
      const unavailable = measureDuration(this.#history, (moment) => moment.unavailable.has(name))
      if (mostSeconds < stopped.leastSeconds) yield `${name} was stopped for more than ${stopped.leastSeconds} s`
      if (leastSeconds > unavailable.mostSeconds) yield `${name} was down for less than ${unavailable.mostSeconds} s`
    }
  }

  /** Yields a contradiction if the title's time offline, or without quorum, excludes the true one. */
  *#checkTitle({ node }: Incident, title: string, beganAt: number) {
    const stated = parseSpan(/(?:was offline|had no quorum) for (.*)/.exec(title)?.[1])
    if (!stated) return

    const lacksQuorum = ({ offline }: GuestSnapshot) => offline.size === this.#lab.sim.nodes.length
    const isFailed = (moment: GuestSnapshot) => (node === undefined ? lacksQuorum(moment) : moment.offline.has(node))
    // A node's time without quorum may be counted in the incident about the cluster instead.
    const mustCount = (moment: GuestSnapshot) => isFailed(moment) && (node === undefined || !lacksQuorum(moment))

    const mayCount = (moment: GuestSnapshot) =>
      isFailed(moment) || moment.isUnreadable || moment.lostForHa.has(node ?? '')

    const moments = this.#snapshotsSince(beganAt - lagMs)
    const { mostSeconds } = measureDuration(moments, mayCount)
    const { leastSeconds } = measureDuration(moments, mustCount)
    if (stated.leastSeconds > mostSeconds) yield `it lasted less than ${mostSeconds} s`
    if (stated.mostSeconds < leastSeconds) yield `it lasted more than ${leastSeconds} s`
  }
}

const unitSeconds: Record<string, number> = { h: 3600, min: 60, s: 1 }

/** Parses a duration such as `1 min 5 s`, or a range such as `5 s – 2 min`. */
function parseSpan(text: string | undefined) {
  if (text === undefined) return undefined

  const toSeconds = (duration: string) =>
    [...duration.matchAll(/(\d+) (h|min|s)/g)].reduce(
      (sum, [, count, unit]) => sum + Number(count) * unitSeconds[unit!]!,
      0,
    )
  const [least = '', most = least] = text.split(' – ')
  return { leastSeconds: toSeconds(least), mostSeconds: toSeconds(most) }
}

/**
 * Returns a lower and an upper bound for how long `holds` was true in total. Each separate period adds `lagMs` of
 * tolerance.
 */
function measureDuration(moments: readonly GuestSnapshot[], holds: (moment: GuestSnapshot) => boolean) {
  let totalMs = 0
  let toleranceMs = 0
  for (const [i, moment] of moments.entries()) {
    if (!holds(moment)) continue
    const previous = moments[i - 1]
    if (previous && holds(previous)) totalMs += moment.at - previous.at
    else toleranceMs += lagMs
  }
  return { leastSeconds: (totalMs - toleranceMs) / 1000, mostSeconds: (totalMs + toleranceMs) / 1000 }
}
