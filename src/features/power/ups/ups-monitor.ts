/**
 * Polls one cluster's UPS and carries out the decisions of the UPS rule in `quorum.yaml`: it queues a shutdown or start
 * job and posts notices in the chat.
 *
 * Every worker process runs a monitor, and any of them may be killed at any point. So each poll:
 *
 * 1. Reads the stored state and the UPS.
 * 2. Computes the next state with the pure function `advanceUpsState`.
 * 3. Stores that state, unless another worker has stored one in the meantime.
 * 4. Acts, based only on what is stored.
 *
 * For example, if a worker dies after storing the decision to shut down (a `RuleOrder`), a poll 2 to 20 seconds later
 * queues the job. The job ID is derived from the decision, so the job can't be queued twice. After 20 seconds, a
 * decision without a job is treated as a failed attempt and the rule decides again.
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
  /** The chat channels in which notices are posted. */
  posts: readonly IncidentChannel[]
  hash(value: unknown): string
  now(): number
}

/** How long the worker that stored a decision has to queue its job, before others assume that it has died. */
const takeOverAfterMs = 2000

/** Returns whether this poll should queue the job, either for its own decision or for a worker that died. */
function needsQueueing({ atMs, end }: RuleOrder, { job, nowMs }: UpsPoll): boolean {
  // Equal timestamps mean that this very poll made the decision.
  if (atMs === nowMs) return true
  if (end || nowMs - atMs < takeOverAfterMs) return false
  return job === undefined || job.state === 'queued'
}

/** Adds the fields that only the outage's incident needs: the outage that just finished, and the last failure time. */
function addIncidentFacts({ outage: before }: UpsRecord, next: UpsState): UpsRecord {
  const record: UpsRecord = { ...next }
  if (before && hasEnded(before)) record.endedOutage = before

  const { outage } = next
  const hasNewPowerFailure = outage?.beganAtMs !== before?.beganAtMs || outage?.failureCount !== before?.failureCount
  if (outage && hasNewPowerFailure) record.failedAtMs = outage.readAtMs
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

    // The next state drops a finished outage, so post its last messages first in case a worker died before doing so.
    if (before.outage && hasEnded(before.outage)) await this.#postCards(before)

    const facts = await this.#readFacts(before)
    if (!facts) return

    const stored = await this.#storeIfUnchanged(before, addIncidentFacts(before, advanceUpsState(before, facts)))
    // Let the observer remember this poll. It uses that to detect clock changes and a newly set shutdown flag.
    this.#options.observer.note(facts)
    if (stored) await this.#act(stored, facts)
  }

  /**
   * Stores `next` and returns the stored state, or returns `undefined` if another process has written since `before`
   * was read. This ensures that an older UPS reading never overwrites a newer one.
   */
  async #storeIfUnchanged(before: UpsState, next: UpsState): Promise<UpsState | undefined> {
    const { cluster, store } = this.#options
    if (isDeepStrictEqual(next, before)) return before

    let isUnchanged = false
    const stored = await store.update(cluster, (current) => {
      isUnchanged = current.version === before.version
      return isUnchanged ? next : current
    })
    return isUnchanged ? stored : undefined
  }

  /** Gathers the input for `advanceUpsState`. Returns `undefined` if the cluster has no UPS configured. */
  async #readFacts(state: UpsState): Promise<UpsPoll | undefined> {
    const { cluster, power, observer, jobs, readClusterSeenAtMs, now } = this.#options
    const { outage } = state
    const nowMs = now()
    const witnessed = observer.recall()
    const reading = await power.readRawUps(cluster)
    if (reading.state === 'not-configured') return undefined

    const rule = power.findUpsRule(cluster)
    // Interpret the reading first, because a forced shutdown counts as being on battery even with mains power.
    const interpreted = judgeReading(state, { nowMs, witnessed, reading, rule })
    const isOnBattery = interpreted.state === 'read' && interpreted.source === 'battery'
    // Without an outage, there is no need to read the jobs or the shutdown record.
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

    // Read the jobs before the shutdown record, so that the record includes everything a finished job did.
    const job = outage?.order && (await jobs.read(jobs.idOf(outage, outage.order)))
    const runningJob = await jobs.findRunningJob()
    const [record, clusterSeenAtMs] = await Promise.all([power.readShutdown(cluster), readClusterSeenAtMs()])
    return { nowMs, witnessed, reading, rule, record, job, runningJob, clusterSeenAtMs }
  }

  /** Queues the job first, since the battery is draining, and then notifies users even if queueing failed. */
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
    for (const channel of posts) {
      for (const card of buildUpsCards(state, channel, this.#options)) await outbox.put(card)
    }
  }
}
