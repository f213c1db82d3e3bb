/** Normalizes command lines, so that a challenge doesn't charge a student twice for revealing the same command. */
import { UserError } from '../../../core/errors.ts'
import { tryReadLine } from '../../../orders/read-order.ts'
import type { Catalogue } from '../../../syntax/catalogue.ts'
import { assignArguments } from '../../../syntax/parse.ts'

/**
 * Returns a canonical form of a command line, which is the same in either language and for any order of arguments. For
 * example, `vm start web1` becomes `vm start vm:web1`. A line that can't be parsed is returned unchanged.
 */
export function normalizeLine(line: string, catalogue: Catalogue): string {
  const parsed = tryReadLine(line, catalogue)
  if (!parsed) return line

  try {
    const { values } = assignArguments(parsed.rest, parsed.entry.command)
    const pairs = Object.entries(values).map(([name, value]) => `${name}:${value}`)
    return [parsed.entry.path, ...pairs.sort()].join(' ').toLowerCase()
  } catch (error) {
    if (error instanceof UserError) return line
    throw error
  }
}
