/**
 * Computes when a job runs next. Its schedule is a calendar event in the node's time zone:
 * `[WEEKDAYS] [[YEARS-]MONTHS-DAYS] [[HOURS:]MINUTES]`, or a keyword such as `daily`. Seconds are ignored.
 */
import { parseLocalTime, utcOffset } from '../../logs/local-time.ts'

const eventsByKeyword = new Map([
  ['minutely', '*:*'],
  ['hourly', '*:0'],
  ['daily', '0:0'],
  ['weekly', 'mon'],
  ['monthly', '*-1'],
  ['quarterly', '1/3-1'],
  ['semiannually', '1/6-1'],
  ['semi-annually', '1/6-1'],
  ['yearly', '1-1'],
  ['annually', '1-1'],
])
const weekdayNames = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat']
const daySeconds = 86_400
/** This reaches the next 29 February. */
const searchedDayCount = 4 * 366

/** Times are in seconds. A schedule whose days are over has no next run. */
export function findNextRun(schedule: string, timezone: string, now: number): number | undefined {
  const parts = (eventsByKeyword.get(schedule) ?? schedule).toLowerCase().trim().split(/\s+/)
  const weekdays = parts.find((part) => /^[a-z]/.test(part)) ?? 'sun..sat'
  const numbers = parts.filter((part) => /^[\d*]/.test(part))
  const dates = numbers.find((part) => part.includes('-')) ?? '*-*'
  const times = listTimes(numbers.find((part) => !part.includes('-')) ?? '0:0')

  const localNow = now + utcOffset(timezone, now)
  for (let offset = 0; offset < searchedDayCount; offset++) {
    const midnight = (Math.floor(localNow / daySeconds) + offset) * daySeconds
    const time = times.find((seconds) => midnight + seconds > localNow)
    if (time === undefined) continue

    const run = new Date((midnight + time) * 1000)
    if (hasWeekday(weekdays, run) && hasDate(dates, run))
      return parseLocalTime(timezone, run.toISOString().slice(0, 16).replace('T', ' '))
  }
  return undefined
}

/** Lists the seconds after midnight. A number without a colon is a minute of every hour. */
function listTimes(time: string): number[] {
  const [hours = '', minutes = ''] = time.includes(':') ? time.split(':') : ['*', time]
  const listValues = (list: string, count: number): number[] =>
    [...Array(count).keys()].filter((value) => hasValue(list, value, 0))
  return listValues(hours, 24).flatMap((hour) => listValues(minutes, 60).map((minute) => hour * 3600 + minute * 60))
}

/** A range may pass the end of the week: `fri..mon`. */
function hasWeekday(list: string, date: Date): boolean {
  return list.split(',').some((range) => {
    const [first = 0, last = first] = range.split(/\.\.|-/).map((name) => weekdayNames.indexOf(name.slice(0, 3)))
    return (date.getUTCDay() - first + 7) % 7 <= (last - first + 7) % 7
  })
}

function hasDate(dates: string, date: Date): boolean {
  const [days = '*', months = '*', years = '*'] = dates.split('-').reverse()
  return (
    hasValue(days, date.getUTCDate(), 1) &&
    hasValue(months, date.getUTCMonth() + 1, 1) &&
    hasValue(years, date.getUTCFullYear(), 0)
  )
}

/** Reads a list of `5`, `1..7`, `1/10` and `1..15/2`. A star begins at `lowest`. */
function hasValue(list: string, value: number, lowest: number): boolean {
  return list.split(',').some((item) => {
    const [range = '', step] = item.split('/')
    const [first = lowest, last] = range === '*' ? [] : range.split('..').map(Number)
    const isOpenEnded = range === '*' || step !== undefined
    const end = last ?? (isOpenEnded ? Number.POSITIVE_INFINITY : first)
    return first <= value && value <= end && (value - first) % Number(step ?? 1) === 0
  })
}
