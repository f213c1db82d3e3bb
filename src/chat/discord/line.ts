/**
 * Converts Discord's slash commands to the text command lines that Quorum's parser reads on every platform.
 *
 * Discord delivers a command name and separate option values. The parser splits on spaces and has no escape sequences,
 * so we wrap a value in a kind of quote that it doesn't contain. For example, the option `name` with the value
 * `my disk` becomes `name:"my disk"`.
 */

const quotePairs = ['""', "''", '«»', '„“', '‘’', '``'] as const

/** Quotes a value that `tokenize` would otherwise split. */
function quoteValue(value: string): string {
  if (/^[\p{L}\p{N}_.,@/+%-]+$/u.test(value)) return value
  const [open, close] = (quotePairs.find(([, close]) => !value.includes(close!)) ?? quotePairs[0]) as string
  // If the value contains every kind of quote, we use `"` and replace those inside it with `”`.
  return `${open}${close === '"' ? value.replaceAll('"', '”') : value}${close}`
}

/** Builds a command line such as `/vm create name:web1`. The option `more` holds raw arguments and isn't quoted. */
export function formatLine(path: string, values: Readonly<Record<string, string>>): string {
  const filledValues = Object.entries(values).filter(([, value]) => value.trim() !== '')
  return [
    `/${path}`,
    ...filledValues.map(([name, value]) => (name === 'more' ? value : `${name}:${quoteValue(value)}`)),
  ].join(' ')
}

/** `/pve line:…` accepts any text, as other platforms do: natural language, Spanish, or unnamed arguments. */
export const freeText = { command: 'pve', option: 'line' }

/** The `custom_id` prefix of a form for a command's missing arguments. The partial command line follows it. */
export const lineForm = 'say:'

/** Appends a form's values to a command line. `formatLine('', …)` returns `/ name:value`, so we drop its slash. */
export const completedLine = (line: string, values: Readonly<Record<string, string>>): string =>
  line + formatLine('', values).slice(1)

/** Returns the catalogue path for a slash command's name, group and subcommand. The inverse of `definitions.ts`. */
export const pathOf = (command: string, ...subcommands: (string | null)[]): string =>
  [command.replace('-', ' '), ...subcommands].filter(Boolean).join(' ')
