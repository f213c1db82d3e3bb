import type { Config, Environment } from '../../config.ts'
import { CardStage } from '../../core/cards/outbox.ts'
import { findNode } from '../../core/guests/find.ts'
import { fill } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { OrderedJob } from '../../core/orders/order.ts'
import { stillAllowed } from '../../core/orders/rights.ts'
import type { JobService } from '../../engine/jobs/job-service.ts'
import type { DrillServices } from '../../features/drills/drills.ts'
import { drillJobTexts } from '../../features/drills/job/texts.ts'
import { nameFaultTarget } from '../../features/drills/order.ts'
import { planFields } from '../../features/drills/plan-card.ts'
import { findOtherNode, planDrill, readDrillFacts } from '../../features/drills/predict.ts'
import { postSchedules } from '../../features/drills/schedules/post-schedule.ts'
import { type DrillSchedule, isTooLate, type RunOutcome, skipped } from '../../features/drills/schedules/schedule.ts'
import { findOpenWindows, reasonsAgainst } from '../../features/drills/schedules/schedule-approval.ts'
import { type ScheduleActions, ScheduleManager } from '../../features/drills/schedules/schedule-manager.ts'
import type { ScheduleStore } from '../../features/drills/schedules/schedule-store.ts'
import { readerOf } from '../../features/incidents/cards/incident-lines.ts'
import type { Incidents } from '../../features/incidents/incidents.ts'
import { openViews } from '../clusters.ts'
import { openHomes } from '../doctor.ts'
import { explainer } from '../explain-error.ts'
import { openIncidents } from '../incidents.ts'
import { openOncall } from '../oncall.ts'
import { type Runtime, words } from '../runtime.ts'
import { startDrillReminder } from './drill-reminder.ts'

const readTimeoutMs = 20_000
/** A run that has been started may wait this much longer for other jobs. */
const waitsForLocksMs = 5 * 60_000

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
  const { access, log, outbox, seal } = runtime
  const { posts, incidents } = openIncidents(runtime, lab)
  const posting = postSchedules({
    outbox,
    posts,
    readerOf: (schedule) => readerOf(words, access, schedule),
    makeId: (value) => seal.name(value),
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
  const { audit, outbox, report, runs, seal } = runtime
  const views = openViews(runtime)
  const oncall = openOncall(runtime)
  const factSources = { jobs, incidents, doctor: openHomes(environment), drills }

  return {
    async checkConditions(schedule, at) {
      const decided = await findDecisionInAudit(audit, schedule, at)
      if (decided) return decided
      try {
        return await plan(schedule, at)
      } catch (error) {
        const known = explainer(config)(error, schedule.cluster)
        return skipped('unreachable', known?.code ?? report(error, { schedule: schedule.id }))
      }
    },

    async start(schedule, at, { job }) {
      const { id, requester: who, target, cluster, card, path, line, approvedBy: approvals, language } = job
      if (await runs.record(id)) return true
      const ordered = await audit.trail.list((record) => record.kind === 'ordered' && record.job === id, 1)
      if (isTooLate(schedule, at, now()) || ordered.some(({ record }) => record?.job === id)) return false
      const { title, shows } = job
      const plan = { title, hash: seal.name(job.payload), fields: shows }
      await audit.log.append({ kind: 'ordered', who, target, cluster, card, path, line, plan, approvals, job: id })
      const message: Message = { title, state: 'queued', fields: shows, job: id }
      await outbox.put({ key: card, target, language, message, order: CardStage.queued })
      await jobs.enqueue(job)
      return true
    },
  }

  async function plan(schedule: DrillSchedule, at: number): Promise<RunOutcome> {
    const { cluster, approved, approvedIn, order, language } = schedule
    const windows = findOpenWindows(await oncall.windows(), cluster, now())
    if (windows.length > 0) {
      return skipped('maintenance', windows.map((one) => `${one.node ?? cluster} ${one.why ?? one.id}`).join(', '))
    }
    const proxmox = views.get(cluster)
    const signal = AbortSignal.timeout(readTimeoutMs)
    const facts = await readDrillFacts(proxmox, { ...order, services: factSources, cluster, signal })
    const { nodes } = facts.look.ha
    findNode(nodes, order.node, cluster)
    const planned = planDrill(facts, order)
    const reasons = reasonsAgainst(planned, approved, words[language])
    if (reasons.length > 0) return { type: 'skipped', reasons }
    const { drill, impact } = words[language].ha
    const node = findOtherNode(nodes, order.node)
    const { requester, approvedBy, target, tz, line } = schedule
    // The same for every attempt, so that a run is never started twice.
    const id = seal.name(['drill', cluster, schedule.id, at])
    const job: OrderedJob = {
      ...{ cluster, requester, approvedBy, target, language, tz, line, node },
      ...(approvedIn && { approvedIn }),
      id: `j-${id}`,
      card: `c-${id}`,
      worker: 'drill',
      payload: order,
      path: 'drill schedule',
      values: {},
      title: fill(drillJobTexts[language].title, { node: nameFaultTarget(order), kind: impact.kinds[order.kind] }),
      shows: [
        { name: drill.schedule.id, value: `${schedule.id}: ${schedule.when}` },
        ...planFields(planned, order, words[language]),
      ],
      askedAt: at,
      since: await proxmox.nodeTime(node),
      startBy: at + schedule.withinMs + waitsForLocksMs,
    }
    const refusal = await stillAllowed({ ...runtime, proxmox: views }, job)
    return refusal ? skipped('rights-removed') : { type: 'started', job }
  }
}

/**
 * The outcome according to the audit trail: cancelled, or never approved. Undefined: approved and not cancelled. Redis could
 * be rolled back to before a cancellation; the signed audit trail could not.
 */
async function findDecisionInAudit(
  audit: Runtime['audit'],
  { id, job, approvedBy }: DrillSchedule,
  at: number,
): Promise<RunOutcome | undefined> {
  const { faults, absent = [] } = await audit.trail.verify()
  if (faults.length > 0) return skipped('audit-damaged')
  /** The number of the entry with the approval; 0: there is none. */
  let approval = 0
  for await (const { seq, record } of audit.trail.entries()) {
    if (!record) continue
    const { kind, path, result, who } = record
    if (kind === 'ordered' && record.job === job) {
      const approvers = record.approvals?.map(({ identity }) => identity) ?? []
      const isApproved = path === 'drill schedule' && approvedBy.every((one) => approvers.includes(one))
      approval = isApproved ? seq : 0
    }
    const isCancelled =
      (path === 'drill unschedule' && result === id) || (path === 'drill skip' && result === `${id}@${at}`)
    if (kind === 'rejected' && who && isCancelled) return { type: 'cancelled', by: who.identity }
  }
  // The approval, or a cancellation after it, may be among the entries that only other hosts have.
  if (absent.some(({ to }) => to > approval)) return skipped('audit-elsewhere')
  return approval > 0 ? undefined : skipped('not-approved')
}
