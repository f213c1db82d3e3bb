/**
 * Posts in an incident's chat thread why each of its nodes went down, for example because of a reboot or a lost
 * network. We work out this "verdict" from the node's logs, so it has to wait until the node is back and its API
 * responds.
 *
 * Every worker process runs a poster. The list of waiting incidents is only kept in memory, and is rebuilt from the
 * stored incidents after a restart. A crash or a second worker can cause the logs to be read twice, but each return of
 * a node still gets only one verdict.
 */

import { readVerdict } from '../../../cluster/nodes/logs/read-verdict.ts'
import type { LogVerdict } from '../../../cluster/nodes/logs/verdict.ts'
import type { AuditTrail } from '../../../core/audit.ts'
import type { Outbox } from '../../../core/cards/outbox.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { observe } from '../../../core/observed.ts'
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
  /** Returns the real time in milliseconds, for scheduling retries. */
  now(): number
  /** Returns the current time in milliseconds on the clock that incidents use. */
  incidentNow(): number
  /**
   * Used to find the offset of the clock that the cluster watcher stamps events with. Omitted in the lab (the simulated
   * cluster), where that clock is `incidentNow`.
   */
  events?: Pick<EventLog<object>, 'lastPoll'> | undefined
}

/** The retry schedule of an incident that has a node without a verdict. */
interface RetryState {
  attempts: number
  nextAttemptMs: number
}

const intervalMs = 1000
const changesPerPage = 100
const maxRetryDelayMs = 60_000
/** Once an incident's resolution and the node's return are both this old, we stop trying to get a verdict. */
const giveUpAfterMs = 24 * 3600_000

/** Posts the verdicts for one cluster. Retries an unresponsive node with exponential backoff, up to a minute. */
export class VerdictPoster {
  readonly #options: Options
  readonly #stop = new AbortController()
  /** The incidents that still need a verdict, by ID. */
  readonly #waiting = new Map<string, RetryState>()
  /** The sequence number up to which we have read the log of changed incidents. */
  #changeSeq = 0
  /** Nodes that came back before this time get no verdict. Read once, in the first round. */
  #sinceSeconds: number | undefined
  #loop: RunningLoop | undefined

  constructor(options: Options) {
    this.#options = options
  }

  start(loops: Loops): this {
    const { cluster } = this.#options.proxmox
    // `holdsBackMs` tells the loop's health check that a round without errors may just have skipped a pending retry.
    this.#loop ??= loops.start({ name: 'verdicts', cluster, intervalMs, holdsBackMs: maxRetryDelayMs }, () =>
      this.postDue(),
    )
    return this
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#loop?.stop()
  }

  /** Runs one round of the loop. Doesn't query Proxmox about any node unless an incident is waiting for a verdict. */
  async postDue(): Promise<void> {
    const { now, store, proxmox } = this.#options
    this.#sinceSeconds ??= await store.readVerdictStart(proxmox.cluster)
    await this.#readChangedIncidents()

    for (const [id, retry] of this.#waiting) {
      if (retry.nextAttemptMs > now()) continue

      retry.nextAttemptMs = now() + Math.min(intervalMs * 2 ** retry.attempts, maxRetryDelayMs)
      retry.attempts += 1
      // The next attempt is already scheduled, so if this throws, the next round continues with the other incidents.
      await this.#postVerdicts(id)
    }
  }

  /** Returns the current time on the clock of events: Proxmox's if an HA manager reports it, and otherwise ours. */
  async #readEventClockSeconds(): Promise<number> {
    const { events, incidentNow } = this.#options
    const poll = await events?.lastPoll()
    const skewMs = poll?.view.clock === undefined ? 0 : Date.parse(poll.view.clock) - poll.at
    return (incidentNow() + skewMs) / 1000
  }

  /**
   * Adds changed incidents that need a verdict to `#waiting`. We look at resolved incidents too, because a node can
   * come back days after a user has resolved its incident.
   */
  async #readChangedIncidents(): Promise<void> {
    const { store, proxmox } = this.#options

    while (!this.#stop.signal.aborted) {
      const { seq, incidents } = await store.changed(this.#changeSeq, changesPerPage)
      if (seq === this.#changeSeq) return
      this.#changeSeq = seq

      for (const incident of incidents) {
        const isWaiting = incident.cluster === proxmox.cluster && this.#needsVerdict(incident)
        if (isWaiting) this.#waiting.set(incident.id, { attempts: 0, nextAttemptMs: 0 })
      }
    }
  }

  /**
   * Returns whether the incident needs a verdict. Ignores a corrupt incident so that it can't block the others;
   * `IncidentUpdater` reports it.
   */
  #needsVerdict(incident: Incident): boolean {
    try {
      return this.#listUnexplainedAbsences(incident).length > 0
    } catch {
      return false
    }
  }

  #listUnexplainedAbsences(incident: Incident): UnexplainedAbsence[] {
    const { state, resolved } = incident
    const isLongAgo = (atMs: number): boolean => this.#options.incidentNow() - atMs > giveUpAfterMs
    const isLongResolved = state === 'resolved' && resolved !== undefined && isLongAgo(Date.parse(resolved.at))

    const absences = listOpenQuestions(incident, this.#sinceSeconds ?? Infinity)
    return absences.filter(({ absence }) => !isLongResolved || !isLongAgo(absence.backAtSeconds * 1000))
  }

  /** Reads and posts the missing verdicts of an incident. Nodes that don't respond are left for the next attempt. */
  async #postVerdicts(id: string): Promise<void> {
    const { store, proxmox, trail } = this.#options
    const incident = await store.get(id)
    const absences = incident ? this.#listUnexplainedAbsences(incident) : []
    if (absences.length === 0) {
      this.#waiting.delete(id)
      return
    }

    const members = await this.#readMembers()
    const sources = { proxmox, members, trail, options: { signal: this.#stop.signal } }
    for (const unexplained of absences) {
      if (!listUpNodes(members).includes(unexplained.node)) continue

      const nowSeconds = await this.#readEventClockSeconds()
      const reading = await readVerdict(sources, unexplained.node, { ...unexplained.absence, nowSeconds })
      // Try again later if the node didn't respond or its log couldn't be read.
      if (reading.outcome === 'no-answer' || reading.verdict.cause === 'unread') continue

      await this.#post(id, reading.verdict, unexplained)
    }
  }

  /**
   * Returns the cluster's members. Returns none if the cluster has no quorum, since a node then reports itself as
   * online without really being back, or if it doesn't respond, which is reported as a separate incident.
   */
  async #readMembers(): Promise<ClusterMember[]> {
    const status = await observe(this.#options.proxmox.clusterStatus({ signal: this.#stop.signal }))
    return !status.isKnown || status.value.cluster?.quorate === false ? [] : status.value.members
  }

  /**
   * Stores the verdict, retrying if the incident was changed concurrently, and then posts it. If we crash in between,
   * `IncidentUpdater` posts it later.
   */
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
