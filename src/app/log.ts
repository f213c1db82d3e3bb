/** The log of a bot or worker. It is often on the same disk as Redis, so it must neither fill that disk nor fail with it. */
import { fstatSync, writeSync } from 'node:fs'
import { type DestinationStream, type Logger, type LoggerOptions, pino } from 'pino'
import type { Environment } from '../config.ts'
import { readableLogLine } from './log-lines.ts'
import { RepeatedErrors } from './log-repeats.ts'

const stdoutFd = 1

/** JSON lines on stdout, or readable ones if that is a terminal. Known secret fields are removed, also from errors. */
export function openLog(environment: Environment, name: string): Logger {
  const repeats = new RepeatedErrors()
  const options: LoggerOptions = {
    name,
    level: environment.logLevel,
    redact: { paths: ['*.secret', '*.password', '*.token', '*.authorization', '*.cookie'], censor: '[secret]' },
    serializers: { err: pino.stdSerializers.err },
    hooks: {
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

const logFile: DestinationStream = {
  write(json: string): void {
    try {
      writeSync(stdoutFd, json)
    } catch {
      // The line is dropped. Pino's own stream would end the process that has to report the full disk.
    }
  },
}
