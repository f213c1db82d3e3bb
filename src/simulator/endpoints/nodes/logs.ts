/**
 * Simulates the two endpoints that read a node's system journal. Both use the entries kept by `logs/journal.ts`, and
 * insert a marker where the node rebooted.
 *
 * - `syslog` imitates `journalctl -o short`. It filters by local time and systemd unit, and returns pages of numbered
 *   lines. Unlike `journalctl`, it passes control characters through, so that clients have to handle the worst case.
 * - `journal` imitates Proxmox's `mini-journalreader`. It filters by Unix time or by cursors, and its response is
 *   always compressed.
 */
import { fail, type PveFault } from '../../base/fault.ts'
import { Reply } from '../../base/reply.ts'
import { updateJournal } from '../../logs/journal.ts'
import { createStamper, logTime, parseLocalTime } from '../../logs/local-time.ts'
import type { JournalEntry } from '../../model/journal.ts'
import { type Context, GzipReply, type Routes } from '../../requests/router.ts'

export const routes: Routes = {
  'GET /nodes/{node}/syslog': readSyslog,
  'GET /nodes/{node}/journal': readJournal,
}

/** The number of lines per page if `limit` is omitted or 0. This differs from task logs, where 0 means no limit. */
const DEFAULT_LIMIT = 50

const UNIT_ALIASES: Record<string, string> = { postfix: 'postfix@-', sshd: 'ssh' }

/** Returns one page of lines. `start` counts from the oldest line, so a client needs `total` to fetch the newest. */
function readSyslog(ctx: Context): Reply {
  const { entries } = updateJournal(ctx)
  const since = readTime(ctx, 'since') ?? 0
  const until = readTime(ctx, 'until') ?? Number.POSITIVE_INFINITY
  if (since > until) throw journalctlFailure(ctx)

  const selected = selectUnit(ctx, entries).filter(({ time }) => time >= since && time <= until)
  const lines = selected.length === 0 ? ['-- No entries --'] : formatShort(ctx, selected)
  if (ctx.sim.pve.version === '7.2' && entries.length > 0) lines.unshift(formatHeader(ctx, entries))

  const start = ctx.optNum('start') ?? 0
  const page = lines.slice(start, start + (ctx.optNum('limit') || DEFAULT_LIMIT))
  return new Reply(
    // Proxmox returns each line as `{ n, t }`: its number and its text.
    page.map((t, index) => ({ n: start + index + 1, t })),
    { total: lines.length },
  )
}

function readTime(ctx: Context, name: 'since' | 'until'): number | undefined {
  const text = ctx.optStr(name)
  if (text === undefined) return undefined

  const seconds = parseLocalTime(ctx.node.timezone, text)
  if (Number.isNaN(seconds)) throw journalctlFailure(ctx)
  return seconds
}

/**
 * Filters the entries by the `service` parameter, a unit name or a pattern with `*`. Kernel messages belong to no unit.
 * A pattern without any match is an error, but a plain name without any match isn't.
 */
function selectUnit(ctx: Context, entries: JournalEntry[]): JournalEntry[] {
  const service = ctx.optStr('service')
  if (!service) return entries

  const name = UNIT_ALIASES[service] ?? service
  if (!name.includes('*')) {
    const unit = /\.(service|scope|target|slice)$/.test(name) ? name : `${name}.service`
    return entries.filter((entry) => entry.unit === unit)
  }

  // Escape all special characters except `*`, which matches any text.
  const pattern = new RegExp(`^${name.replace(/[^\w*]/g, '\\$&').replace(/\*+/g, '.*')}$`)
  const matching = entries.filter(({ unit }) => unit !== undefined && pattern.test(unit))
  if (matching.length === 0) throw journalctlFailure(ctx)
  return matching
}

function journalctlFailure({ params }: Context): PveFault {
  let command = 'journalctl -o short --no-pager'
  if (params.service) command += ` --unit ${params.service}`
  if (params.since) command += ` --since '${params.since}'`
  if (params.until) command += ` --until '${params.until}'`
  return fail(`command '${command}' failed: exit code 1`)
}

/**
 * Formats entries like `journalctl -o short`. Continuation lines have no prefix and are aligned with the first line.
 */
