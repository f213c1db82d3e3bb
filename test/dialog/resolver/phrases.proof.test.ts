import { expect, test } from 'vitest'
import { wordingsOf } from '../../../src/dialog/resolver/phrase-index.ts'
import { sample } from '../../sample.ts'
import { findChangesOfferedFor, firstOrders, listMisreadings, orders, withPhrases } from './phrases.ts'

test.each(withPhrases)('each phrase of $path leads to it', (entry) => {
  expect(wordingsOf(entry).flatMap(listMisreadings)).toEqual([])
})

test('no further phrase of a change leads to any change once it is negated, hypothetical or asked about the past', () => {
  const texts = orders.map(({ text }) => text)
  const chosen = new Set(sample(texts, { oneIn: 8, salt: 'frames' }))
  const furtherOrders = orders.filter((order) => chosen.has(order.text) && !firstOrders.includes(order))
  expect(orders.length).toBeGreaterThan(500)
  expect(furtherOrders.flatMap(findChangesOfferedFor)).toEqual([])
})
