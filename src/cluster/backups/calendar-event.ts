const calendarWords = /\b(?:mon|tue|wed|thu|fri|sat|sun|hourly|daily|weekly|monthly|quarterly|yearly|utc)\b/gi

/** Finds the common mistakes before people approve a schedule. Proxmox checks the rest of its grammar. */
export function looksLikeCalendarEvent(text: string): boolean {
  const [, hour = '0', minute = '0'] = /(?:^| )(\d+):(\d+)(?: |$)/.exec(text) ?? []
  return /^[\d\s*:,./-]*$/.test(text.replace(calendarWords, '')) && Number(hour) <= 23 && Number(minute) <= 59
}

/** A number that people may mean as an hour, and that Proxmox reads as a minute: `sat 22` runs 24 times each Saturday. */
export const findLoneMinute = (event: string): string | undefined => /(?:^| )([01]?\d|2[0-3])(?: |$)/.exec(event)?.[1]
