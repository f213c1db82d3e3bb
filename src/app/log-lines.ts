import { pino } from 'pino'

interface LogEntry {
  time: number
  level: number
  name?: string
  msg?: string
  err?: { stack?: string; message?: string }
  [field: string]: unknown
}

/** One JSON line of the log as a person reads it: `03:12:45 warn  bot: Redis (error: connect ECONNREFUSED)`. */
export function readableLogLine(json: string): string {
  const { time, level, name, msg = '', err, pid: _pid, hostname: _hostname, ...fields } = JSON.parse(json) as LogEntry
  const clock = new Date(time).toTimeString().slice(0, 8)
  const label = (pino.levels.labels[level] ?? '').padEnd(5)

  const details = Object.entries(fields).map(([key, value]) => `${key}: ${describe(value)}`)
  const about = details.length === 0 ? '' : ` (${details.join(', ')})`
  const lines = [`${clock} ${label} ${name}: ${msg}${about}`]

  if (err) lines.push(...(err.stack || err.message || describe(err)).split('\n').map((line) => `    ${line}`))
  // Values can come from the chat, and a terminal would obey control characters in them.
  return `${lines.map((line) => line.replace(/\p{Cc}/gu, ' ')).join('\n')}\n`
}

function describe(value: unknown): string {
  if (Array.isArray(value)) return value.map(describe).join(' ')
  return typeof value === 'string' ? value : JSON.stringify(value)
}
