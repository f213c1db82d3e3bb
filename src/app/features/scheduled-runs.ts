/**
 * Decides whether the run of a schedule starts, and queues its job. Drills and restore tests share this.
 *
 * People approve a schedule once, long before its runs. So each run is checked again when it is due: the audit trail
 * must show the approval and no cancellation, no maintenance window may be open, its plan must have no objection, and
 * the requester must still have the role. Otherwise the run is skipped, with the reason.
 *
 * The job's id is derived from the schedule and the due time. After a crash, a job that is stored counts as started. A
 * run that reached the audit trail but not the queue is given up, so that it can never run twice.
 */

import type { Config } from '../../config.ts'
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
import { nameClusterInFields } from '../../orders/name-cluster.ts'
import { findJobRefusal } from '../../orders/rights.ts'
import { describeQueuedJob } from '../../orders/schedule.ts'
import type { Clusters } from '../../proxmox/port.ts'
import { openQuorumCheckedReaders } from '../clusters.ts'
import { createErrorExplainer } from '../explain-error.ts'
import { type Runtime, strings } from '../runtime.ts'
import { openOncall } from './oncall/oncall.ts'
import { addWatchedFacts } from './watch/watch.ts'

/** A run that has been started may wait this much longer for other jobs. */
const maxLockWaitMs = 5 * 60_000

/** After this time a schedule must be approved again. The audit trail goes back a little further. */
const lifetimeMs = 365 * 24 * 3600_000

/** The job of a run, or why there is none. */
export type PlannedRun =
  | Pick<OrderedJob, 'worker' | 'payload' | 'title' | 'shows' | 'node' | 'drilled'>
  | { reasons: SkipReason[] }

interface Parts<S extends Schedule> {
  kind: ScheduleKind
  loop: LoopName
  config: Config
  jobs: JobService
  cards: Omit<ScheduleActions<S>, 'checkConditions' | 'start'>
  /** Milliseconds since 1970. */
  now(): number
  planRun(schedule: S, at: number, views: Clusters): Promise<PlannedRun>
}

export function openScheduleStore<S extends Schedule>(
  { queueRedis: redis, prefix, recordCrypto, audit }: Runtime,
  kind: ScheduleKind,
  now = Date.now,
): ScheduleStore<S> {
  const note = async () => audit.file.add(new Date().toISOString(), await audit.log.head())
  return new ScheduleStore({ kind, redis, prefix, recordCrypto, audit: audit.log.append, note, now })
}

/** What commands and jobs can do with the schedules of one kind. */
export function openScheduleServices<Ordered extends ScheduleTimes>(runtime: Runtime, kind: ScheduleKind) {
  const store = openScheduleStore<Ordered & Schedule>(runtime, kind)
  return {
    // An ended schedule stays stored until a worker process has withdrawn what it announced.
    schedules: async (cluster: string) => (await store.list(cluster)).filter(({ endsAt }) => endsAt > Date.now()),
    cancelRun: store.cancelRun.bind(store),
    endSchedule: store.end.bind(store),

    /** The schedule takes its approvals and its id from the job, so a retry of the job adds no second schedule. */
    async addSchedule(job: string, ordered: Ordered): Promise<Ordered & Schedule> {
      const record = await runtime.runs.record(wholeJobId(job))
      if (!record) throw new Error(`${job} is not a job of this installation`)

      const { cluster, line, requester, approvedBy, approvedIn, target, language, createdAt } = record
      const endsAt = createdAt + lifetimeMs
      const approval = { job: record.id, line, requester, approvedBy, approvedIn, createdAt, endsAt }
      const hash = runtime.recordCrypto.name([`${kind.name}-schedule`, job])
      const id = hash.slice(0, 6).toLowerCase()
      const schedule = { ...ordered, ...approval, id, cluster, target, language, runs: [] }
      await store.add(schedule)
      return schedule
    },
  }
}

export function startScheduler<S extends Schedule>(
  runtime: Runtime,
  { kind, loop, config, jobs, cards, now, planRun }: Parts<S>,
): ScheduleManager<S> {
  const { audit, report, runs, recordCrypto } = runtime
  const oncall = openOncall(runtime)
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
      if (await runs.record(id)) return true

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

  async function decideRun(schedule: S, at: number): Promise<RunOutcome> {
    const { cluster, requester, approvedBy, approvedIn, target, language, tz, line } = schedule

    const windows = listNodeWindows(await oncall.windows(), cluster, now())
    if (windows.length > 0) {
      const names = windows.map((window) => `${window.node ?? cluster} ${window.why ?? window.id}`)
      return skipped('maintenance', names.join(', '))
    }

    const planned = await planRun(schedule, at, views)
    if ('reasons' in planned) return { type: 'skipped', reasons: planned.reasons }

    // The id is the same for every attempt, so that a run is never started twice.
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
      since: await views.get(cluster).nodeTime(planned.node),
      startBy: at + schedule.withinMs + maxLockWaitMs,
    }
    if (approvedIn) job.approvedIn = approvedIn

    const scheduleField = { name: strings[language].schedules.id, value: `${schedule.id}: ${schedule.when}` }
    job.shows = nameClusterInFields([scheduleField, ...planned.shows], job, { clusterNames: views.names, strings })

    const refusal = await findJobRefusal({ ...runtime, proxmox: views }, job)
    return refusal ? skipped('rights-removed') : { type: 'started', job }
  }
}

/** Audits, shows and queues a job that nobody has typed. */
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
  await outbox.put({ key: card, target, language, message, order: CardStage.queued })
  await jobs.enqueue(job)
}

/**
 * Finds what the audit trail has against a run: that it was cancelled, or that its approval cannot be shown. Redis could be
 * rolled back to before a cancellation; the signed audit trail could not.
 */
async function findObstacleInAudit(
  audit: Runtime['audit'],
  { group }: ScheduleKind,
  { id, job, approvedBy }: Schedule,
  at: number,
): Promise<RunOutcome | undefined> {
  const { faults, absent = [] } = await audit.trail.verify()
  if (faults.length > 0) return skipped('audit-damaged')

  let approvalSeq = 0
  for await (const { seq, record } of audit.trail.entries()) {
    if (!record) continue
    const { kind, path, result, who } = record

    if (kind === 'ordered' && record.job === job) {
      const approvers = record.approvals?.map(({ identity }) => identity) ?? []
      const isApproved = path === `${group} schedule` && approvedBy.every((identity) => approvers.includes(identity))
      approvalSeq = isApproved ? seq : 0
    }

    const endsSchedule = path === `${group} unschedule` && result === id
    const skipsThisRun = path === `${group} skip` && result === `${id}@${at}`
    if (kind === 'rejected' && who && (endsSchedule || skipsThisRun)) return { type: 'cancelled', by: who.identity }
  }

  // The approval, or a cancellation after it, may be among the entries that only other hosts have.
  if (absent.some(({ to }) => to > approvalSeq)) return skipped('audit-elsewhere')
  return approvalSeq > 0 ? undefined : skipped('not-approved')
}
