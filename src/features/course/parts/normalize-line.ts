import { UserError } from '../../../core/errors.ts'
import { tryReadLine } from '../../../orders/read-order.ts'
import type { Catalogue } from '../../../syntax/catalogue.ts'
import { assignArguments } from '../../../syntax/parse.ts'

/** Gives the same text for a line in either language, and with its arguments in any order. */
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
