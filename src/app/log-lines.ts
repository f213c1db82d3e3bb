/**
 * Formats pino's JSON log lines as readable text. log.ts uses this when the output is a terminal. We don't use
 * `pino-pretty`, because it passes on control characters in values, such as U+009B.
 */
import { pino } from 'pino'

interface LogEntry {
  time: number
  level: number
  name?: string
  msg?: string
  err?: { stack?: string; message?: string }
  [field: string]: unknown
}

/** Formats one JSON log line, for example as `03:12:45 warn  bot: Redis (error: connect ECONNREFUSED)`. */
export function readableLogLine(json: string): string {
  const { time, level, name, msg = '', err, pid: _pid, hostname: _hostname, ...fields } = JSON.parse(json) as LogEntry
  const clock = new Date(time).toTimeString().slice(0, 8)
  const label = (pino.levels.labels[level] ?? '').padEnd(5)

  const details = Object.entries(fields).map(([key, value]) => `${key}: ${describe(value)}`)
  const detailsSuffix = details.length === 0 ? '' : ` (${details.join(', ')})`
  const lines = [`${clock} ${label} ${name}: ${msg}${detailsSuffix}`]

  if (err) lines.push(...(err.stack || err.message || describe(err)).split('\n').map((line) => `    ${line}`))
  // Replace control characters, because values can come from the chat and a terminal would interpret them.
  return `${lines.map((line) => line.replace(/\p{Cc}/gu, ' ')).join('\n')}\n`
}

function describe(value: unknown): string {
  if (Array.isArray(value)) return value.map(describe).join(' ')
  return typeof value === 'string' ? value : JSON.stringify(value)
}
