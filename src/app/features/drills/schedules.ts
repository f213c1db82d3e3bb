/**
 * Starts the runs of scheduled drills, which take a node down while nobody may be watching.
 *
 * People approve a schedule once, long before its runs. So each run is checked again when it is due: the audit trail
 * must show the approval and no cancellation, no maintenance window may be open, a fresh plan must be no riskier than
 * the approved one, and the requester must still have the role. Otherwise the run is skipped, with the reason.
 *
 * The job's id is derived from the schedule and the due time. After a crash, a job that is stored counts as started. A
 * run that reached the audit trail but not the queue is given up, so that it can never run twice.
 */

import type { Config, Environment } from '../../../config.ts'
import { CardStage } from '../../../core/cards/outbox.ts'
import { findNode } from '../../../core/guests/find.ts'
import { interpolate } from '../../../core/language.ts'
import type { OrderedJob } from '../../../core/order.ts'
import type { JobService } from '../../../engine/jobs/job-service.ts'
import type { DrillServices } from '../../../features/drills/drills.ts'
import { drillJobTexts } from '../../../features/drills/job/texts.ts'
import { nameFaultTarget } from '../../../features/drills/order.ts'
import { planFields } from '../../../features/drills/plan-card.ts'
import { findOtherNode, planDrill, readDrillFacts } from '../../../features/drills/predict.ts'
import { postSchedules } from '../../../features/drills/schedules/post-schedule.ts'
import { type DrillSchedule, isTooLate, type RunOutcome, skipped } from '../../../features/drills/schedules/schedule.ts'
import { listSkipReasons } from '../../../features/drills/schedules/schedule-approval.ts'
import { type ScheduleActions, ScheduleManager } from '../../../features/drills/schedules/schedule-manager.ts'
import type { ScheduleStore } from '../../../features/drills/schedules/schedule-store.ts'
import { createRenderContext } from '../../../features/incidents/cards/incident-lines.ts'
import type { Incidents } from '../../../features/incidents/incidents.ts'
import { listNodeWindows } from '../../../features/incidents/maintenance.ts'
import { nameClusterInFields } from '../../../orders/name-cluster.ts'
import { findJobRefusal } from '../../../orders/rights.ts'
import { describeQueuedJob } from '../../../orders/schedule.ts'
import { openQuorumCheckedReaders } from '../../clusters.ts'
import { createErrorExplainer } from '../../explain-error.ts'
import { type Runtime, strings } from '../../runtime.ts'
import { openServiceLocator } from '../doctor/doctor.ts'
import { openIncidents } from '../incidents/incidents.ts'
import { openOncall } from '../oncall/oncall.ts'
import { limitDrillsTo } from './limit-to-cluster.ts'
import { startDrillReminder } from './reminder.ts'

const readTimeoutMs = 20_000
/** A run that has been started may wait this much longer for other jobs. */
const maxLockWaitMs = 5 * 60_000

interface Parts {
  config: Config
  environment: Environment
  lab?: boolean
  schedules: ScheduleStore
  drills: DrillServices
  jobs: JobService
  /** Milliseconds since 1970. Tests set their own clock. */
  now?: () => number
}

/** Starts the schedule manager of this worker, and the weekly reminder of drills if it is configured. */
export function startScheduleManager(runtime: Runtime, parts: Parts): Pick<ScheduleManager, 'check' | 'close'> {
  const { config, schedules: store, lab = false, now = Date.now } = parts
  const { access, log, outbox, recordCrypto } = runtime
  const { posts, incidents } = openIncidents(runtime, lab)

  const posting = postSchedules({
    outbox,
    posts,
    renderContextOf: (schedule) => createRenderContext(strings, access, schedule),
    makeId: (value) => recordCrypto.name(value),
    now,
  })
  const clusters = config.clusters.map(({ name }) => name)
  const actions = { ...posting, ...openScheduledRuns(runtime, { ...parts, incidents, now }) }
  const manager = new ScheduleManager({ store, actions, clusters, now, log }).start()

  const reminder =
    config.drills.remind === 'weekly' ? startDrillReminder(runtime, parts.drills, { lab, now }) : undefined

  return {
    check: (key) => manager.check(key),
    async close() {
      reminder?.close()
      await manager.close()
    },
  }
}

