/**
 * The schedule of a recurring job (an HA drill or a restore test), and the pure functions that decide what is due at a
 * given time.
 *
 * Nobody should be surprised by a drill, which makes a node fail on purpose. So a run only starts if it was announced
 * early enough for users to cancel it. We also don't catch up on a run that was missed, for example because no worker
 * was running.
 *
 * For example, with `every monday 03:00`, one hour's notice and a `withinMs` of 30 minutes, the run is announced at
 * 02:00 and starts at 03:00. If a backup is running then, the run waits until 03:30 at most and is then skipped.
 */
import { z } from 'zod'
import type { Language } from '../../core/language.ts'
import type { Target } from '../../core/message.ts'
import type { OrderedJob } from '../../core/order.ts'
import type { Identity } from '../../core/roles.ts'
import { parseSchedule } from '../../core/values/cron.ts'
import { findNextCronTime } from '../../engine/store/queues.ts'

export const scheduleTimes = z.object({
  /** The times as the user typed them, such as `every monday 03:00`. */
  when: z.string(),
  /** The same times as a cron pattern, in the IANA time zone `tz`. */
  pattern: z.string(),
  tz: z.string(),
  /** How far in advance each run is announced. 0 turns announcements off. */
  noticeMs: z.number(),
  /** How long past its due time a run may wait for a temporary obstacle to clear. */
  withinMs: z.number(),
})
export type ScheduleTimes = z.output<typeof scheduleTimes>

/** A recurring job, which is approved once for a whole year. All times are Unix times in milliseconds. */
export interface Schedule extends ScheduleTimes {
  id: string
  cluster: string
  /** The ID of the job that created the schedule. Its approval is in the audit trail. */
  job: string
  /** The command line that created the schedule. */
  line: string
  requester: Identity
  approvedBy: Identity[]
  /** The channel in which each approver agreed, which is where their role is checked again before a run. */
  approvedIn?: Record<Identity, Target> | undefined
  /** The channel in which the schedule was requested. */
  target: Target
  language: Language
  createdAt: number
  /** No run starts from this time on. It is a year after the approval, or the moment a user ended the schedule. */
  endsAt: number
  /** The user who ended the schedule early. */
  removedBy?: Identity
  /** The runs that have been announced or decided, newest first. */
  runs: ScheduledRun[]
}

/** Identifies a kind of schedule. These names are stored in Redis and the audit trail, so they must not change. */
export interface ScheduleKind {
  /** Used in the Redis keys, the record signatures and the job IDs. */
  name: string
  /** The command group, such as `backup test`, for `schedule`, `skip` and `unschedule` in the audit trail. */
  group: string
}

export interface ScheduledRun {
  /** When the run is due. */
  at: number
  announcedAt?: number
  /** Set once. It only changes afterwards if we decided to start the job but couldn't. */
  outcome?: RunOutcome
  /** Set once the job has been started, if it was meant to be, and the outcome has been posted. */
  isDone?: true
}

export type RunOutcome =
  | { type: 'started'; job: OrderedJob }
  | { type: 'cancelled'; by: Identity }
  | { type: 'skipped'; reasons: SkipReason[] }

/**
 * The reasons why a run may not start. `true` marks temporary obstacles, which the run waits out for up to `withinMs`.
 * `texts.ts` describes each code.
 */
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
  // This worker is missing audit entries, but the next attempt may be made by a worker that has them.
  'audit-elsewhere': true,
} as const
export type SkipCode = keyof typeof skipCodes

export interface SkipReason {
  code: SkipCode
  /** The specific guest, task or incident that is in the way. May be empty. */
  about: string
}

export const skipped = (code: SkipCode, about = ''): RunOutcome => ({ type: 'skipped', reasons: [{ code, about }] })

/** Returns whether waiting could help, which is the case if every obstacle is temporary. */
export const canWaitFor = (reasons: readonly SkipReason[]): boolean => reasons.every(({ code }) => skipCodes[code])

