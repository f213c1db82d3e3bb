/**
 * Removes what chat clients, word processors and surrounding sentences add to a pasted command: backticks, bold,
 * quotes, bullets, invisible characters, and dashes in place of hyphens. For example, `> **vm start web1**` becomes
 * `vm start web1`.
 */

/** Matches leading whitespace, invisible characters (`\p{Cf}`), `/pve`, or a bullet or block quote mark. */
const prefix = /^(?:[\s\p{Cf}]+|\/pve(?=\s|$)|[>•-](?=\s))/iu
const codeBlock = /^```(?:(?:sh|bash|shell|text|console)\n)?([\s\S]+)```$/
/** Patterns for a command that is wrapped in a code block, formatting marks or quotes. Each captures the inside. */
const wrappers: readonly RegExp[] = [
  codeBlock,
  ...['``', '**', '__', '""', "''", '“”', '‘’', '«»'].map(
    ([open, close]) => new RegExp(`^[${open}]([\\s\\S]+)[${close}][.!]?\\p{Cf}*$`, 'u'),
  ),
]

/** Strips a leading `/pve` or bullet, and any backticks, bold or quotes around the whole line, however nested. */
export function unwrapLine(line: string): string {
  let rest = line
  for (;;) {
    const shorter = withoutWrapper(rest.replace(prefix, '').trimEnd())
    if (shorter === rest) return rest
    rest = shorter
  }
}

/** Like `unwrapLine`, but also strips the slash of a Discord command such as `/vm start`. */
export const toBareLine = (line: string): string => unwrapLine(line).replace(/^\/(?=\S)/, '')

function withoutWrapper(text: string): string {
  const inside = wrappers.map((wrapper) => wrapper.exec(text)?.[1]).find(Boolean)
  if (inside === undefined) return text
  // In `"vm" start "web1"`, the first quote is closed early, so the outer quotes don't wrap the whole line.
  const closesEarly = /^[\w/ ]+["'`”’»*]\s/.test(inside)
  return closesEarly ? text : inside
}

export const withoutInvisible = (text: string): string => text.replace(/\p{Cf}/gu, '')

/** Cleans up a name: removes invisible characters and bold, and turns autocorrected dashes back into hyphens. */
export const cleanName = (text: string): string =>
  withoutInvisible(text)
    .replace(/\p{Dash}/gu, '-')
    .replace(/^(\*{1,2})(\w[^*]*)\1$/, '$2')

/** Removes one trailing `.`, `,`, `;` or `!` left by the surrounding sentence. A run such as `...` is kept. */
export const withoutPunctuation = (text: string): string => text.replace(/(?<=[^.,;!])[.,;!]$/, '')
