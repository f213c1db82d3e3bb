import { expect } from 'vitest'
import { readLine } from '../../src/orders/read-order.ts'
import { convertArguments, readArguments } from '../../src/syntax/parse.ts'
import { catalogue } from '../commands/fixtures/harness.ts'

/** Reads what a line of the manual orders, which is the same in both languages. */
export function readOrder(line: string) {
  const { entry, rest } = readLine(line, catalogue)
  const { given, faults } = readArguments(rest, entry.command)
  expect(faults, line).toEqual([])
  return { command: entry.file, args: convertArguments(given, entry.command) }
}
