import { expect, test } from 'vitest'
import { agreeWithCounts } from '../../src/core/plural.ts'

test.each([
  ['{a} guests migrate, {b} stay', '{a} guest migrates, {b} stays'],
  ['{a} guests migran, {b} se quedan', '{a} guest migra, {b} se queda'],
  ['{a} guests migrados en {many} minutos', '{a} guest migrado en {many} minutos'],
])('nouns and verbs agree with a count of 1: %s', (template, singular) => {
  expect(agreeWithCounts(template, { a: 1, b: 1, many: 2 })).toBe(singular)
  expect(agreeWithCounts(template, { a: 2, b: 0, many: 2 })).toBe(template)
})
