/**
 * Turns the output of `journalctl -o short` into lines that are dated, and safe to store and to show.
 *
 * A row looks like `Dec 27 18:58:47 pve3 systemd-logind[111]: …`. It has neither a year nor a time zone, so both are
 * worked out from the node's clock and the window that was read. Any program on the node can write to the log, and the
 * lines end up in a chat, so recognizable secrets and control characters are removed, and long lines are cut.
 */
import { stripVTControlCharacters } from 'node:util'
import { redactedPlaceholder, redactLogLine } from '../../../core/redact.ts'
import type { NodeClock } from '../../../proxmox/port.ts'
import { LocalTime } from './local-time.ts'

export interface LogLine {
  /** On the node's clock. */
  atSeconds: number
  /** `kernel`, `systemd`, `pve-ha-lrm`. */
  program: string
  /** The kernel has none. Any process can call itself `kernel` or `systemd`, but the journal adds its true id. */
  pid?: number
  /** One line without secrets and control characters. */
  text: string
  /** The node has booted between the line before and this one. */
  startsBoot?: true
}

/** A message as the journal prints it, with its further lines. */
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
/** More is searched than is kept, so that a secret which the cut would divide is still recognised. */
const maxSearchedCharacters = 1_000
const maxProgramCharacters = 40
/** Programs date their own messages, so the order of the journal is not exactly that of the times. */
const disorderSeconds = 60
const daySeconds = 86_400

/** Proxmox runs `journalctl` without a locale, so the months are English. */
const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']
const entryPattern = new RegExp(
  String.raw`^(${months.join('|')}) ([ \d]\d) (\d\d):(\d\d):(\d\d) \S+ (.*?)(?:\[(\d+)\])?:(?: (.*))?$`,
  's',
)
/** Older versions of systemd do not name the boot. */
const bootPattern = /^-- (?:Boot [\da-f]+|Reboot) --$/

/**
 * @param rows oldest first; notes such as `-- No entries --` are left out
 * @param untilSeconds the end of the window that was read, which gives the lines their year
 */
export function parseLog(rows: readonly string[], clock: NodeClock, untilSeconds: number): LogLine[] {
  const entries = splitEntries(rows)
  hideKeyBlocks(entries)

  const localTime = new LocalTime(clock)
  const localUntil = localTime.toLocal(untilSeconds)
  const lines: LogLine[] = []

  // In the hour that repeats, only the line that follows tells which of the two times is meant.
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
      // The journal indents the further lines of a message, so none of them can pass for a message of its own.
      previous.message = `${previous.message} ${row.trim().replace(/ +/g, ' ')}`.slice(0, maxSearchedCharacters)
    }
  }

  return entries
}

/** A service that prints a private key makes a message of each line, and the last one is too short to look like a secret. */
function hideKeyBlocks(entries: readonly Entry[]): void {
  const programsInBlock = new Set<string>()

  for (const entry of entries) {
    const isKeyData = programsInBlock.has(entry.program) && /^[A-Za-z0-9+/=]+$/.test(entry.message)
    if (isKeyData) entry.message = redactedPlaceholder
    else if (entry.message.includes('-----BEGIN ')) programsInBlock.add(entry.program)
    else programsInBlock.delete(entry.program)
  }
}

/** The local time of an entry, in the last year that does not put it after the end of the window. */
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

/** Invisible characters go first, since one inside the word `password` would keep its value from being found. */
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
