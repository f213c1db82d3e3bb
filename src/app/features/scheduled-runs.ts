/**
 * Starts the runs of a recurring job, such as an HA drill or a restore test every Monday at 03:00. `ScheduleManager`
 * keeps track of the time, and this file decides whether a run that is due may start and then queues its job.
 *
 * Users approve a schedule once, long before its runs, so we check each run again when it is due. It is skipped, with a
 * reason, unless all of these hold:
 *
 * 1. The audit trail shows the approval and no cancellation.
 * 2. No maintenance window is open.
 * 3. Planning the run against the cluster's current state finds no problem.
 * 4. The requester and the approvers still have their roles.
 *
 * The job ID is derived from the schedule and the due time, so after a crash we can tell whether the job already
 * exists. A run that reached the audit trail but not the queue is abandoned, so that it can never run twice.
 */

import type { Config } from '../../config.ts'
import { audienceOf } from '../../core/cards/audience.ts'
import { orderCardKey } from '../../core/cards/card-keys.ts'
import { CardStage } from '../../core/cards/outbox.ts'
import type { OrderedJob } from '../../core/order.ts'
import { wholeJobId } from '../../core/worker.ts'
import type { JobService } from '../../engine/jobs/job-service.ts'
import type { LoopName } from '../../engine/loops/list.ts'
import { listNodeWindows } from '../../features/incidents/maintenance.ts'
import {
  isTooLate,
  type RunOutcome,
  type Schedule,
  type ScheduleKind,
  type ScheduleTimes,
  type SkipReason,
  skipped,
} from '../../features/schedules/schedule.ts'
import { type ScheduleActions, ScheduleManager } from '../../features/schedules/schedule-manager.ts'
import { ScheduleStore } from '../../features/schedules/schedule-store.ts'
import { LimitedClusters } from '../../orders/limited-clusters.ts'
import { nameClusterInFields } from '../../orders/name-cluster.ts'
import { findJobRefusal } from '../../orders/rights.ts'
import { describeQueuedJob } from '../../orders/schedule.ts'
import type { Clusters } from '../../proxmox/port.ts'
import { openQuorumCheckedReaders } from '../clusters.ts'
import { createErrorExplainer } from '../explain-error.ts'
import { type Runtime, strings } from '../runtime.ts'
import { openOncall } from './oncall/oncall.ts'
import { addWatchedFacts } from './watch/watch.ts'

/** How long a queued run may wait for other jobs, beyond the schedule's own start window (`withinMs`). */
const maxLockWaitMs = 5 * 60_000

/** How long an approval lasts before the schedule must be approved again. The audit trail is kept slightly longer. */
const scheduleLifetimeMs = 365 * 24 * 3600_000

/** The result of planning a run: either the job to queue, or the reasons for skipping the run. */
export type PlannedRun =
  Pick<OrderedJob, 'worker' | 'payload' | 'title' | 'shows' | 'node' | 'drilled'> | { reasons: SkipReason[] }

interface SchedulerOptions<S extends Schedule> {
  kind: ScheduleKind
  /** The name of the background loop that checks these schedules. */
  loop: LoopName
  config: Config
  jobs: JobService
  /** The callbacks that post the chat messages about a run, such as its announcement and its outcome. */
  cards: Omit<ScheduleActions<S>, 'checkConditions' | 'start'>
  /** Returns the current Unix time in milliseconds. */
  now(): number
  /** Plans the run that is due at `at`. `views` holds a read-only Proxmox client for each cluster. */
  planRun(schedule: S, at: number, views: Clusters): Promise<PlannedRun>
}

export function openScheduleStore<S extends Schedule>(
  { queueRedis: redis, prefix, recordCrypto, audit }: Runtime,
  kind: ScheduleKind,
  now = Date.now,
): ScheduleStore<S> {
  // Saves the audit trail's latest position outside Redis, so that truncating the trail would be noticed.
  const note = async () => audit.file.add(new Date().toISOString(), await audit.log.head())
  return new ScheduleStore({ kind, redis, prefix, recordCrypto, audit: audit.log.append, note, now })
}

