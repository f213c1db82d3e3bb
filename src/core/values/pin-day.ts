/** Pins a relative `day` argument, such as `yesterday`, to a fixed date. */
import type { Order } from '../order.ts'
import { findDay } from './day.ts'

/**
 * Returns the order with its `day` argument resolved to a date, relative to when the message was sent. This way,
 * `yesterday` still means the same day if the order is planned again after midnight.
 *
 * An invalid value is left unchanged, and is rejected later when the arguments are validated.
 */
export function pinDay(order: Order): Order {
  // The order also serves as the locale, since it has the user's language and time zone.
  const day = findDay(order.values.day ?? '', order.askedAt, order)
  return day === undefined ? order : { ...order, values: { ...order.values, day } }
}
