import { expect, test } from 'vitest'
import { findChangesOfferedFor, firstOrders, orders } from './phrases.ts'

test('no further phrase of a change leads to any change once it is negated, hypothetical or asked about the past', () => {
  const furtherOrders = orders.filter((order) => !firstOrders.includes(order))
  expect(orders.length).toBeGreaterThan(500)
  expect(furtherOrders.flatMap(findChangesOfferedFor)).toEqual([])
})
