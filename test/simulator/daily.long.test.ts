/** Daily work on guests: the simulated answers are those of the recordings, errors included. */
import { beforeAll, expect, test } from 'vitest'
import { FAMILIES, NOT_REPEATED, playDaily, recordingsOf } from './daily.ts'

let differences: Map<string, string[]>
beforeAll(async () => {
  differences = await playDaily()
}, 120_000)

test.each(FAMILIES)('%s', (family) => {
  const found = [...differences].filter(([recording]) => recording.split(/[ .]/)[1] === family)
  expect(Object.fromEntries(found)).toEqual({})
})

test('every exception is a recording', () => {
  const names = new Set(FAMILIES.flatMap(recordingsOf).map(({ name }) => name))
  expect(Object.keys(NOT_REPEATED).filter((name) => !names.has(name))).toEqual([])
})
