/**
 * Formats a command and its arguments as a command line that users can copy and run, such as `vm set web1 memory:8G`.
 */
import type { Entry } from './catalogue.ts'

/** Returns the command line for these arguments, leaving out keys and quotes where the parser allows it. */
export function writeLine({ path, command }: Entry, values: Readonly<Record<string, string>>): string {
  const words = [path]
  const named = { ...values }

  for (const name of command.positionals ?? []) {
    const value = named[name]
    if (value === undefined) {
      // The parser only skips a missing positional argument if it can tell from the next value's format. An incident
      // starts with `i-`, and a disk looks like `scsi0`. In other cases, the remaining arguments need their keys.
      if (name === 'incident' || (name === 'disk' && 'size' in named)) continue
      break
    }

    // The last positional argument needs no quotes around its spaces, unless part of it could be parsed as a quote, a
    // `key:value` or a `--flag`.
    const canOmitQuotes =
      name === command.positionals?.at(-1) && /^[^"'`“”‘’«»:=]*$/.test(value) && !/(?:^| )[-–—]/.test(value)
    words.push(canOmitQuotes ? value : quoteArg(value))
    delete named[name]
  }

  return [...words, ...Object.entries(named).map(([name, value]) => `${name}:${quoteArg(value)}`)].join(' ')
}

/**
 * Quotes a value if it contains whitespace or quotes. Backticks become apostrophes, because command lines are displayed
 * as inline code, which a backtick would end.
 */
export function quoteArg(value: string): string {
  const shown = value.replaceAll('`', "'")
  return /[\s"'“”‘’«»]/.test(shown) ? `"${shown.replaceAll('"', "'")}"` : shown
}
