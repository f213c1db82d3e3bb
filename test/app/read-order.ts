import { expect } from 'vitest'
import { parseSchedule } from '../../src/core/values/cron.ts'
import { readLine } from '../../src/orders/read-order.ts'
import { convertArguments, readArguments } from '../../src/syntax/parse.ts'
import { catalogue } from '../commands/fixtures/harness.ts'

/** Reads what a line of the manual orders, which is the same in both languages. */
export function readOrder(line: string) {
  const { entry, rest } = readLine(line, catalogue)
  const { given, faults } = readArguments(rest, entry.command)
  expect(faults, line).toEqual([])
  const args: Record<string, unknown> = { ...convertArguments(given, entry.command) }
  // A schedule is free text, so "cada domingo" and "every sunday" are compared by their meaning.
  if (typeof args.when === 'string') args.when = parseSchedule(args.when) ?? args.when
  return { command: entry.file, args }
}
