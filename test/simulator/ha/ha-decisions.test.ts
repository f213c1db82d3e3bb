import { expect, test } from 'vitest'
import { readHaRecords } from '../../fixtures/ha-records.ts'

test('each record has an id of its own', () => {
  const ids = readHaRecords().map(({ id }) => id)
  expect(new Set(ids).size).toBe(ids.length)
})
