/**
 * Helpers for scheduled orders, such as `vm stop web1 at:22:00`.
 *
 * Such an order is confirmed and approved at once, and its job waits in the queue. due.ts decides whether it still runs
 * when its time has come.
 */
import { interpolate, type Locale } from '../core/language.ts'
import type { Field, Message } from '../core/message.ts'
import type { Order, OrderedJob } from '../core/order.ts'
import type { Strings } from '../core/ports.ts'
import { scheduleTexts } from './schedule-texts.ts'

/** A job that is later than this asks before it runs. */
export const maxLateMinutes = 30

type Timed = Pick<Order, 'dueAtMs'>

export const isBeforeDue = ({ dueAtMs }: Timed, nowMs: number): boolean => dueAtMs !== undefined && nowMs < dueAtMs

export const isLate = ({ dueAtMs }: Timed, nowMs: number): boolean =>
  dueAtMs !== undefined && nowMs > dueAtMs + maxLateMinutes * 60_000

/** `Saturday, 26 Dec 2026, 22:00 GMT-5`. It is fixed text, so that all who decide see the time that was typed. */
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

/** The time of an order as a field of its card. An order without a time has none. */
export function dueFields(order: Order): Field[] {
  if (order.dueAtMs === undefined) return []
  return [{ name: scheduleTexts[order.language].dueField, value: formatDueTime(order.dueAtMs, order) }]
}

export const withoutDueField = ({ shows: fields, language }: OrderedJob): Field[] =>
  fields.filter(({ name }) => name !== scheduleTexts[language].dueField)

/** The card of a job that no worker has taken yet. */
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

/** Refusals that describe a state which may be over by the time of an order. */
const presentStateCodes = [
  'must-be-stopped',
  'is-running',
  'is-paused',
  'not-running',
  'already-running',
  'guest-locked',
  'node-offline',
]

/** Tells somebody who is refused for the present state of the cluster why the time in their line makes no difference. */
export function explainPresentRefusal(order: Order, code: string): string | undefined {
  const isMisleading = order.dueAtMs !== undefined && presentStateCodes.includes(code)
  return isMisleading ? scheduleTexts[order.language].checkedNow : undefined
}
