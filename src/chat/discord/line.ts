/**
 * Converts Discord's slash commands into the lines of text that Quorum's parser reads in every chat.
 *
 * Discord delivers a command name and separate option values. The parser splits at spaces and has no escapes, so a
 * value is put between a kind of quotes that it does not contain: the value `my disk` of `name` becomes
 * `name:"my disk"`.
 */

const quotePairs = ['""', "''", '«»', '„“', '‘’', '``'] as const

/** Quotes a value that `tokenize` would otherwise split. */
function quoteValue(value: string): string {
  if (/^[\p{L}\p{N}_.,@/+%-]+$/u.test(value)) return value
  const [open, close] = (quotePairs.find(([, close]) => !value.includes(close!)) ?? quotePairs[0]) as string
  return `${open}${close === '"' ? value.replaceAll('"', '”') : value}${close}`
}

/** The line that one would type for a slash command: `/vm create name:web1`. The option `more` holds typed arguments. */
export function formatLine(path: string, values: Readonly<Record<string, string>>): string {
  const filledValues = Object.entries(values).filter(([, value]) => value.trim() !== '')
  return [
    `/${path}`,
    ...filledValues.map(([name, value]) => (name === 'more' ? value : `${name}:${quoteValue(value)}`)),
  ].join(' ')
}

/** `/pve line:…` takes a line as the other chats do: in one's own words, in Spanish, or without the names of options. */
export const freeText = { command: 'pve', option: 'line' }

/** Begins the `custom_id` of a form for the missing arguments of a command; the line so far follows. */
export const lineForm = 'say:'

/** Adds the values of a form to a line. */
export const completedLine = (line: string, values: Readonly<Record<string, string>>): string =>
  line + formatLine('', values).slice(1)

/** The subcommands `/access realm add` and its siblings are also registered under their former names, such as `realm-add`. */
export const formerSubcommand = (path: string): string | undefined =>
  /^access (realm (?:add|list|sync|test))$/.exec(path)?.[1]?.replace(' ', '-')

/** The path of a slash command from its name, subcommand group and subcommand: the inverse of `definitions`. */
export const pathOf = (command: string, ...subcommands: (string | null)[]): string =>
  [command.replace(/^vm-2$/, 'vm').replace('-', ' '), ...subcommands]
    .filter(Boolean)
    .join(' ')
    .replace(/^access realm-/, 'access realm ')
