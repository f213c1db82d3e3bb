/**
 * Removes what chat clients, word processors and sentences add to a command: code marks, bold, quotes, bullets,
 * invisible characters, and dashes in place of hyphens. For example, `> **vm start web1**` becomes `vm start web1`.
 */

const prefix = /^(?:[\s\p{Cf}]+|\/pve(?=\s|$)|[>•-](?=\s))/iu
const codeBlock = /^```(?:(?:sh|bash|shell|text|console)\n)?([\s\S]+)```$/
const wrappers: readonly RegExp[] = [
  codeBlock,
  ...['``', '**', '__', '""', "''", '“”', '‘’', '«»'].map(
    ([open, close]) => new RegExp(`^[${open}]([\\s\\S]+)[${close}][.!]?\\p{Cf}*$`, 'u'),
  ),
]

/** A line without `/pve` before it, and without the code marks, bold or quotes around all of it. */
export function unwrapLine(line: string): string {
  let rest = line
  for (;;) {
    const shorter = withoutWrapper(rest.replace(prefix, '').trimEnd())
    if (shorter === rest) return rest
    rest = shorter
  }
}

/** `unwrapLine` for a line that may also be a slash command of Discord, such as `/vm start`. */
export const toBareLine = (line: string): string => unwrapLine(line).replace(/^\/(?=\S)/, '')

function withoutWrapper(text: string): string {
  const inside = wrappers.map((wrapper) => wrapper.exec(text)?.[1]).find(Boolean)
  if (inside === undefined) return text
  // In `"vm" start "web1"` the first mark is closed early, so it does not wrap the line.
  const closesEarly = /^[\w/ ]+["'`”’»*]\s/.test(inside)
  return closesEarly ? text : inside
}

export const withoutInvisible = (text: string): string => text.replace(/\p{Cf}/gu, '')

/** A name with the hyphens that autocorrection has turned into dashes, and without bold. */
export const cleanName = (text: string): string =>
  withoutInvisible(text)
    .replace(/\p{Dash}/gu, '-')
    .replace(/^(\*{1,2})(\w[^*]*)\1$/, '$2')

/** Without the comma or full stop of the sentence around it. */
export const withoutPunctuation = (text: string): string => text.replace(/(?<=[^.,;!])[.,;!]$/, '')
