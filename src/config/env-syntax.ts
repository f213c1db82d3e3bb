/**
 * Parses a file of environment variables, with the number of each line.
 *
 * It gives the values that Node's `parseEnv` gives for a tidy file. That one is not used, because it silently takes a
 * line of spaces, an indented comment or a stray word for the beginning of the next variable's name.
 */

export interface EnvAssignment {
  name: string
  value: string
  /** Lines count from 1. A quoted value, such as a certificate, can have several. */
  line: number
  lastLine: number
  /** Why the value may not be what its author meant. */
  doubt?: 'cut-at-hash' | 'stray-quote'
}

export interface ParsedEnv {
  assignments: EnvAssignment[]
  unreadLines: { line: number; text: string }[]
}

/** Word processors and phones replace straight quotes by curly ones. */
const closingQuotes = new Map([
  ["'", "'"],
  ['"', '"'],
  ['`', '`'],
  ['‘', '’'],
  ['“', '”'],
])

/** systemd also takes a semicolon for the beginning of a comment. */
const isBlankOrComment = (text: string): boolean => /^(?:[#;]|$)/.test(text.trim())

export function parseEnvText(text: string): ParsedEnv {
  const lines = text.split('\n')
  const parsed: ParsedEnv = { assignments: [], unreadLines: [] }

  for (const [index, lineText] of lines.entries()) {
    const isInsideValue = index < (parsed.assignments.at(-1)?.lastLine ?? 0)
    if (isInsideValue || isBlankOrComment(lineText)) continue

    const [, name, rest = ''] = /^(?:export\s+)?([\w.-]+)\s*=(.*)/s.exec(lineText.trimStart()) ?? []
    if (name === undefined) parsed.unreadLines.push({ line: index + 1, text: lineText })
    else parsed.assignments.push({ name, line: index + 1, ...readValue(rest.trimStart(), lines, index + 1) })
  }
  return parsed
}

/** @param beginning what follows the `=` in this line */
function readValue(beginning: string, lines: readonly string[], line: number): Omit<EnvAssignment, 'name' | 'line'> {
  const quote = closingQuotes.get(beginning.charAt(0))
  if (quote === undefined) {
    const [uncommented = ''] = beginning.split('#')
    const read = { value: uncommented.trimEnd(), lastLine: line }
    return /^[^\s#]+#/.test(beginning) ? { ...read, doubt: 'cut-at-hash' } : read
  }

  const parts = [beginning.slice(1)]
  let lastLine = line
  while (!parts.at(-1)!.includes(quote) && lastLine < lines.length) parts.push(lines[lastLine++]!)

  const [quoted = '', ...afterwards] = parts.join('\n').split(quote)
  const value = quote === '"' ? quoted.replaceAll('\\n', '\n') : quoted
  const isClosed = afterwards.length > 0
  if (isClosed && isBlankOrComment(afterwards.join(quote))) return { value, lastLine }

  // A forgotten quote must not swallow the variables below it.
  return { value: isClosed && lastLine === line ? value : beginning, lastLine: line, doubt: 'stray-quote' }
}
