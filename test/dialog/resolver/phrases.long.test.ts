import { expect, test } from 'vitest'
import { wordingsOf } from '../../../src/dialog/resolver/phrase-index.ts'
import { findChangesOfferedFor, firstOrders, listMisreadings, withPhrases } from './phrases.ts'

test.each(withPhrases)('the first phrase of $path in each language leads to it', (entry) => {
  const firsts = wordingsOf(entry).filter(({ language }, index, all) => all[index - 1]?.language !== language)
  expect(firsts.flatMap(listMisreadings)).toEqual([])
})

test('the first phrase of a change leads to no change once it is negated, hypothetical or asked about the past', () => {
  expect(firstOrders.length).toBeGreaterThan(50)
  expect(firstOrders.flatMap(findChangesOfferedFor)).toEqual([])
})