/** How late an announcement or a start may be, to allow for workers that are busy or restarting. */
const graceMs = 5 * 60_000

/** Returns whether it is too late to start the run that was due at `at`. */
export const isTooLate = ({ withinMs }: Schedule, at: number, now: number): boolean => now > at + withinMs + graceMs

/**
 * Returns the latest time to announce a run: 5 minutes late, but leaving users at least half of the promised notice.
 * For a run at 03:00 with an hour's notice, that is 02:05.
 */
const announcementDeadline = ({ noticeMs }: Schedule, at: number): number =>
  at - noticeMs + Math.min(graceMs, noticeMs / 2)

export const wasAnnouncedInTime = (schedule: Schedule, { at, announcedAt }: ScheduledRun): boolean =>
  schedule.noticeMs === 0 || (announcedAt !== undefined && announcedAt <= announcementDeadline(schedule, at))

/** Returns the first run time after `after`, or `undefined` if the schedule ends first or its pattern is invalid. */
export function nextRunAfter(
  { pattern, tz, endsAt = Number.POSITIVE_INFINITY }: Pick<Schedule, 'pattern' | 'tz'> & { endsAt?: number },
  after: number,
): number | undefined {
  const at = findNextCronTime({ pattern, tz }, after)
  return at !== undefined && at < endsAt ? at : undefined
}

const previewedRunCount = 3
const minIntervalMs = 3600_000

/**
 * Parses a schedule such as `every monday 03:00` into a cron pattern, and lists its next three runs. Returns
 * `undefined` if the text isn't understood or yields no run. `isTooOften` means that the first two runs are less than
 * an hour apart.
 */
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

/**
 * Returns the time up to which no run needs a decision, either because it already has one or because it was due too
 * soon after the schedule's creation to be announced.
 */
const decidedUntil = ({ createdAt, noticeMs, runs }: Schedule): number =>
  Math.max(createdAt + noticeMs, ...runs.filter(({ outcome }) => outcome).map(({ at }) => at))

/** Returns the time of the next undecided run, which may already be due and waiting, or `undefined` if none is left. */
export const nextOpenRun = (schedule: Schedule, now: number): number | undefined =>
  nextRunAfter(schedule, Math.max(decidedUntil(schedule), now - schedule.withinMs - graceMs))

/** Returns the latest undecided run that is due. Any older ones were missed, and we don't catch up on them. */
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
  /** Start the job if that was the decision, and report the outcome. */
  | { type: 'carry-out'; at: number; outcome: RunOutcome }
  /** Decide whether a run starts. */
  | { type: 'decide'; run: ScheduledRun }
  | { type: 'announce'; at: number }
  /** Delete the schedule. */
  | { type: 'end' }

/**
 * Returns the next thing to do for a schedule, or `undefined` if nothing is due. In order of priority, that is to carry
 * out a decided run, decide a due run, end the schedule, or announce the next run.
 *
 * The result depends only on the stored schedule and the time, so after a crash the next worker continues where the
 * last one stopped.
 */
export function findDueTask(schedule: Schedule, now: number): ScheduleTask | undefined {
  const { runs, removedBy, endsAt, noticeMs } = schedule
  for (const { at, outcome, isDone } of runs) {
    if (outcome && !isDone) return { type: 'carry-out', at, outcome }
  }

  // If a user has ended the schedule, decide any announced run now, which cancels it.
  const undecidedRun = removedBy === undefined ? findDueRun(schedule, now) : runs.find(({ outcome }) => !outcome)
  if (undecidedRun) return { type: 'decide', run: undecidedRun }
  if (endsAt <= now) return { type: 'end' }

  const at = nextRunAfter(schedule, Math.max(now, decidedUntil(schedule)))
  if (at === undefined || runs.some((run) => run.at === at)) return undefined

  // If it's too late to announce the run, do nothing. It will be skipped when it is due.
  const isTimeToAnnounce = now >= at - noticeMs && now <= announcementDeadline(schedule, at)
  return isTimeToAnnounce ? { type: 'announce', at } : undefined
}
