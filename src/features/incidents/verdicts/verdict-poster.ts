/**
 * Explains in an incident's thread why each of its nodes went down. This "verdict" is judged from the node's logs, so
 * it has to wait until the node is back and its API answers.
 *
 * Every worker runs a poster. Its list of waiting incidents is only in memory, and is rebuilt from the stored incidents
 * after a restart. A crash or a second worker can make the logs be read twice, but a verdict is added only if that
 * return of the node has none yet.
 */

import { readVerdict } from '../../../cluster/nodes/logs/read-verdict.ts'
import type { LogVerdict } from '../../../cluster/nodes/logs/verdict.ts'
import type { AuditTrail } from '../../../core/audit.ts'
import type { Outbox } from '../../../core/cards/outbox.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { bestEffort, observe } from '../../../core/observed.ts'
import type { Loops, RunningLoop } from '../../../engine/loops/loops.ts'
import type { ClusterMember, Proxmox } from '../../../proxmox/port.ts'
import type { EventLog } from '../../watch/event-log.ts'
import { type IncidentChannel, postIncident } from '../cards/post-incident.ts'
import type { IncidentStore } from '../incident-store.ts'
import type { Incident } from '../incidents.ts'
import { addVerdict, listOpenQuestions, type UnexplainedAbsence } from './incident-verdicts.ts'

interface Options {
  proxmox: Proxmox
  store: IncidentStore
  outbox: Outbox
  posts: readonly IncidentChannel[]
  trail: Pick<AuditTrail, 'list'>
  /** The wall clock, in milliseconds. */
  now(): number
  /** The clock for the times in incidents, in milliseconds. */
  incidentNow(): number
  /** Tells the clock with which the watcher dates events. The lab needs none: there it is `incidentNow`. */
  events?: Pick<EventLog<object>, 'lastPoll'> | undefined
}

/** An incident with a node that has no verdict yet. */
interface RetryState {
  attempts: number
  nextAttemptMs: number
}

const intervalMs = 1000
const changesPerPage = 100
const maxRetryDelayMs = 60_000
/** A node whose API has not answered for this long after its return gets no verdict in the thread. */
const giveUpAfterMs = 24 * 3600_000

/** Retries a node that does not answer with a growing delay, up to a minute. */
export class VerdictPoster {
  readonly #options: Options
  readonly #stop = new AbortController()
  readonly #waiting = new Map<string, RetryState>()
  #changeSeq = 0
  #sinceSeconds: number | undefined
  #loop: RunningLoop | undefined

  constructor(options: Options) {
    this.#options = options
  }

  start(loops: Loops): this {
    const { cluster } = this.#options.proxmox
    this.#loop ??= loops.start({ name: 'verdicts', cluster, intervalMs, holdsBackMs: maxRetryDelayMs }, () =>
      this.postDue(),
    )
    return this
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#loop?.stop()
  }

  /** One round. While no node waits for a verdict, it asks Proxmox nothing. */
  async postDue(): Promise<void> {
    const { now } = this.#options
    this.#sinceSeconds ??= await this.#readStart()
    await this.#readChangedIncidents()

    for (const [id, waiting] of this.#waiting) {
      if (waiting.nextAttemptMs > now()) continue

      waiting.nextAttemptMs = now() + Math.min(intervalMs * 2 ** waiting.attempts, maxRetryDelayMs)
      waiting.attempts += 1
      // If this throws, the incident waits, and the next round goes on with the others.
      await this.#judgeNodes(id)
    }
  }

  /** The first start of a release with verdicts. Nodes that were back before it get none. */
  async #readStart(): Promise<number> {
    const { store, proxmox, incidentNow } = this.#options
    const { signal } = this.#stop

    // The watcher may not have run yet, so events can get either clock.
    return store.readVerdictStart(proxmox.cluster, async () => {
      const ownSeconds = Math.floor(incidentNow() / 1000)
      const nodeSeconds = await bestEffort(
        proxmox.nodeTime('localhost', { signal }),
        'It only sets when verdicts begin.',
      )
      return Math.min(ownSeconds, nodeSeconds ?? ownSeconds)
    })
  }

  /** The watcher dates events with Proxmox's clock if an HA manager tells it, and otherwise with ours. */
  async #readEventClockSeconds(): Promise<number> {
    const { events, incidentNow } = this.#options
    const poll = await events?.lastPoll()
    const skewMs = poll?.view.clock === undefined ? 0 : Date.parse(poll.view.clock) - poll.at
    return (incidentNow() + skewMs) / 1000
  }

  /** It follows all changes, since a node can return days after a person has resolved its incident. */
  async #readChangedIncidents(): Promise<void> {
    const { store, proxmox } = this.#options

    while (!this.#stop.signal.aborted) {
      const { seq, incidents } = await store.changed(this.#changeSeq, changesPerPage)
      if (seq === this.#changeSeq) return
      this.#changeSeq = seq

      for (const incident of incidents) {
        const isWaiting = incident.cluster === proxmox.cluster && this.#hasQuestions(incident)
        if (isWaiting) this.#waiting.set(incident.id, { attempts: 0, nextAttemptMs: 0 })
      }
    }
  }

  /** A damaged incident must not keep the others from their verdicts. `IncidentUpdater` reports it. */
  #hasQuestions(incident: Incident): boolean {
    try {
      return this.#listQuestions(incident).length > 0
    } catch {
      return false
    }
  }

  #listQuestions(incident: Incident): UnexplainedAbsence[] {
    const { state, resolved } = incident
    const isLongAgo = (atMs: number): boolean => this.#options.incidentNow() - atMs > giveUpAfterMs
    const isLongResolved = state === 'resolved' && resolved !== undefined && isLongAgo(Date.parse(resolved.at))

    const questions = listOpenQuestions(incident, this.#sinceSeconds ?? Infinity)
    return questions.filter(({ absence }) => !isLongResolved || !isLongAgo(absence.backAtSeconds * 1000))
  }

  async #judgeNodes(id: string): Promise<void> {
    const { store, proxmox, trail } = this.#options
    const incident = await store.get(id)
    const questions = incident ? this.#listQuestions(incident) : []
    if (questions.length === 0) {
      this.#waiting.delete(id)
      return
    }

    const members = await this.#readMembers()
    const sources = { proxmox, members, trail, options: { signal: this.#stop.signal } }
    for (const question of questions) {
      if (!listUpNodes(members).includes(question.node)) continue

      const nowSeconds = await this.#readEventClockSeconds()
      const reading = await readVerdict(sources, question.node, { ...question.absence, nowSeconds })
      if (reading.outcome === 'no-answer' || reading.verdict.cause === 'unread') continue

      await this.#post(id, reading.verdict, question)
    }
  }

  /** A node without quorum calls itself online, so nobody counts as back then. A cluster that does not answer has its own incident. */
  async #readMembers(): Promise<ClusterMember[]> {
    const status = await observe(this.#options.proxmox.clusterStatus({ signal: this.#stop.signal }))
    return !status.isKnown || status.value.cluster?.quorate === false ? [] : status.value.members
  }

  /** After a crash between storing and posting, `IncidentUpdater` posts what was not shown. */
  async #post(id: string, verdict: LogVerdict, { absence }: UnexplainedAbsence): Promise<void> {
    const { store, incidentNow } = this.#options

    for (let before = await store.get(id); before; before = await store.get(id)) {
      const after = addVerdict(before, verdict, absence, incidentNow())
      if (after === before) return

      const isStored = await store.commit(after.cluster, [{ before, after }])
      if (isStored) return postIncident(after, this.#options)
    }
  }
}
