const quotes = ['""', "''", '«»', '„“', '‘’', '``'] as const

/** Quotes a value that `tokenize` would otherwise split. */
function quoted(value: string): string {
  if (/^[\p{L}\p{N}_.,@/+%-]+$/u.test(value)) return value
  const [open, close] = (quotes.find(([, close]) => !value.includes(close!)) ?? quotes[0]) as string
  return `${open}${close === '"' ? value.replaceAll('"', '”') : value}${close}`
}

/** The line that one would type for a slash command: `/vm create name:web1`. The option `more` holds typed arguments. */
export function formatLine(path: string, values: Readonly<Record<string, string>>): string {
  const given = Object.entries(values).filter(([, value]) => value.trim() !== '')
  return [`/${path}`, ...given.map(([name, value]) => (name === 'more' ? value : `${name}:${quoted(value)}`))].join(' ')
}

/** `/pve line:…` takes a line as the other chats do: in one's own words, in Spanish, or without the names of options. */
export const freeText = { command: 'pve', option: 'line' }

/** Adds the values of a form to a line. */
export const completedLine = (line: string, values: Readonly<Record<string, string>>): string =>
  line + formatLine('', values).slice(1)

/** The subcommands `/access realm add` and its siblings are also registered under their former names, such as `realm-add`. */
export const formerSubcommand = (path: string): string | undefined =>
  /^access (realm (?:add|list|sync|test))$/.exec(path)?.[1]?.replace(' ', '-')

/** The path of a slash command from its name, subcommand group and subcommand: the inverse of `definitions`. */
export const pathOf = (command: string, ...below: (string | null)[]): string =>
  [command.replace(/^vm-2$/, 'vm').replace('-', ' '), ...below]
    .filter(Boolean)
    .join(' ')
    .replace(/^access realm-/, 'access realm ')
