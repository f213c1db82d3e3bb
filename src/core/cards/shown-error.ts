/**
 * Leaves out the parts of an error that its card's title and buttons already say. The web chat's page loads this file
 * too, so it may only import types.
 */
import type { Message, MessageError } from '../message.ts'

/**
 * Matches a text up to the end of its first sentence or line. Punctuation in quotes or code ends no sentence. Their
 * length is limited, so that a text full of unclosed quotes doesn't take quadratic time.
 */
const firstSentencePattern = /^(?:"[^"\n]{0,99}"|«[^»\n]{0,99}»|`[^`\n]{0,99}`|[^\n])*?(?:[.?!](?=\s)|(?=\n)|$)/

/** Splits a text into its first sentence, without the final period, and the rest. */
export function splitFirstSentence(says: string): { sentence: string; rest: string } {
  const [first = ''] = firstSentencePattern.exec(says) ?? []
  return { sentence: first.replace(/[.:]$/, ''), rest: says.slice(first.length).trim() }
}

/** Returns the message's error without what its title and buttons already say. `says` and `hint` may be empty. */
export function omitRepeatedParts({ title, error }: Pick<Message, 'title' | 'error'>): MessageError | undefined {
  if (!error) return undefined

  const { sentence, rest } = splitFirstSentence(error.says)
  return { ...error, says: sentence === title ? rest : error.says, hint: error.isHintOnButton ? '' : error.hint }
}
