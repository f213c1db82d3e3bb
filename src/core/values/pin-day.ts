import type { Order } from '../order.ts'
import { findDay } from './day.ts'

/**
 * The order with its `day` as a date, counted from the time of its message. So `yesterday` stays the same day when the order
 * is planned again after midnight. A text that is no day stays, and is refused with the other arguments.
 */
export function pinDay(order: Order): Order {
  const day = findDay(order.values.day ?? '', order.askedAt, order)
  return day === undefined ? order : { ...order, values: { ...order.values, day } }
}
