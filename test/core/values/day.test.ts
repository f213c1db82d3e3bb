import { expect, test } from 'vitest'
import type { Order } from '../../../src/core/order.ts'
import { findDay, parseDay } from '../../../src/core/values/day.ts'
import { pinDay } from '../../../src/core/values/pin-day.ts'

/** It is Tuesday in UTC, and still Monday the 28th in Lima. */
const nowMs = Date.parse('2026-12-29T03:00:00Z')
const lima = { language: 'es', tz: 'America/Lima' } as const

test.for([
  ['2026-12-28', ['today', 'Hoy', 'monday', 'el lunes', '0d', '28/12']],
  ['2026-12-27', ['yesterday', "yesterday's", 'ayer', 'Sunday', 'last sunday', '1d']],
  ['2026-12-26', ['anteayer', 'antier', 'the day before yesterday', 'sábado']],
  ['2026-12-25', ['3d', '3 days ago', 'hace 3 días']],
  ['2026-12-24', ['2026-12-24', 'dec 24', '24th of december', '24 de diciembre']],
  ['2026-12-22', ['tuesday', 'mar']],
  ['2026-12-21', ['last monday', 'el lunes pasado', '1w', '7d']],
  ['2025-12-29', ['dec 29']],
  ['2024-02-29', ['feb 29']],
] as const)('%s is meant by %j', ([date, texts]) => {
  expect(texts.map((text) => findDay(text, nowMs, lima))).toEqual(texts.map(() => date))
})

test.for(['', 'tomorrow', 'next monday', 'last night', 'last week', '3', '3h', '1.5d', '-3d', '3 disks', '2026-02-30'])(
  '%j is no day',
  (text) => expect(parseDay(text)).toBeUndefined(),
)

test('yesterday is a day of the calendar, also after one of 23 hours', () => {
  const afterChangeMs = Date.parse('2027-03-29T00:30:00+02:00')
  expect(findDay('yesterday', afterChangeMs, { language: 'en', tz: 'Europe/Madrid' })).toBe('2027-03-28')
})

test('3/4 is in April in Spanish, and ambiguous in English', () => {
  expect(findDay('3/4', nowMs, lima)).toBe('2026-04-03')
  expect(findDay('3/4', nowMs, { ...lima, language: 'en' })).toBeUndefined()
})

test('an order keeps the day that it meant when it was sent', () => {
  const pinned = pinDay({ ...lima, askedAt: nowMs, values: { guest: 'web1', day: 'ayer' } } as unknown as Order)
  expect(pinned.values).toEqual({ guest: 'web1', day: '2026-12-27' })
  expect(pinDay({ ...pinned, askedAt: nowMs + 3 * 86_400_000 }).values).toEqual(pinned.values)
})
