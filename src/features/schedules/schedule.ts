/**
 * The schedule of a recurring job, and the pure rules for what is due at a given time. Drills and restore tests have
 * such schedules.
 *
 * Nobody should be surprised by a drill. So a run starts only if it was announced in time for people to cancel it, and
 * a run that was missed, for example because no worker was running, is not made up for.
 *
 * For example, with `every monday 03:00`, a notice of one hour and `withinMs` of 30 minutes, the run is announced at
 * 02:00 and starts at 03:00. If a backup is running then, it waits until 03:30 at most, and is then skipped.
 */
import { z } from 'zod'
import type { Language } from '../../core/language.ts'
import type { Target } from '../../core/message.ts'
import type { OrderedJob } from '../../core/order.ts'
import type { Identity } from '../../core/roles.ts'
import { parseSchedule } from '../../core/values/cron.ts'
import { findNextCronTime } from '../../engine/store/queues.ts'

export const scheduleTimes = z.object({
  /** The times as they were typed: `every monday 03:00`. */
  when: z.string(),
  /** The same as a cron pattern, in the time zone `tz` (IANA name). */
  pattern: z.string(),
  tz: z.string(),
  /** How long before each run it is announced. With 0, runs are not announced. */
  noticeMs: z.number(),
  /** How much later a run may still start if something is in its way. */
  withinMs: z.number(),
})
export type ScheduleTimes = z.output<typeof scheduleTimes>

/** A job that is run again and again, approved once for a year. Times are milliseconds since 1970. */
export interface Schedule extends ScheduleTimes {
  id: string
  cluster: string
  /** The job that created the schedule. The audit trail has its approval. */
  job: string
  line: string
  requester: Identity
  approvedBy: Identity[]
  approvedIn?: Record<Identity, Target> | undefined
  target: Target
  language: Language
  createdAt: number
  /** From then on no run starts: a year after the approval, or when somebody ended the schedule. */
  endsAt: number
  /** Who ended it early. */
  removedBy?: Identity
  /** Runs that were announced or decided, newest first. */
  runs: ScheduledRun[]
}

/** What tells one kind of schedule from another. Redis and the audit trail have these names, so they must not change. */
export interface ScheduleKind {
  /** Names its keys in Redis, the purpose of its signatures and the ids of its jobs. */
  name: string
  /** The command group, whose commands `schedule`, `skip` and `unschedule` the audit trail records. */
  group: string
}

export interface ScheduledRun {
  /** When it is due. */
  at: number
  announcedAt?: number
  /** Decided once. It changes only if a job that was decided to start could not be started. */
  outcome?: RunOutcome
  /** The job was started if it had to be, and the channels know the outcome. */
  isDone?: true
}

export type RunOutcome =
  | { type: 'started'; job: OrderedJob }
  | { type: 'cancelled'; by: Identity }
  | { type: 'skipped'; reasons: SkipReason[] }

/** Why a run does not start. `true`: this can pass by itself, so the run waits for it as long as `withinMs` allows. */
export const skipCodes = {
  missed: false,
  'announced-late': false,
  'start-failed': false,
  'audit-damaged': false,
  'not-approved': false,
  'rights-removed': false,
  'does-more': false,
  check: false,
  quorum: true,
  task: true,
  job: true,
  incident: true,
  maintenance: true,
  unreachable: true,
  // Another worker may try it next, and have those entries.
  'audit-elsewhere': true,
} as const
export type SkipCode = keyof typeof skipCodes

export interface SkipReason {
  code: SkipCode
  /** What exactly: a guest, a task, an incident. May be empty. */
  about: string
}

export const skipped = (code: SkipCode, about = ''): RunOutcome => ({ type: 'skipped', reasons: [{ code, about }] })

/** Whether waiting can help: every reason may pass by itself. */
export const canWaitFor = (reasons: readonly SkipReason[]): boolean => reasons.every(({ code }) => skipCodes[code])

/** Workers that restart or are busy may be this late with an announcement or a start. */
const graceMs = 5 * 60_000

/** Whether a run can no longer start. */
export const isTooLate = ({ withinMs }: Schedule, at: number, now: number): boolean => now > at + withinMs + graceMs

