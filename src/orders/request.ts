/** Writes the line of an order as its cards quote it: shortened, without secrets, and with the values from its form. */
import type { Requested } from '../core/message.ts'
import type { Order } from '../core/order.ts'
import { redact } from '../core/redact.ts'
import { writeDueMoment } from '../core/values/due-moment.ts'
import { unwrapLine } from '../syntax/pasted.ts'

const maxLineLength = 300

/** Who asked for a change and with which line, as its cards show it. */
export function describeRequest({ requester, requesterName, line, formLine }: Order): Requested {
  // Secrets are removed first, because a shortened one is no longer recognized.
  const characters = [...redact(unwrapLine(formLine ?? line)).replace(/\s+/g, ' ')]
  if (characters.length > maxLineLength) characters.splice(maxLineLength - 1, characters.length, '…')

  return { by: requesterName ?? requester, line: characters.join('') }
}

type FormOrder = Pick<Order, 'path' | 'values'> & Partial<Pick<Order, 'dueAtMs' | 'tz'>>

/** The line that orders the same as a form with these values. */
export function formatFormLine({ path, values, dueAtMs, tz = 'UTC' }: FormOrder): string {
  const pairs = Object.entries(values).map(([name, value]) => `${name}:${quoteValue(value)}`)
  if (dueAtMs !== undefined) pairs.push(`at:${quoteValue(writeDueMoment(dueAtMs, tz))}`)
  return [path, ...pairs].join(' ')
}

function quoteValue(value: string): string {
  if (!/[\s"']/.test(value)) return value
  return value.includes('"') ? `«${value}»` : `"${value}"`
}
