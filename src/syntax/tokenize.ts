/**
 * Splits a command line into tokens. For example, `vm set web1 tags:"a b"` has four, and the last is `tags:a b`.
 *
 * Chat clients and phones replace straight quotes with the curly quotes of the user's language, so we accept all of
 * those as quotes. There are no escape sequences.
 */
import { UserError } from '../core/errors.ts'

export interface Token {
  text: string
  /** Whether the token starts with a quote. Such a token is never parsed as `key:value`. */
  quoted: boolean
  /** Whether the token ends with a closing quote, in which case trailing punctuation belongs to the value. */
  endsQuoted: boolean
}

/** The characters that can close each opening quote. */
const closingQuotes: Record<string, string> = {
  '"': '"',
  "'": "'",
  '“': '”',
  '”': '”',
  '„': '“”',
  '‘': '’',
  '«': '»',
  '`': '`',
}

/** The maximum length of a command line. Longer lines are rejected before they are parsed. */
export const maxLineLength = 4000

/** Returns the `UserError` `too-long` if the line exceeds `maxLineLength`. */
export function findLengthError({ length }: string): UserError | undefined {
  return length > maxLineLength ? new UserError('too-long', { length, most: maxLineLength }) : undefined
}

/**
 * Splits a line much like a shell does: whitespace separates tokens, except inside quotes. A quote in the middle of a
 * word is an ordinary character, unless it follows `:` or `=`.
 * @throws UserError `open-quote`, `too-long`
 */
export function tokenize(line: string): Token[] {
  const tokens = tryTokenize(line)
  if (tokens instanceof UserError) throw tokens
  return tokens
}

/** Like `tokenize`, but returns the error instead of throwing it. */
export function tryTokenize(line: string): Token[] | UserError {
  const located = findLengthError(line) ?? scanTokens(line.normalize('NFC'))
  return located instanceof UserError ? located : located.map(({ token }) => token)
}

/** A token and its position. `line.slice(start, end)` is the token as it was typed, including its quotes. */
interface LocatedToken {
  token: Token
  start: number
  end: number
}

/** Like `tokenize`, but also returns each token's position. The line must already be normalized to NFC. */
export function locateTokens(line: string): LocatedToken[] {
  const located = scanTokens(line)
  if (located instanceof UserError) throw located
  return located
}

function scanTokens(line: string): LocatedToken[] | UserError {
  const tokens: LocatedToken[] = []
  // Iterate over code points, and use `offsets` to map their indexes back to UTF-16 string offsets.
  const characters = [...line]
  const offsets = [0]
  for (const character of characters) offsets.push(offsets.at(-1)! + character.length)

  // Three backticks that nothing closes are ordinary characters, as in a note with the start of a pasted log.
  const fences = [...line.matchAll(/```/g)]
  const unclosedFenceAt = fences.length % 2 === 1 ? fences.at(-1)!.index : undefined

  let i = 0
  while (i < characters.length) {
    // Skip whitespace and invisible formatting characters between tokens.
    if (/[\s\p{Cf}]/u.test(characters[i]!)) {
      i += 1
      continue
    }

    const start = offsets[i]!
    let text = ''
    let endsQuoted = false
    const quoted = closingQuotes[characters[i]!] !== undefined

    while (i < characters.length && !/\s/u.test(characters[i]!)) {
      const isUnclosedFence = offsets[i] === unclosedFenceAt
      const mayOpenQuote = (text === '' || /[:=]$/.test(text)) && !isUnclosedFence
      const closers = mayOpenQuote ? closingQuotes[characters[i]!] : undefined
      endsQuoted = closers !== undefined
      if (closers === undefined) {
        text += characters[i]
        i += 1
        continue
      }

      const end = characters.findIndex((character, j) => j > i && closers.includes(character))
      if (end < 0) return new UserError('open-quote', { quote: characters[i]! })
      text += characters.slice(i + 1, end).join('')
      i = end + 1
    }

    tokens.push({ token: { text, quoted, endsQuoted }, start, end: offsets[i]! })
  }
  return tokens
}