function formatShort(ctx: Context, entries: JournalEntry[]): string[] {
  const formatPrefix = createPrefixer(ctx)
  const lines: string[] = []
  for (const [index, entry] of entries.entries()) {
    if (isOfAnotherBoot(entry, entries[index - 1])) lines.push(`-- Boot ${entry.bootId} --`)

    const prefix = formatPrefix(entry)
    const [first, ...continuationLines] = entry.text.split('\n')
    lines.push(prefix + first)
    for (const line of continuationLines) lines.push(' '.repeat(prefix.length) + line)
  }
  return lines
}

const isOfAnotherBoot = (entry: JournalEntry, previous: JournalEntry | undefined): boolean =>
  previous !== undefined && previous.bootId !== entry.bootId

/** Returns a function that formats the start of a log line: the time, then for example `pve1 sshd[812]: `. */
function createPrefixer({ node }: Context): (entry: JournalEntry) => string {
  const stamp = createStamper(node.timezone)
  return ({ time, program, pid }) => `${stamp(time)} ${node.name} ${program}${pid === undefined ? '' : `[${pid}]`}: `
}

/** Formats the "Journal begins at" line, which only older versions of `journalctl` print. */
function formatHeader({ node }: Context, entries: JournalEntry[]): string {
  const zoneFormat = new Intl.DateTimeFormat('en', { timeZone: node.timezone, weekday: 'short', timeZoneName: 'short' })
  const formatTime = ({ time }: JournalEntry): string => {
    const parts = zoneFormat.formatToParts(time * 1000)
    return `${parts[0]?.value} ${logTime(node, time)} ${parts.at(-1)?.value}`
  }
  return `-- Journal begins at ${formatTime(entries[0]!)}, ends at ${formatTime(entries.at(-1)!)}. --`
}

/** Returns the selected entries, with a cursor before and after them. A multi-line message stays a single string. */
function readJournal(ctx: Context): Reply {
  // `mini-journalreader` exits with a usage error, but a shell pipe hides it, so the API sends an empty response.
  if (hasConflictingRange(ctx)) return new GzipReply('')

  const { entries } = updateJournal(ctx)
  const { start, end } = findRange(ctx, entries)
  const selected = entries.slice(start, end)
  const formatPrefix = createPrefixer(ctx)

  const data = selected.slice(0, 1).map(formatCursor)
  for (const [index, entry] of selected.entries()) {
    if (isOfAnotherBoot(entry, selected[index - 1])) data.push('-- Reboot --')
    data.push(formatPrefix(entry) + entry.text)
  }

  // The reader stops at the first entry after the range, and also marks a reboot just before that entry.
  const stoppedOn = entries[end] ?? entries.at(-1)
  if (stoppedOn && isOfAnotherBoot(stoppedOn, selected.at(-1))) data.push('-- Reboot --')
  if (stoppedOn) data.push(formatCursor(stoppedOn))
  return new GzipReply(JSON.stringify({ data, success: 1 }))
}

function hasConflictingRange({ params }: Context): boolean {
  const starts = [params.lastentries, params.since, params.startcursor].filter(Boolean)
  const ends = [params.until, params.endcursor].filter(Boolean)
  return starts.length > 1 || ends.length > 1
}

/** Returns the requested range as indexes for `slice`. Entries at `until` and at either cursor are excluded. */
function findRange(ctx: Context, entries: JournalEntry[]): { start: number; end: number } {
  const firstIndexFrom = (seconds: number): number => entries.findLastIndex(({ time }) => time < seconds) + 1
  const indexOfCursor = (cursor: string): number => entries.findIndex((entry) => formatCursor(entry) === cursor)
  const { since, until, lastentries, startcursor, endcursor } = ctx.params

  let end = entries.length
  if (until) end = firstIndexFrom(Number(until))
  if (endcursor) end = Math.max(0, indexOfCursor(String(endcursor)))

  let start = 0
  if (since) start = firstIndexFrom(Number(since))
  if (startcursor) start = indexOfCursor(String(startcursor)) + 1
  if (lastentries) start = Math.max(0, end - Number(lastentries))
  return { start, end }
}

function formatCursor({ serial, bootId, time }: JournalEntry): string {
  const microseconds = Math.floor(time * 1e6).toString(16)
  return `s=${bootId};i=${serial.toString(16)};b=${bootId};m=0;t=${microseconds};x=0`
}
