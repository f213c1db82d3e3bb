/**
 * Splits a command line into tokens: `vm set web1 tags:"a b"` has four, and the last is `tags:a b`.
 *
 * Lines come from chat clients and phones, which replace straight quotes by the curly ones of the user's language, so
 * all of these count. There are no escapes.
 */
import { UserError } from '../core/errors.ts'

export interface Token {
  text: string
  /** It was in quotes from its first character: never read as `key:value`. */
  quoted: boolean
  /** Its last character was in quotes, so it is no punctuation of the line. */
  endsQuoted: boolean
}

/** For each opening quote the characters that can close it. */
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

/** Longest line that is read; longer ones are refused before anything looks at them. */
export const maxLineLength = 4000

/** @throws UserError `too-long` */
export function refuseLongLine(line: string): void {
  if (line.length > maxLineLength) throw new UserError('too-long', { length: line.length, most: maxLineLength })
}

/**
 * Splits a line as a shell would: spaces separate, quotes keep them (also the curly ones that chat clients make), a
 * quote in the middle of a word is a plain character unless it follows `:` or `=`.
 * @throws UserError `open-quote`, `too-long`
 */
export function tokenize(line: string): Token[] {
  refuseLongLine(line)
  return locateTokens(line.normalize('NFC')).map(({ token }) => token)
}

/** A token and its place: `line.slice(start, end)` is the token as it was typed, with its quotes. */
interface LocatedToken {
  token: Token
  start: number
  end: number
}

/** `tokenize` for a line in Unicode's composed form, with the place of each token. */
export function locateTokens(line: string): LocatedToken[] {
  const tokens: LocatedToken[] = []
  const characters = [...line]
  const offsets = [0]
  for (const character of characters) offsets.push(offsets.at(-1)! + character.length)

  let i = 0
  while (i < characters.length) {
    if (/[\s\p{Cf}]/u.test(characters[i]!)) {
      i += 1
      continue
    }

    const start = offsets[i]!
    let text = ''
    let endsQuoted = false
    const quoted = closingQuotes[characters[i]!] !== undefined

    while (i < characters.length && !/\s/u.test(characters[i]!)) {
      const mayOpenQuote = text === '' || /[:=]$/.test(text)
      const close = mayOpenQuote ? closingQuotes[characters[i]!] : undefined
      endsQuoted = close !== undefined
      if (close === undefined) {
        text += characters[i]
        i += 1
        continue
      }

      const end = characters.findIndex((character, j) => j > i && close.includes(character))
      if (end < 0) throw new UserError('open-quote', { quote: characters[i]! })
      text += characters.slice(i + 1, end).join('')
      i = end + 1
    }

    tokens.push({ token: { text, quoted, endsQuoted }, start, end: offsets[i]! })
  }
  return tokens
}
