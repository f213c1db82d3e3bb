/**
 * Polls the UPS of one cluster, and carries out what the UPS rule decides: it queues a shutdown or start, and posts
 * notices.
 *
 * Every worker process runs a monitor, and any of them may be killed at any line. So a poll reads the stored state and
 * the UPS, computes the next state with the pure function `advanceUpsState`, and stores it only if no other worker was
 * faster. It acts only after that, and only on what is stored.
 *
 * For example, if a worker dies after it has stored the decision to shut down, a poll between 2 and 20 seconds later
 * queues the job. The job's id follows from the decision, so it cannot be queued twice. After 20 seconds, a decision
 * without a job counts as a failed attempt, and the rule decides again.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Outbox } from '../../../core/cards/outbox.ts'
import type { IncidentChannel } from '../../incidents/cards/post-incident.ts'
import { judgeReading } from '../nut/judge.ts'
import type { UpsObserver } from '../nut/observer.ts'
import type { Power } from '../power.ts'
import { hasEnded, type RuleOrder, type UpsPoll, type UpsState } from './outage.ts'
import type { OutageContext } from './outage-card.ts'
import type { RuleJobs } from './rule-jobs.ts'
import { buildUpsCards } from './ups-cards.ts'
import { advanceUpsState } from './ups-state.ts'
import type { UpsRecord, UpsStore } from './ups-store.ts'

interface Options extends Pick<OutageContext, 'cluster' | 'toCardTime'> {
  power: Pick<Power, 'readRawUps' | 'readShutdown' | 'findUpsRule'>
  observer: UpsObserver
  store: Pick<UpsStore, 'read' | 'update'>
  jobs: Pick<RuleJobs, 'idOf' | 'read' | 'findRunningJob' | 'queue'>
  readClusterSeenAtMs(): Promise<number | undefined>
  outbox: Outbox
  posts: readonly IncidentChannel[]
  hash(value: unknown): string
  now(): number
}

/** The worker that has stored an order has this long to queue it, before another one takes it for killed. */
const takeOverAfterMs = 2000

function needsQueueing({ atMs, end }: RuleOrder, { job, nowMs }: UpsPoll): boolean {
  if (atMs === nowMs) return true
  if (end || nowMs - atMs < takeOverAfterMs) return false
  return job === undefined || job.state === 'queued'
}

function addIncidentFacts({ outage: before }: UpsRecord, next: UpsState): UpsRecord {
  const record: UpsRecord = { ...next }
  if (before && hasEnded(before)) record.endedOutage = before

  const { outage } = next
  const hasFailed = outage?.beganAtMs !== before?.beganAtMs || outage?.failureCount !== before?.failureCount
  if (outage && hasFailed) record.failedAtMs = outage.readAtMs
  return record
}

export class UpsMonitor {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  async poll(): Promise<void> {
    const { cluster, store } = this.#options
    const before = await store.read(cluster)

    // The next state forgets an outage that has ended, whose last card a killed worker may still owe.
    if (before.outage && hasEnded(before.outage)) await this.#postCards(before)

    const facts = await this.#readFacts(before)
    if (!facts) return

    const stored = await this.#storeIfUnchanged(before, addIncidentFacts(before, advanceUpsState(before, facts)))
    this.#options.observer.note(facts)
    if (stored) await this.#act(stored, facts)
  }

  /**
   * A reading counts only if nothing was stored since before it was taken, so that an older one never follows a newer one. Returns
   * nothing if another process was faster.
   */
  async #storeIfUnchanged(before: UpsState, next: UpsState): Promise<UpsState | undefined> {
    const { cluster, store } = this.#options
    if (isDeepStrictEqual(next, before)) return before

    let isFirst = false
    const stored = await store.update(cluster, (current) => {
      isFirst = current.version === before.version
      return isFirst ? next : current
    })
    return isFirst ? stored : undefined
  }

  async #readFacts(state: UpsState): Promise<UpsPoll | undefined> {
    const { cluster, power, observer, jobs, readClusterSeenAtMs, now } = this.#options
    const { outage } = state
    const nowMs = now()
    const witnessed = observer.recall()
    const reading = await power.readRawUps(cluster)
    if (reading.state === 'not-configured') return undefined

    const rule = power.findUpsRule(cluster)
    const judged = judgeReading(state, { nowMs, witnessed, reading, rule })
    const isOnBattery = judged.state === 'read' && judged.source === 'battery'
    if (!outage && !isOnBattery) {
      return {
        nowMs,
        witnessed,
        reading,
        rule,
        record: undefined,
        job: undefined,
        runningJob: undefined,
        clusterSeenAtMs: undefined,
      }
    }

    // Jobs are read before the record, so that the record has all that a job did before it ended.
    const job = outage?.order && (await jobs.read(jobs.idOf(outage, outage.order)))
    const runningJob = await jobs.findRunningJob()
    const [record, clusterSeenAtMs] = await Promise.all([power.readShutdown(cluster), readClusterSeenAtMs()])
    return { nowMs, witnessed, reading, rule, record, job, runningJob, clusterSeenAtMs }
  }

  /** The job comes first, since the battery does not wait. People are told also if it cannot be queued. */
  async #act(state: UpsState, facts: UpsPoll): Promise<void> {
    const { outage } = state

    try {
      if (outage?.order && needsQueueing(outage.order, facts)) await this.#options.jobs.queue(outage, outage.order)
    } finally {
      await this.#postCards(state)
    }
  }

  async #postCards(state: UpsState): Promise<void> {
    const { outbox, posts } = this.#options
    for (const post of posts) {
      for (const card of buildUpsCards(state, post, this.#options)) await outbox.put(card)
    }
  }
}
