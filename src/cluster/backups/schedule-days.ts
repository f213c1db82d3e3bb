/**
 * Computes the longest gap between the runs of a set of backup schedules. The health check uses it to decide how old a
 * guest's newest backup may be.
 *
 * Proxmox's schedules are calendar events: `[WEEKDAYS] [[YEARS-]MONTHS-DAYS] [TIME] [UTC]`, or a keyword such as
 * `weekly`. For example, `mon..fri 02:30` has a gap of 3 days over the weekend. We ignore the time, since it doesn't
 * affect which days have a run. Schedules can interleave, so we find the gap by walking the calendar day by day.
 */

/** The days on which a schedule runs. An empty list matches every value. */
interface RunDays {
  /** 0 is Sunday. */
  weekdays: number[]
  years: Range[]
  months: Range[]
  days: Range[]
}

interface Range {
  first: number
  last: number
  step: number
}

const eventByKeyword = new Map([
  ['minutely', '*-*'],
  ['hourly', '*-*'],
  ['daily', '*-*'],
  ['weekly', 'mon'],
  ['monthly', '*-1'],
  ['quarterly', '1,4,7,10-1'],
  ['semiannually', '1,7-1'],
  ['semi-annually', '1,7-1'],
  ['yearly', '1-1'],
  ['annually', '1-1'],
])
const weekdayNames = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat']
const dayMs = 86_400_000
/** Weekdays and leap years repeat every 28 years. The extra year covers a gap that spans the end of the cycle. */
const examinedYearCount = 29

/** Caches results, because thousands of guests share a few schedules and each result means checking 10,000 days. */
const pauseCache = new Map<string, number | undefined>()
const maxCachedPauses = 1000

/**
 * Returns the largest number of days between consecutive runs of the combined schedules, starting in `firstYear`: 1 for
 * `02:30`, 3 for `mon..fri`. Returns `undefined` if they run on fewer than two days. Ignores invalid schedules.
 */
export function maxPauseDays(schedules: readonly string[], firstYear: number): number | undefined {
  const key = JSON.stringify([schedules, firstYear])
  if (!pauseCache.has(key)) {
    if (pauseCache.size >= maxCachedPauses) pauseCache.clear()
    const parsed = schedules.flatMap((schedule) => parseRunDays(schedule) ?? [])
    pauseCache.set(key, measureLongestPause(parsed, firstYear))
  }
  return pauseCache.get(key)
}

function measureLongestPause(schedules: readonly RunDays[], firstYear: number): number | undefined {
  const endMs = Date.UTC(firstYear + examinedYearCount, 0, 1)
  let lastRunMs: number | undefined
  let longestDays: number | undefined

  for (let atMs = Date.UTC(firstYear, 0, 1); atMs < endMs; atMs += dayMs) {
    const date = new Date(atMs)
    if (!schedules.some((schedule) => runsOn(schedule, date))) continue
    if (lastRunMs !== undefined) longestDays = Math.max(longestDays ?? 0, (atMs - lastRunMs) / dayMs)
    lastRunMs = atMs
  }
  return longestDays
}

/** Returns whether the schedule runs on `date`. Unlike in cron, both the weekday and the date must match. */
function runsOn({ weekdays, years, months, days }: RunDays, date: Date): boolean {
  return (
    (weekdays.length === 0 || weekdays.includes(date.getUTCDay())) &&
    isInRanges(years, date.getUTCFullYear()) &&
    isInRanges(months, date.getUTCMonth() + 1) &&
    isInRanges(days, date.getUTCDate())
  )
}

function isInRanges(ranges: readonly Range[], value: number): boolean {
  if (ranges.length === 0) return true
  return ranges.some(({ first, last, step }) => first <= value && value <= last && (value - first) % step === 0)
}

/** Parses a schedule such as `sat *-1..7 02:30`. Returns `undefined` if it isn't a calendar event. */
function parseRunDays(schedule: string): RunDays | undefined {
  const text = schedule
    .toLowerCase()
    .replace(/utc\s*$/, '')
    .trim()
  const event = eventByKeyword.get(text) ?? text
  const weekdayList = /^[a-z][a-z.,]*/.exec(event)?.[0]
  const dateAndTime = event.slice(weekdayList?.length ?? 0)
  if (event === '' || /[^\d\s*:,./-]/.test(dateAndTime)) return undefined

  const date = dateAndTime.split(/\s/).find((part) => part.includes('-')) ?? '*-*'
  const weekdays = weekdayList?.split(',').flatMap(parseWeekdayRange) ?? []
  if (weekdayList !== undefined && weekdays.length === 0) return undefined

  // The date is `[YEARS-]MONTHS-DAYS`, so read it from the right.
  const [days = '*', months = '*', years = '*'] = date.split('-').reverse()
  return { weekdays, years: parseRanges(years, 0), months: parseRanges(months, 1), days: parseRanges(days, 1) }
}

/** Parses `mon`, `monday` or a range, which may wrap around (`fri..mon`). Returns an empty list if it is invalid. */
function parseWeekdayRange(text: string): number[] {
  const [first = -1, last = first] = text.split('..').map((name) => weekdayNames.indexOf(name.slice(0, 3)))
  if (first < 0 || last < 0) return []

  const count = ((last - first + 7) % 7) + 1
  return Array.from({ length: count }, (_, offset) => (first + offset) % 7)
}

/**
 * Parses a comma-separated list of items like `5`, `1..7`, `1/10` and `1..15/2`. A `*` with a step starts at `lowest`.
 */
function parseRanges(list: string, lowest: number): Range[] {
  if (list === '*') return []
  return list.split(',').map((item) => {
    const [bounds = '', repetition = '0'] = item.split('/')
    const [first = lowest, last] = bounds === '*' ? [] : bounds.split('..').map(Number)
    const step = Number(repetition)
    if (step === 0) return { first, last: last ?? first, step: 1 }
    return { first, last: last ?? Number.POSITIVE_INFINITY, step }
  })
}