/** Creates the service through which commands and jobs list, add and end the schedules of one kind. */
export function openScheduleServices<Ordered extends ScheduleTimes>(runtime: Runtime, kind: ScheduleKind) {
  const store = openScheduleStore<Ordered & Schedule>(runtime, kind)
  return {
    // Hide ended schedules. They stay in the store until a worker has withdrawn their announcements.
    schedules: async (cluster: string) => (await store.list(cluster)).filter(({ endsAt }) => endsAt > Date.now()),
    cancelRun: store.cancelRun.bind(store),
    endSchedule: store.end.bind(store),

    /**
     * Stores a schedule for the job that is creating it. The approvals are copied from that job and the ID is derived
     * from it, so retrying the job doesn't add a second schedule.
     */
    async addSchedule(job: string, ordered: Ordered): Promise<Ordered & Schedule> {
      const record = await runtime.jobStore.record(wholeJobId(job))
      if (!record) throw new Error(`${job} is not a job of this installation`)

      const { cluster, line, requester, approvedBy, approvedIn, target, language, createdAt } = record
      const endsAt = createdAt + scheduleLifetimeMs
      const approval = { job: record.id, line, requester, approvedBy, approvedIn, createdAt, endsAt }
      const hash = runtime.recordCrypto.name([`${kind.name}-schedule`, job])
      const id = hash.slice(0, 6).toLowerCase()
      const schedule = { ...ordered, ...approval, id, cluster, target, language, runs: [] }
      await store.add(schedule)
      return schedule
    },
  }
}

/** Starts the background loop that announces, checks and queues the runs of one kind of schedule. */
export function startScheduler<S extends Schedule>(
  runtime: Runtime,
  { kind, loop, config, jobs, cards, now, planRun }: SchedulerOptions<S>,
): ScheduleManager<S> {
  const { audit, report, jobStore, recordCrypto } = runtime
  const oncall = openOncall(runtime)
  // Read-only clients whose results include what the cluster watcher knows, such as lost storages.
  const views = addWatchedFacts(runtime, openQuorumCheckedReaders(runtime))

  const actions: ScheduleActions<S> = {
    ...cards,
    async checkConditions(schedule, at) {
      const obstacle = await findObstacleInAudit(audit, kind, schedule, at)
      if (obstacle) return obstacle

      try {
        return await decideRun(schedule, at)
      } catch (error) {
        const explained = createErrorExplainer(config)(error, schedule.cluster)
        return skipped('unreachable', explained?.code ?? report(error, { schedule: schedule.id }))
      }
    },

    async start(schedule, at, { job }) {
      const { id } = job
      // The job exists already if we queued it before a crash.
      if (await jobStore.record(id)) return true

      // If the job is in the audit trail but has no record, give up rather than risk running it twice.
      const orderEntries = await audit.trail.list((record) => record.kind === 'ordered' && record.job === id, 1)
      const wasOrdered = orderEntries.some(({ record }) => record?.job === id)
      if (isTooLate(schedule, at, now()) || wasOrdered) return false

      await queueJob(runtime, jobs, job, now())
      return true
    },
  }

  const store = openScheduleStore<S>(runtime, kind, now)
  const clusters = config.clusters.map(({ name }) => name)
  return new ScheduleManager({ store, actions, clusters, now }).start(runtime.loops, loop)

  /** Checks maintenance windows, the plan and the users' roles. Returns the job to queue, or why the run is skipped. */
  async function decideRun(schedule: S, at: number): Promise<RunOutcome> {
    const { cluster, requester, approvedBy, approvedIn, target, language, tz, line } = schedule

    const windows = listNodeWindows(await oncall.windows(), cluster, now())
    if (windows.length > 0) {
      const names = windows.map((window) => `${window.node ?? cluster} ${window.why ?? window.id}`)
      return skipped('maintenance', names.join(', '))
    }

    const planned = await planRun(schedule, at, views)
    if ('reasons' in planned) return { type: 'skipped', reasons: planned.reasons }

    // Derive the same ID on every attempt, so that a run is never started twice.
    const id = recordCrypto.name([kind.name, cluster, schedule.id, at])
    const job: OrderedJob = {
      ...planned,
      cluster,
      requester,
      approvedBy,
      target,
      language,
      tz,
      line,
      id: `j-${id}`,
      card: orderCardKey(id),
      path: `${kind.group} schedule`,
      values: {},
      askedAt: at,
      // The current time in seconds on the clock of the job's node.
      since: await views.get(cluster).nodeTime(planned.node),
      startBy: at + schedule.withinMs + maxLockWaitMs,
    }
    if (approvedIn) job.approvedIn = approvedIn

    const scheduleField = { name: strings[language].schedules.id, value: `${schedule.id}: ${schedule.when}` }
    job.shows = nameClusterInFields([scheduleField, ...planned.shows], job, { clusterNames: views.names, strings })

    // Check that the requester and the approvers still have their roles, and haven't been removed in between.
    const decidedJob = { ...job, createdAt: schedule.createdAt }
    const refusal = await findJobRefusal({ ...runtime, clusters: new LimitedClusters(views) }, decidedJob)
    return refusal ? skipped('rights-removed') : { type: 'started', job }
  }
}

