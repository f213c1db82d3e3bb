/**
 * Creates the pino logger for a bot or worker. The log is often on the same disk as Redis, so it must not fill that
 * disk, and it must not crash the process when the disk is full.
 */

import { fstatSync, writeSync } from 'node:fs'
import { type DestinationStream, type Logger, type LoggerOptions, pino } from 'pino'
import type { Environment } from '../config.ts'
import { redactedPlaceholder, redactStrings } from '../core/redact.ts'
import { readableLogLine } from './log-lines.ts'
import { RepeatedErrors } from './log-repeats.ts'

const stdoutFd = 1

/**
 * Returns a logger that writes JSON to stdout, or readable lines if stdout is a terminal. Secrets are removed from
 * every line, including its errors.
 */
export function openLog(environment: Environment, name: string): Logger {
  const repeats = new RepeatedErrors()
  const options: LoggerOptions = {
    name,
    level: environment.logLevel,
    redact: {
      paths: ['*.secret', '*.password', '*.token', '*.authorization', '*.cookie'],
      censor: redactedPlaceholder,
    },
    serializers: { err: pino.stdSerializers.err },
    hooks: {
      streamWrite: redactJsonLine,
      logMethod(args, write): void {
        const [fields, text] = args
        if (typeof fields !== 'object' || fields === null) write.apply(this, args)
        else repeats.log(fields, text, (counted) => write.call(this, counted, text))
      },
    },
  }

  if (process.stdout.isTTY) return pino(options, { write: (json) => void process.stdout.write(readableLogLine(json)) })
  return fstatSync(stdoutFd).isFile() ? pino(options, logFile) : pino(options)
}

/**
 * Returns a JSON log line without secrets. It parses the line and redacts each value, because redacting the raw text
 * could remove a quote and so leave invalid JSON.
 */
const redactJsonLine = (json: string): string => `${JSON.stringify(redactStrings(JSON.parse(json)))}\n`

/** The destination for when stdout is redirected to a file. It ignores write errors. */
const logFile: DestinationStream = {
  write(json: string): void {
    try {
      writeSync(stdoutFd, json)
    } catch {
      // Drop the line. Pino's own stream would crash the very process that has to report the full disk.
    }
  },
}