/** Decides whether the run of a schedule starts, and starts it like a drill that somebody has just ordered. */
function openScheduledRuns(
  runtime: Runtime,
  { config, environment, drills, jobs, incidents, now }: Parts & { incidents: Incidents; now(): number },
): Pick<ScheduleActions, 'checkConditions' | 'start'> {
  const { audit, outbox, report, runs, recordCrypto } = runtime
  const views = openQuorumCheckedReaders(runtime)
  const oncall = openOncall(runtime)
  const factSources = { jobs, incidents, doctor: openServiceLocator(environment) }

  return {
    async checkConditions(schedule, at) {
      const obstacle = await findObstacleInAudit(audit, schedule, at)
      if (obstacle) return obstacle

      try {
        return await planRun(schedule, at)
      } catch (error) {
        const explained = createErrorExplainer(config)(error, schedule.cluster)
        return skipped('unreachable', explained?.code ?? report(error, { schedule: schedule.id }))
      }
    },

    async start(schedule, at, { job }) {
      const { id, requester: who, target, cluster, card, path, line, approvedBy: approvals, language } = job
      if (await runs.record(id)) return true

      const orderEntries = await audit.trail.list((record) => record.kind === 'ordered' && record.job === id, 1)
      const wasOrdered = orderEntries.some(({ record }) => record?.job === id)
      if (isTooLate(schedule, at, now()) || wasOrdered) return false

      const { title, shows: fields } = job
      const plan = { title, hash: recordCrypto.name(job.payload), fields }
      await audit.log.append({ kind: 'ordered', who, target, cluster, card, path, line, plan, approvals, job: id })

      const message = describeQueuedJob(job, strings[language], now())
      await outbox.put({ key: card, target, language, message, order: CardStage.queued })
      await jobs.enqueue(job)
      return true
    },
  }

  async function planRun(schedule: DrillSchedule, at: number): Promise<RunOutcome> {
    const { cluster, approved, order, language } = schedule

    const windows = listNodeWindows(await oncall.windows(), cluster, now())
    if (windows.length > 0) {
      const names = windows.map((window) => `${window.node ?? cluster} ${window.why ?? window.id}`)
      return skipped('maintenance', names.join(', '))
    }

    const proxmox = views.get(cluster)
    const signal = AbortSignal.timeout(readTimeoutMs)
    const ownDrills = limitDrillsTo(cluster, drills, runtime, { clients: views, labControl: environment.labControl })
    const services = { ...factSources, drills: ownDrills }
    const facts = await readDrillFacts(proxmox, { ...order, services, cluster, signal })
    const { nodes } = facts.look.ha
    // This throws if the node has left the cluster.
    findNode(nodes, order.node, cluster)

    const plan = planDrill(facts, order)
    const reasons = listSkipReasons(plan, approved, strings[language])
    if (reasons.length > 0) return { type: 'skipped', reasons }

    // The id is the same for every attempt, so that a run is never started twice.
    const id = recordCrypto.name(['drill', cluster, schedule.id, at])
    const node = findOtherNode(nodes, order.node)
    const job = createDrillJob(schedule, plan, { id, at, node, since: await proxmox.nodeTime(node) })
    job.shows = nameClusterInFields(job.shows, job, { clusterNames: views.names, strings })

    const refusal = await findJobRefusal({ ...runtime, proxmox: views }, job)
    return refusal ? skipped('rights-removed') : { type: 'started', job }
  }
}

/** `at` is when the run is due, in milliseconds. `since` is the present time on the clock of `node`, in seconds. */
function createDrillJob(
  schedule: DrillSchedule,
  plan: ReturnType<typeof planDrill>,
  { id, at, node, since }: { id: string; at: number; node: string; since: number },
): OrderedJob {
  const { cluster, requester, approvedBy, approvedIn, target, language, tz, line, order } = schedule
  const { drill, impact } = strings[language].ha
  const scheduleField = { name: drill.schedule.id, value: `${schedule.id}: ${schedule.when}` }

  const job: OrderedJob = {
    cluster,
    requester,
    approvedBy,
    target,
    language,
    tz,
    line,
    node,
    id: `j-${id}`,
    card: `c-${id}`,
    worker: 'drill',
    payload: order,
    path: 'drill schedule',
    values: {},
    title: interpolate(drillJobTexts[language].title, { node: nameFaultTarget(order), kind: impact.kinds[order.kind] }),
    shows: [scheduleField, ...planFields(plan, order, strings[language])],
    askedAt: at,
    since,
    startBy: at + schedule.withinMs + maxLockWaitMs,
  }
  if (approvedIn) job.approvedIn = approvedIn
  return job
}

/**
 * Finds what the audit trail has against a run: that it was cancelled, or that its approval cannot be shown. Redis could be
 * rolled back to before a cancellation; the signed audit trail could not.
 */
async function findObstacleInAudit(
  audit: Runtime['audit'],
  { id, job, approvedBy }: DrillSchedule,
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
      const isApproved = path === 'drill schedule' && approvedBy.every((identity) => approvers.includes(identity))
      approvalSeq = isApproved ? seq : 0
    }

    const endsSchedule = path === 'drill unschedule' && result === id
    const skipsThisRun = path === 'drill skip' && result === `${id}@${at}`
    if (kind === 'rejected' && who && (endsSchedule || skipsThisRun)) return { type: 'cancelled', by: who.identity }
  }

  // The approval, or a cancellation after it, may be among the entries that only other hosts have.
  if (absent.some(({ to }) => to > approvalSeq)) return skipped('audit-elsewhere')
  return approvalSeq > 0 ? undefined : skipped('not-approved')
}
