import type { Entry } from './catalogue.ts'

/** The exact line for a command and its arguments, as short as the parser allows. */
export function writeLine({ path, command }: Entry, values: Readonly<Record<string, string>>): string {
  const words = [path]
  const named = { ...values }

  for (const name of command.positionals ?? []) {
    const value = named[name]
    if (value === undefined) {
      // The parser skips a missing argument only if it can tell by the look of the next value.
      if (name === 'incident' || (name === 'disk' && 'size' in named)) continue
      break
    }

    const isFreeText =
      name === command.positionals?.at(-1) && /^[^"'`“”‘’«»:=]*$/.test(value) && !/(?:^| )[-–—]/.test(value)
    words.push(isFreeText ? value : quoteArg(value))
    delete named[name]
  }

  return [...words, ...Object.entries(named).map(([name, value]) => `${name}:${quoteArg(value)}`)].join(' ')
}

/** A line is shown as code, which a backtick would end. */
export function quoteArg(value: string): string {
  const shown = value.replaceAll('`', "'")
  return /[\s"'“”‘’«»]/.test(shown) ? `"${shown.replaceAll('"', "'")}"` : shown
}
