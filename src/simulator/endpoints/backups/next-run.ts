/**
 * Computes when a simulated backup job runs next.
 *
 * A schedule is a Proxmox calendar event in the node's time zone. It is either a keyword such as `daily`, or has the
 * form `[WEEKDAYS] [[YEARS-]MONTHS-DAYS] [[HOURS:]MINUTES]`. For example, `mon..fri 21:00` means every weekday at
 * 21:00, and `1/3-1` means midnight on the first day of every third month. Seconds are ignored.
 *
 * We find the next run by trying one day after another, starting with today.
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
/** How many days to look ahead. Four years is enough to reach the next 29 February. */
const searchedDayCount = 4 * 366

/**
 * Returns the first time after `now` that matches the schedule, or `undefined` if there is none within four years (for
 * example, because its date is in the past). Both times are Unix timestamps in seconds.
 */
export function findNextRun(schedule: string, timezone: string, now: number): number | undefined {
  const parts = (eventsByKeyword.get(schedule) ?? schedule).toLowerCase().trim().split(/\s+/)
  // Tell the parts apart by their form: weekdays start with a letter, and of the others only the date has a dash.
  const weekdays = parts.find((part) => /^[a-z]/.test(part)) ?? 'sun..sat'
  const numbers = parts.filter((part) => /^[\d*]/.test(part))
  const dates = numbers.find((part) => part.includes('-')) ?? '*-*'
  const times = listTimes(numbers.find((part) => !part.includes('-')) ?? '0:0')

  // Shift the timestamps by the UTC offset, so that the UTC fields of a `Date` show the local time.
  const localNow = now + utcOffset(timezone, now)
  for (let offset = 0; offset < searchedDayCount; offset++) {
    const midnight = (Math.floor(localNow / daySeconds) + offset) * daySeconds
    const time = times.find((seconds) => midnight + seconds > localNow)
    if (time === undefined) continue

    const run = new Date((midnight + time) * 1000)
    if (matchesWeekday(weekdays, run) && matchesDate(dates, run))
      return parseLocalTime(timezone, run.toISOString().slice(0, 16).replace('T', ' '))
  }
  return undefined
}

/**
 * Expands the time part of a schedule into seconds after midnight, in ascending order. A value without a colon is a
 * minute of every hour, so `15` means 00:15, 01:15 and so on.
 */
function listTimes(time: string): number[] {
  const [hours = '', minutes = ''] = time.includes(':') ? time.split(':') : ['*', time]
  const listValues = (list: string, count: number): number[] =>
    [...Array(count).keys()].filter((value) => matchesValue(list, value, 0))
  return listValues(hours, 24).flatMap((hour) => listValues(minutes, 60).map((minute) => hour * 3600 + minute * 60))
}

/** Returns whether the date falls on one of the weekdays, such as `mon,wed`. A range may wrap around: `fri..mon`. */
function matchesWeekday(list: string, date: Date): boolean {
  return list.split(',').some((range) => {
    const [first = 0, last = first] = range.split(/\.\.|-/).map((name) => weekdayNames.indexOf(name.slice(0, 3)))
    // Count the days from `first`, modulo 7, so that ranges that wrap around need no special case.
    return (date.getUTCDay() - first + 7) % 7 <= (last - first + 7) % 7
  })
}

function matchesDate(dates: string, date: Date): boolean {
  const [days = '*', months = '*', years = '*'] = dates.split('-').reverse()
  return (
    matchesValue(days, date.getUTCDate(), 1) &&
    matchesValue(months, date.getUTCMonth() + 1, 1) &&
    matchesValue(years, date.getUTCFullYear(), 0)
  )
}

/**
 * Returns whether `value` matches a comma-separated list. An item is a number (`5`), a range (`1..7`), a start with a
 * step (`1/10` for 1, 11, 21…) or a range with a step (`1..15/2`). `*` is an open range that starts at `lowest`.
 */
function matchesValue(list: string, value: number, lowest: number): boolean {
  return list.split(',').some((item) => {
    const [range = '', step] = item.split('/')
    const [first = lowest, last] = range === '*' ? [] : range.split('..').map(Number)
    const isOpenEnded = range === '*' || step !== undefined
    const end = last ?? (isOpenEnded ? Number.POSITIVE_INFINITY : first)
    return first <= value && value <= end && (value - first) % Number(step ?? 1) === 0
  })
}