/** A run may be announced up to this moment, so that people have at least half of the promised time to cancel it. */
const announcementDeadline = ({ noticeMs }: Schedule, at: number): number =>
  at - noticeMs + Math.min(graceMs, noticeMs / 2)

export const wasAnnouncedInTime = (schedule: Schedule, { at, announcedAt }: ScheduledRun): boolean =>
  schedule.noticeMs === 0 || (announcedAt !== undefined && announcedAt <= announcementDeadline(schedule, at))

/** The first run after `after`. There is none if the schedule ends before it, or if the cron pattern is not valid. */
export function nextRunAfter(
  { pattern, tz, endsAt = Number.POSITIVE_INFINITY }: Pick<Schedule, 'pattern' | 'tz'> & { endsAt?: number },
  after: number,
): number | undefined {
  const at = findNextCronTime({ pattern, tz }, after)
  return at !== undefined && at < endsAt ? at : undefined
}

const previewedRunCount = 3
const minIntervalMs = 3600_000

/** The cron pattern of a typed time, and its next three runs. There is no result for a time that is not understood. */
export function previewRuns(
  when: string,
  tz: string,
  after: number,
): { pattern: string; next: number[]; isTooOften: boolean } | undefined {
  const pattern = parseSchedule(when)
  if (pattern === undefined) return undefined

  const next: number[] = []
  while (next.length < previewedRunCount) {
    const at = nextRunAfter({ pattern, tz }, next.at(-1) ?? after)
    if (at === undefined) break
    next.push(at)
  }

  const [first, second = Number.POSITIVE_INFINITY] = next
  return first === undefined ? undefined : { pattern, next, isTooOften: second - first < minIntervalMs }
}

/** No run up to this time needs a decision: it has one, or it was due before the first announcement could be sent. */
const decidedUntil = ({ createdAt, noticeMs, runs }: Schedule): number =>
  Math.max(createdAt + noticeMs, ...runs.filter(({ outcome }) => outcome).map(({ at }) => at))

/** The next run that is still open, perhaps one that is due and waits, unless the schedule has no more runs. */
export const nextOpenRun = (schedule: Schedule, now: number): number | undefined =>
  nextRunAfter(schedule, Math.max(decidedUntil(schedule), now - schedule.withinMs - graceMs))

/** The newest run that is due and open. Older ones were missed and are not made up for. */
function findDueRun(schedule: Schedule, now: number): ScheduledRun | undefined {
  let due: number | undefined
  let next = nextRunAfter(schedule, decidedUntil(schedule))
  while (next !== undefined && next <= now) {
    due = next
    next = nextRunAfter(schedule, due)
  }
  return due === undefined ? undefined : (schedule.runs.find(({ at }) => at === due) ?? { at: due })
}

/** One thing that a worker has to do for a schedule. */
export type ScheduleTask =
  /** Starts the job if that was decided, and reports the outcome. */
  | { type: 'carry-out'; at: number; outcome: RunOutcome }
  /** Decides whether a run starts. */
  | { type: 'decide'; run: ScheduledRun }
  | { type: 'announce'; at: number }
  /** Deletes the schedule. */
  | { type: 'end' }

/**
 * What is due for a schedule now: the first task that applies. It follows only from the stored schedule and the time, so
 * after a crash the next worker continues where the last one stopped.
 */
export function findDueTask(schedule: Schedule, now: number): ScheduleTask | undefined {
  const { runs, removedBy, endsAt, noticeMs } = schedule
  for (const { at, outcome, isDone } of runs) {
    if (outcome && !isDone) return { type: 'carry-out', at, outcome }
  }

  // The end of a schedule cancels what was announced.
  const open = removedBy === undefined ? findDueRun(schedule, now) : runs.find(({ outcome }) => !outcome)
  if (open) return { type: 'decide', run: open }
  if (endsAt <= now) return { type: 'end' }

  const at = nextRunAfter(schedule, Math.max(now, decidedUntil(schedule)))
  if (at === undefined || runs.some((run) => run.at === at)) return undefined

  // A run that can no longer be announced in time is skipped when it is due.
  const isTimeToAnnounce = now >= at - noticeMs && now <= announcementDeadline(schedule, at)
  return isTimeToAnnounce ? { type: 'announce', at } : undefined
}
