/** Formats an order's command line for display on cards: truncated, with secrets removed, and including form values. */
import type { Requested } from '../core/message.ts'
import type { Order } from '../core/order.ts'
import { redact } from '../core/redact.ts'
import type { Services } from '../core/services.ts'
import { writeDueMoment } from '../core/values/due-moment.ts'
import { unwrapLine } from '../syntax/pasted.ts'
import { readPoolLimit } from './rights.ts'

const maxLineLength = 300

/** Returns who requested a change and with which command line, as shown on its cards. */
export function describeRequest({ requester, requesterName, line, formLine }: Order): Requested {
  // Redact, so that the channel doesn't see a URL's stand-in, with which others could use that URL.
  const characters = [...redact(unwrapLine(formLine ?? line)).replace(/\s+/g, ' ')]
  if (characters.length > maxLineLength) characters.splice(maxLineLength - 1, characters.length, '…')

  return { by: requesterName ?? requester, line: characters.join('') }
}

type FormOrder = Pick<Order, 'path' | 'values'> & Partial<Pick<Order, 'dueAtMs' | 'tz'>>

/** Returns the command line that is equivalent to submitting a form with these values. */
export function formatFormLine({ path, values, dueAtMs, tz = 'UTC' }: FormOrder): string {
  const pairs = Object.entries(values).map(([name, value]) => `${name}:${quoteValue(value)}`)
  if (dueAtMs !== undefined) pairs.push(`at:${quoteValue(writeDueMoment(dueAtMs, tz))}`)
  return [path, ...pairs].join(' ')
}

/** Quotes a value that contains whitespace or quotes. Uses `«…»` if the value itself contains a double quote. */
function quoteValue(value: string): string {
  if (!/[\s"']/.test(value)) return value
  return value.includes('"') ? `«${value}»` : `"${value}"`
}

interface QuotedLine {
  line: string
  /** The command, such as `vm stop`, if known. */
  path: string | undefined
  /** Empty if unknown. */
  requester: string
}

/**
 * Returns the lines as the card of `order` may quote them. If its requester is limited to pools, another user's line
 * is reduced to its command, because the line can also name guests outside those pools.
 */
export async function hideOthersArguments<Line extends QuotedLine>(
  lines: readonly Line[],
  order: Order,
  services: Services,
): Promise<readonly Line[]> {
  const isFromOther = ({ requester }: Line): boolean =>
    requester !== '' && !services.access.samePerson(requester, order.requester)
  if (!lines.some(isFromOther) || (await readPoolLimit(order, services)) === undefined) return lines

  return lines.map((quoted) => (isFromOther(quoted) ? { ...quoted, line: quoted.path ?? '…' } : quoted))
}
