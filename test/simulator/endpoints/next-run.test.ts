import { expect, test } from 'vitest'
import { findNextRun } from '../../../src/simulator/endpoints/backups/next-run.ts'

const toSeconds = (time: string): number => Date.parse(time) / 1000
const fridayNoon = toSeconds('2027-03-26T12:00+01:00')

test.each([
  ['21:00', '2027-03-26T21:00+01:00'],
  ['12:00', '2027-03-27T12:00+01:00'],
  ['*/15', '2027-03-26T12:15+01:00'],
  ['8..17/3:30', '2027-03-26T14:30+01:00'],
  ['sat 22', '2027-03-27T00:22+01:00'],
  ['mon..fri 02:30', '2027-03-29T02:30+02:00'],
  ['sat *-1..7 15:00', '2027-04-03T15:00+02:00'],
  ['quarterly', '2027-04-01T00:00+02:00'],
])('on a Friday noon, the backup job %s runs next at %s', (schedule, expected) => {
  expect(findNextRun(schedule, 'Europe/Madrid', fridayNoon)).toBe(toSeconds(expected))
})

test('a job whose day has passed has no next run', () => {
  expect(findNextRun('2020-01-01', 'UTC', fridayNoon)).toBeUndefined()
})
