/**
 * Parses the output of `journalctl -o short` into timestamped lines that are safe to store and display.
 *
 * A row looks like `Dec 27 18:58:47 pve3 systemd-logind[111]: …`. It has no year or time zone, so we derive both from
 * the node's clock and the requested time range. Any program on the node can write to the log, and the lines end up in
 * a chat, so we remove control characters and recognizable secrets, and truncate long lines.
 */
import { stripVTControlCharacters } from 'node:util'
import { redactedPlaceholder, redactLogLine } from '../../../core/redact.ts'
import type { NodeClock } from '../../../proxmox/port.ts'
import { LocalTime } from './local-time.ts'

export interface LogLine {
  /** Unix time, according to the node's clock. */
  atSeconds: number
  /** The program that logged the line, such as `kernel`, `systemd` or `pve-ha-lrm`. */
  program: string
  /** Omitted for the kernel. Any process can call itself `kernel` or `systemd`, but the journal adds its real PID. */
  pid?: number
  /** The message as a single line, with secrets and control characters removed. */
  text: string
  /** Set if the node booted between the previous line and this one. */
  startsBoot?: true
}

/** A journal message before sanitizing, with its continuation lines appended. */
interface Entry {
  month: number
  day: number
  secondOfDay: number
  program: string
  pid: string | undefined
  message: string
  startsBoot: boolean
}

const maxTextCharacters = 400
/** How much of a message we scan for secrets. It's more than we keep, to catch a secret that spans the cutoff. */
const maxSearchedCharacters = 1_000
const maxProgramCharacters = 40
/** How far out of order lines may be. Programs timestamp their own messages, so the journal isn't strictly sorted. */
const disorderSeconds = 60
const daySeconds = 86_400

/** Month names are always English, because Proxmox runs `journalctl` without a locale. */
const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']
const entryPattern = new RegExp(
  String.raw`^(${months.join('|')}) ([ \d]\d) (\d\d):(\d\d):(\d\d) \S+ (.*?)(?:\[(\d+)\])?:(?: (.*))?$`,
  's',
)
/** Matches the marker between two boots. Older systemd versions print `-- Reboot --` instead of a boot ID. */
const bootPattern = /^-- (?:Boot [\da-f]+|Reboot) --$/

/**
 * Parses journal output, skipping notes such as `-- No entries --`.
 * @param rows The raw rows, oldest first.
 * @param untilSeconds The end of the requested time range, which determines the year of each line.
 */
export function parseLog(rows: readonly string[], clock: NodeClock, untilSeconds: number): LogLine[] {
  const entries = splitEntries(rows)
  hideKeyBlocks(entries)

  const localTime = new LocalTime(clock)
  const localUntil = localTime.toLocal(untilSeconds)
  const lines: LogLine[] = []

  // Go backwards, because in the hour that repeats when DST ends, only the next line shows which time is meant.
  let nextSeconds = clock.nowSeconds
  for (const entry of entries.toReversed()) {
    const moments = localTime.listMoments(addYear(entry, localUntil))
    nextSeconds = moments.findLast((atSeconds) => atSeconds <= nextSeconds + disorderSeconds) ?? moments[0]!
    lines.push(toLine(entry, nextSeconds))
  }

  return lines.reverse()
}

function splitEntries(rows: readonly string[]): Entry[] {
  const entries: Entry[] = []
  let startsBoot = false

  for (const fullRow of rows) {
    const row = fullRow.slice(0, maxSearchedCharacters)
    const match = entryPattern.exec(row)
    const previous = entries.at(-1)

    if (match) {
      const [, month = '', day, hours, minutes, seconds, program = '', pid, message = ''] = match
      const secondOfDay = Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds)
      entries.push({ month: months.indexOf(month), day: Number(day), secondOfDay, program, pid, message, startsBoot })
      startsBoot = false
    } else if (bootPattern.test(row)) {
      startsBoot = true
    } else if (previous && row.startsWith(' ')) {
      // Append a continuation line. The journal indents these, so they can't be mistaken for separate messages.
      previous.message = `${previous.message} ${row.trim().replace(/ +/g, ' ')}`.slice(0, maxSearchedCharacters)
    }
  }

  return entries
}

/**
 * Redacts PEM blocks in place. When a service prints a private key, each line becomes a separate message, and the last
 * one is too short to be recognized as a secret by itself.
 */
function hideKeyBlocks(entries: readonly Entry[]): void {
  const programsInBlock = new Set<string>()

  for (const entry of entries) {
    const isKeyData = programsInBlock.has(entry.program) && /^[A-Za-z0-9+/=]+$/.test(entry.message)
    if (isKeyData) entry.message = redactedPlaceholder
    else if (entry.message.includes('-----BEGIN ')) programsInBlock.add(entry.program)
    else programsInBlock.delete(entry.program)
  }
}

/** Returns the entry's local time, using the latest year that doesn't put it more than a day after `localUntil`. */
function addYear({ month, day, secondOfDay }: Entry, localUntil: number): number {
  const latestSeconds = localUntil + daySeconds
  const year = new Date(latestSeconds * 1000).getUTCFullYear()

  const inThatYear = Date.UTC(year, month, day) / 1000 + secondOfDay
  return inThatYear <= latestSeconds ? inThatYear : Date.UTC(year - 1, month, day) / 1000 + secondOfDay
}

function toLine(entry: Entry, atSeconds: number): LogLine {
  const line: LogLine = {
    atSeconds,
    program: sanitize(entry.program, maxProgramCharacters),
    text: sanitize(entry.message, maxTextCharacters),
  }
  if (entry.pid !== undefined) line.pid = Number(entry.pid)
  if (entry.startsBoot) line.startsBoot = true
  return line
}

/**
 * Cleans up, redacts and truncates a text. Invisible characters are removed first, because one inside the word
 * `password` would prevent its value from being redacted.
 */
function sanitize(text: string, maxCharacters: number): string {
  const visible = stripVTControlCharacters(text)
    .replace(/[\t\n\r\p{Zl}\p{Zp}]/gu, ' ')
    .replace(/[\p{Cc}\p{Cf}\p{Cs}\p{Noncharacter_Code_Point}]/gu, '')
  return cutText(redactLogLine(visible).trim(), maxCharacters)
}

/** Shortens a text with an ellipsis, without splitting a surrogate pair. */
export function cutText(text: string, maxCharacters: number): string {
  if (text.length <= maxCharacters) return text

  return `${text.slice(0, maxCharacters - 1).replace(/\p{Cs}$/u, '')}…`
}
