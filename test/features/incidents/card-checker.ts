import type { Message } from '../../../src/core/message.ts'
import type { Incident } from '../../../src/features/incidents/incidents.ts'
import { isQuorate, isRunning, nodeByName } from '../../../src/simulator/model/model.ts'
import type { LabGuest, OutageLab } from './outage-lab.ts'

/** An open card may lag by this much: corosync notices a loss after 7 s, then come a poll and a reading of the guests. */
const lagMs = 24_000

/** The simulator's truth after one poll. */
interface TimestampPart {
  at: number
  /** The node of each running guest, by name. */
  running: Map<string, string>
  /** The guests that are stopped, or run on a node without a network. */
  unavailable: Set<string>
}

/** Compares what the English cards say with what the simulator does, after every poll. */
export class CardChecker {
  readonly failures: string[] = []
  readonly #lab: OutageLab
  readonly #guests: readonly LabGuest[]
  readonly #history: TimestampPart[] = []
  readonly #shown = new Map<string, { version: number; card: Message }>()

  constructor(lab: OutageLab, guests: readonly LabGuest[]) {
    this.#lab = lab
    this.#guests = guests
    this.check()
  }

  check() {
    this.#history.push(this.#readTruth())
    for (const incident of this.#lab.incidents) {
      const before = this.#shown.get(incident.id)
      const card = before?.version === incident.version ? before.card : this.#lab.card(incident)
      this.#shown.set(incident.id, { version: incident.version, card })
      if (card.state === 'ok' && before?.card.state === 'ok') continue
      const faults = card.state === 'ok' ? this.#checkResolved(incident, card) : this.#checkOpen(card)
      const time = new Date(this.#lab.now()).toISOString().slice(11, 19)
      for (const fault of faults) this.failures.push(`${time} ${fault}, but a card says "${card.title}: ${card.text}"`)
    }
  }

  #readTruth(): TimestampPart {
    const moment: TimestampPart = { at: this.#lab.now(), running: new Map(), unavailable: new Set() }
    for (const { vmid, name } of this.#guests) {
      const node = this.#lab.runningOn(vmid)
      if (node) moment.running.set(name, node.name)
      if (node?.network !== 'up') moment.unavailable.add(name)
    }
    return moment
  }

  #since(at: number) {
    return this.#history.filter((moment) => moment.at >= at)
  }

  #namedIn(text: string) {
    return this.#guests.filter(({ name }) => text.includes(name))
  }

  *#checkOpen({ text = '' }: Message) {
    const recent = this.#since(this.#lab.now() - lagMs)
    for (const sentence of text.split('. ')) {
      const node = / (?:runs?|started) on (pve\d)/.exec(sentence)?.[1]
      for (const { name, start } of this.#namedIn(sentence)) {
        const places = recent.map(({ running }) => running.get(name))
        if (start === 'never') yield `${name} never ran`
        if (node && !places.includes(node)) yield `${name} does not run on ${node}`
        if (sentence.includes('not running') && !places.includes(undefined)) yield `${name} runs`
      }
    }
  }

  /** No lag is allowed here: what ran on the failed node, or in the failed cluster, runs at the moment of the all-clear. */
  *#checkResolved(incident: Incident, { text = '' }: Message) {
    const { sim } = this.#lab
    if (incident.kind === 'guest.restarted') yield 'no guest has crashed'
    if (!/^(node\.|quorum\.lost|cluster\.)/.test(incident.kind)) return
    if (!sim.nodes.some((node) => isRunning(node) && isQuorate(sim, node))) yield 'no node has quorum'
    if (incident.node && !nodeByName(sim, incident.node)!.member) yield `${incident.node} is offline`
    const beganAt = Date.parse(incident.timeline[0]!.event!.since ?? incident.openedAt)
    const [before] = this.#since(beganAt - lagMs)
    const ranBefore = [...before!.running].filter(([, node]) => node === (incident.node ?? node)).map(([name]) => name)
    for (const name of [...ranBefore, ...this.#namedIn(text).map((guest) => guest.name)]) {
      if (!this.#history.at(-1)!.running.has(name)) yield `${name} is stopped`
    }
    for (const { name = '', downSeconds = 0 } of incident.affected) {
      // A guest that came to the node later had its earlier downtime in the incident of another node.
      const isOnNode = ({ running }: TimestampPart) => running.get(name) === incident.node
      const cameLater = incident.node !== undefined && before!.running.has(name) && !isOnNode(before!)
      const cameAt = cameLater ? this.#since(beganAt).find(isOnNode)?.at : undefined
      const stopped = measure(this.#since(cameAt ?? beganAt), ({ running }) => !running.has(name))
      const unavailable = measure(this.#history, (moment) => moment.unavailable.has(name))
      if (downSeconds < stopped.leastSeconds) yield `${name} was stopped for more than ${stopped.leastSeconds} s`
      if (downSeconds > unavailable.mostSeconds) yield `${name} was down for less than ${unavailable.mostSeconds} s`
    }
  }
}

/** For how long something held, with the lag of cards as the tolerance for each time that it began. */
function measure(moments: readonly TimestampPart[], holds: (moment: TimestampPart) => boolean) {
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
