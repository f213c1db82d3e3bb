/**
 * Helpers for scheduled orders, such as `vm stop web1 at:22:00`.
 *
 * A scheduled order is confirmed and approved immediately, and its job then waits in the queue. When the job is due,
 * due.ts decides whether it may still run.
 */
import { interpolate, type Locale } from '../core/language.ts'
import type { Field, Message } from '../core/message.ts'
import type { Order, OrderedJob } from '../core/order.ts'
import type { Strings } from '../core/ports.ts'
import { scheduleTexts } from './schedule-texts.ts'

/** A job that is overdue by more than this asks for confirmation before it runs. */
export const maxLateMinutes = 30

type Timed = Pick<Order, 'dueAtMs'>

export const isBeforeDue = ({ dueAtMs }: Timed, nowMs: number): boolean => dueAtMs !== undefined && nowMs < dueAtMs

export const isLate = ({ dueAtMs }: Timed, nowMs: number): boolean =>
  dueAtMs !== undefined && nowMs > dueAtMs + maxLateMinutes * 60_000

/**
 * Formats a due time, such as `Saturday, 26 Dec 2026, 22:00 GMT-5`. We use plain text instead of converting to each
 * reader's time zone, so that everyone who confirms or approves sees the time that was typed.
 */
export function formatDueTime(dueAtMs: number, { language, tz }: Pick<Locale, 'language' | 'tz'>): string {
  const format = new Intl.DateTimeFormat(language === 'es' ? 'es-419' : 'en-GB', {
    timeZone: tz,
    weekday: 'long',
    day: 'numeric',
    month: 'short',
    year: 'numeric',
    hour: '2-digit',
    minute: '2-digit',
    hourCycle: 'h23',
    timeZoneName: 'short',
  })
  return format.format(dueAtMs)
}

/** Returns the "Scheduled for" field for an order's card, or an empty list if the order isn't scheduled. */
export function dueFields(order: Order): Field[] {
  if (order.dueAtMs === undefined) return []
  return [{ name: scheduleTexts[order.language].dueField, value: formatDueTime(order.dueAtMs, order) }]
}

export const withoutDueField = ({ shows: fields, language }: OrderedJob): Field[] =>
  fields.filter(({ name }) => name !== scheduleTexts[language].dueField)

/** Builds the card for a job that no worker has picked up yet. */
export function describeQueuedJob(job: OrderedJob, { actions }: Strings, nowMs: number): Message {
  const { id, title, shows: fields, dueAtMs } = job
  const cancel = { id: 'cancel', label: actions.cancel } as const
  const queued: Message = { title, state: 'queued', fields, job: id, actions: [cancel] }
  if (dueAtMs === undefined) return queued

  const texts = scheduleTexts[job.language]
  if (!isBeforeDue(job, nowMs)) return { ...queued, text: interpolate(texts.alreadyDue, { minutes: maxLateMinutes }) }

  return {
    ...queued,
    title: interpolate(texts.scheduledTitle, { title }),
    text: interpolate(texts.scheduledText, { time: formatDueTime(dueAtMs, job) }),
    fields: withoutDueField(job),
  }
}

/** Error codes for a temporary state, which may have changed by the time a scheduled order is due. */
const presentStateCodes = [
  'must-be-stopped',
  'is-running',
  'is-paused',
  'not-running',
  'already-running',
  'guest-locked',
  'guest-in-backup',
  'container-locked',
  'node-offline',
  'guest-node-offline',
]

/**
 * Returns a note explaining that a scheduled command must also be possible right now, if it was rejected because of the
 * cluster's current state. Otherwise returns `undefined`.
 */
export function explainPresentRefusal(order: Order, code: string): string | undefined {
  const isMisleading = order.dueAtMs !== undefined && presentStateCodes.includes(code)
  return isMisleading ? scheduleTexts[order.language].checkedNow : undefined
}
