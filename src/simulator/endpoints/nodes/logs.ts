/**
 * A node's journal: `syslog` is the output of `journalctl -o short`, `journal` that of mini-journalreader. Unlike
 * journalctl, `syslog` passes control characters on, so that clients meet the worst case.
 *
 * `syslog` selects by local time and systemd unit, and returns numbered pages. `journal` selects by epoch seconds or by
 * cursors, and its answer is always compressed. Both read the entries that logs/journal.ts keeps, and mark where the
 * node has booted.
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

/** A limit of 0 also selects this default. In the log of a task, 0 means no limit. */
const DEFAULT_LIMIT = 50

const UNIT_ALIASES: Record<string, string> = { postfix: 'postfix@-', sshd: 'ssh' }

/** A page counts from the oldest line, so the newest ones need `total` first. */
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

/** Lines of the kernel belong to no unit. A pattern that matches no unit is an error, a plain name is not. */
function selectUnit(ctx: Context, entries: JournalEntry[]): JournalEntry[] {
  const service = ctx.optStr('service')
  if (!service) return entries

  const name = UNIT_ALIASES[service] ?? service
  if (!name.includes('*')) {
    const unit = /\.(service|scope|target|slice)$/.test(name) ? name : `${name}.service`
    return entries.filter((entry) => entry.unit === unit)
  }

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

/** Further lines of a message have no time, and are indented as far as its first one. */
function formatShort(ctx: Context, entries: JournalEntry[]): string[] {
  const formatPrefix = createPrefixer(ctx)
  const lines: string[] = []
  for (const [index, entry] of entries.entries()) {
    if (isOfAnotherBoot(entry, entries[index - 1])) lines.push(`-- Boot ${entry.bootId} --`)

    const prefix = formatPrefix(entry)
    const [first, ...further] = entry.text.split('\n')
    lines.push(prefix + first)
    for (const line of further) lines.push(' '.repeat(prefix.length) + line)
  }
  return lines
}

const isOfAnotherBoot = (entry: JournalEntry, previous: JournalEntry | undefined): boolean =>
  previous !== undefined && previous.bootId !== entry.bootId

function createPrefixer({ node }: Context): (entry: JournalEntry) => string {
  const stamp = createStamper(node.timezone)
  return ({ time, program, pid }) => `${stamp(time)} ${node.name} ${program}${pid === undefined ? '' : `[${pid}]`}: `
}

/** Later versions of journalctl no longer begin with this line. */
function formatHeader({ node }: Context, entries: JournalEntry[]): string {
  const zoneFormat = new Intl.DateTimeFormat('en', { timeZone: node.timezone, weekday: 'short', timeZoneName: 'short' })
  const formatTime = ({ time }: JournalEntry): string => {
    const parts = zoneFormat.formatToParts(time * 1000)
    return `${parts[0]?.value} ${logTime(node, time)} ${parts.at(-1)?.value}`
  }
  return `-- Journal begins at ${formatTime(entries[0]!)}, ends at ${formatTime(entries.at(-1)!)}. --`
}

/** The lines stand between two cursors. A message of several lines is one text. */
function readJournal(ctx: Context): Reply {
  // mini-journalreader exits with a usage error, which the shell's pipe hides, so the API sends an empty answer.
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

  // The reader stops on the first entry after the range, and also marks a reboot before that entry.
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

/** Indexes, as `slice` takes them. `until` and both cursors are not part of the range. */
function findRange(ctx: Context, entries: JournalEntry[]): { start: number; end: number } {
  const firstFrom = (seconds: number): number => entries.findLastIndex(({ time }) => time < seconds) + 1
  const indexOfCursor = (cursor: string): number => entries.findIndex((entry) => formatCursor(entry) === cursor)
  const { since, until, lastentries, startcursor, endcursor } = ctx.params

  let end = entries.length
  if (until) end = firstFrom(Number(until))
  if (endcursor) end = Math.max(0, indexOfCursor(String(endcursor)))

  let start = 0
  if (since) start = firstFrom(Number(since))
  if (startcursor) start = indexOfCursor(String(startcursor)) + 1
  if (lastentries) start = Math.max(0, end - Number(lastentries))
  return { start, end }
}

function formatCursor({ serial, bootId, time }: JournalEntry): string {
  const microseconds = Math.floor(time * 1e6).toString(16)
  return `s=${bootId};i=${serial.toString(16)};b=${bootId};m=0;t=${microseconds};x=0`
}