/** Queues a job that Quorum starts automatically, after writing its audit entry and posting its chat message. */
export async function queueJob(
  { audit, outbox, recordCrypto }: Runtime,
  jobs: JobService,
  job: OrderedJob,
  nowMs: number,
): Promise<void> {
  const { id, requester: who, target, cluster, card, path, line, approvedBy: approvals, language } = job
  const plan = { title: job.title, hash: recordCrypto.name(job.payload), fields: job.shows }
  await audit.log.append({ kind: 'ordered', who, target, cluster, card, path, line, plan, approvals, job: id })

  const message = describeQueuedJob(job, strings[language], nowMs)
  await outbox.put({ key: card, target, language, audience: audienceOf(job), message, stage: CardStage.queued })
  await jobs.enqueue(job)
}

/**
 * Checks the audit trail for a reason not to start the run: it was cancelled, or its approval can't be verified.
 * Returns `undefined` if the run may start.
 *
 * We don't rely on the stored schedule alone, because Redis could be rolled back to before a cancellation, whereas the
 * signed audit trail can't.
 */
async function findObstacleInAudit(
  audit: Runtime['audit'],
  { group }: ScheduleKind,
  { id, job, approvedBy }: Schedule,
  at: number,
): Promise<RunOutcome | undefined> {
  // `absent` lists the ranges of entries that are missing from this host's archive.
  const { faults, absent = [] } = await audit.trail.verify()
  if (faults.length > 0) return skipped('audit-damaged')

  // The sequence number of the entry that approved the schedule, or 0 if there is no valid one.
  let approvalSeq = 0
  for await (const { seq, record } of audit.trail.entries()) {
    if (!record) continue
    const { kind, path, result, who } = record

    if (kind === 'ordered' && record.job === job) {
      const approvers = record.approvals?.map(({ identity }) => identity) ?? []
      const isApproved = path === `${group} schedule` && approvedBy.every((identity) => approvers.includes(identity))
      approvalSeq = isApproved ? seq : 0
    }

    // Cancellations are logged as `rejected` entries, either for the whole schedule or for a single run.
    const endsSchedule = path === `${group} unschedule` && result === id
    const skipsThisRun = path === `${group} skip` && result === `${id}@${at}`
    if (kind === 'rejected' && who && (endsSchedule || skipsThisRun)) return { type: 'cancelled', by: who.identity }
  }

  // The approval, or a later cancellation, may be among the entries that only other hosts have.
  if (absent.some(({ to }) => to > approvalSeq)) return skipped('audit-elsewhere')
  return approvalSeq > 0 ? undefined : skipped('not-approved')
}
