/** Lets tests check that the English and Spanish versions of a documented command mean the same thing. */
import { expect } from 'vitest'
import { parseSchedule } from '../../src/core/values/cron.ts'
import { readLine } from '../../src/orders/read-order.ts'
import { convertArguments, readArguments } from '../../src/syntax/parse.ts'
import { catalogue } from '../commands/fixtures/harness.ts'

/** Parses a command line into its command and arguments, in a form that doesn't depend on the language. */
export function readOrder(line: string) {
  const { entry, rest } = readLine(line, catalogue)
  const { given, faults } = readArguments(rest, entry.command)
  expect(faults, line).toEqual([])
  const args: Record<string, unknown> = { ...convertArguments(given, entry.command) }
  // Parse schedules too. They are free text, and "cada domingo" must compare equal to "every sunday".
  if (typeof args.when === 'string') args.when = parseSchedule(args.when) ?? args.when
  return { command: entry.file, args }
}
