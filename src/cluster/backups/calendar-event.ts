/** Sanity checks for the schedule of a backup job, which is a Proxmox calendar event such as `mon..fri 21:00`. */

const calendarWords = /\b(?:mon|tue|wed|thu|fri|sat|sun|hourly|daily|weekly|monthly|quarterly|yearly|utc)\b/gi

/** Catches common mistakes before users approve a schedule. Proxmox validates the full syntax later. */
export function looksLikeCalendarEvent(text: string): boolean {
  const [, hour = '0', minute = '0'] = /(?:^| )(\d+):(\d+)(?: |$)/.exec(text) ?? []
  return /^[\d\s*:,./-]*$/.test(text.replace(calendarWords, '')) && Number(hour) <= 23 && Number(minute) <= 59
}

/**
 * Finds a number that the user may mean as an hour but Proxmox reads as a minute. `sat 22` runs 24 times each Saturday.
 */
export const findLoneMinute = (event: string): string | undefined => /(?:^| )([01]?\d|2[0-3])(?: |$)/.exec(event)?.[1]
