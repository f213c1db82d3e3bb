import { expect, test } from 'vitest'
import type { Language } from '../../../src/core/language.ts'
import { findDueMoment, writeDueMoment } from '../../../src/core/values/due-moment.ts'

/** Saturday, 26 December 2026, 15:00 in Guayaquil. */
const saturdayAfternoon = '2026-12-26T20:00:00Z'

function read(text: string, now = saturdayAfternoon, tz = 'America/Guayaquil', language: Language = 'en'): string {
  const due = findDueMoment(text, Date.parse(now), { language, tz })
  if (due.kind === 'skipped') return `skipped until ${writeDueMoment(due.nextMs, tz)}`
  return due.kind === 'due' ? writeDueMoment(due.atMs, tz) : due.kind
}

const spellings = {
  '2026-12-26 15:30': ['in 30min', 'in half an hour', 'en media hora', '15:30', '3:30 pm', '3 y media de la tarde'],
  '2026-12-26 16:30': ['en 90 minutos', 'in 1h30', 'in 1 hour and 30 minutes', 'en una hora y media', 'in 1,5h'],
  '2026-12-26 17:00': ['in 2h', 'en 2h', '+2h', 'dentro de dos horas', 'today 5pm', 'esta tarde a las 5', '22:00 UTC'],
  '2026-12-26 22:00': [
    'sat 22:00',
    'sáb 22:00',
    'Saturday 10 p. m.',
    '22h',
    'tonight at 10',
    'hoy a las 10 de la noche',
  ],
  '2026-12-27 00:00': ['midnight', 'a medianoche', 'tonight at midnight', 'sat midnight', '12 de la noche', '12am'],
  '2026-12-27 02:00': ['02:00', '2am', '2', '2.00', 'tonight', 'esta noche', 'tonight at 2', 'saturday night at 2'],
  '2026-12-27 06:00': [
    'mañana 6am',
    'tomorrow 06:00',
    '6am tomorrow',
    'mañana a las 6',
    'mañana a las 6 de la mañana',
    '6 de la mañana',
    'tomorrow morning at 6',
    'tonight 6am',
    'el domingo a las 6',
  ],
  '2026-12-27 12:00': ['noon', 'mañana al mediodía', 'sun 12pm'],
  '2026-12-28 18:00': ['pasado mañana a las 6 de la tarde', 'on monday at 6pm', '28 dec 18:00', '28/12 18:00'],
  '2026-12-29 09:00': ['mar 9:00', 'martes 9', "tuesday at 9 o'clock"],
  '2027-01-02 09:00': ['sat 09:00'],
  '2027-01-02 22:00': ['next sat 22:00', 'el próximo sábado 22:00'],
  '2027-01-03 02:00': [
    '2027-01-03 02:00',
    '2027-01-03T02:00',
    '2027-01-03T07:00:00Z',
    'Jan 3rd, 2am',
    '3 de enero a las 2',
  ],
  past: ['today 14:00', 'today 15:00', '2026-12-01 02:00', 'ayer 22:00', 'in 0min', '24 dec 02:00'],
  'too-far': [
    '2028-01-01 02:00',
    'in 400 days',
    '9999-12-31 23:59',
    'in 999999999 weeks',
    'in 2 years',
    'en dos años',
    'in 13 months',
  ],
  'day-alone': ['tomorrow', 'sat', '2027-01-03', 'mañana por la tarde'],
  unreadable: [
    '',
    'now',
    'soon',
    '2h',
    '25:00',
    '02:60',
    '31 feb 02:00',
    '3/4 02:00',
    'in 3M',
    'in -2h',
    '2am 3am',
    '100',
  ],
}

test.each(Object.entries(spellings))('on a Saturday afternoon, these mean %s', (meaning, texts) => {
  expect(texts.filter((text) => read(text) !== meaning).map((text) => `${text}: ${read(text)}`)).toEqual([])
})

test('a Spanish date has its day first', () => {
  expect(read('3/4 02:00', saturdayAfternoon, 'America/Guayaquil', 'es')).toBe('2027-04-03 02:00')
})

test('after midnight, tonight is this night and tomorrow is the next day of the calendar', () => {
  const oneAtNight = '2026-12-27T06:00:00Z'
  expect(read('tonight', oneAtNight)).toBe('2026-12-27 02:00')
  expect(read('tonight at 3', oneAtNight)).toBe('2026-12-27 03:00')
  expect(read('mañana 6am', oneAtNight)).toBe('2026-12-28 06:00')
})

test('an hour of this evening that has passed does not become one of the next', () => {
  expect(read('tonight at 9', '2026-12-27T03:00:00Z')).toBe('past')
})

test('a time that daylight saving time skips names the first one after the gap', () => {
  expect(read('02:30', '2027-03-27T20:00:00Z', 'Europe/Madrid')).toBe('skipped until 2027-03-28 03:00')
  expect(read('midnight', '2027-09-04T20:00:00Z', 'America/Santiago')).toBe('skipped until 2027-09-05 01:00')
  expect(read('tonight', '2027-03-27T20:00:00Z', 'Europe/Madrid')).toBe('2027-03-28 03:00')
})

test('a time that occurs twice is the first one that is still to come', () => {
  const findAt = (now: string) => findDueMoment('02:30', Date.parse(now), { language: 'en', tz: 'Europe/Madrid' })
  expect(findAt('2027-10-30T20:00:00Z')).toEqual({ kind: 'due', atMs: Date.parse('2027-10-31T00:30:00Z') })
  expect(findAt('2027-10-31T01:10:00Z')).toEqual({ kind: 'due', atMs: Date.parse('2027-10-31T01:30:00Z') })
})

test('a delay counts real hours when the clocks change', () => {
  expect(read('in 8h', '2027-03-27T21:00:00Z', 'Europe/Madrid')).toBe('2027-03-28 07:00')
})
