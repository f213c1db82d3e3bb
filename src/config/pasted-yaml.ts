/**
 * Cleans up YAML that was copied from a web page, a chat or a word processor.
 *
 * Code fences and no-break spaces in the indentation are harmless, so we remove them. Curly quotes and invisible
 * characters in an unquoted value (other than a password) are reported as errors instead. YAML would accept them as
 * part of the value, and a token would then be rejected for no visible reason.
 */
import { hasUndecodedBytes, withLineFeeds } from './text-file.ts'

export type StrayCharacter = 'curly-quotes' | 'no-break-space' | 'invisible-character' | 'encoding'

const fence = /^(?:```|~~~)[a-z]* *$/gim
/** Matches a line's indentation and list dashes, and its first key with the space after it, as in `  - name: `. */
const beginningOfLine = /^[ \u00a0-]*(?:\w+:[ \u00a0]+)?/gm

/** Removes code fences and replaces no-break spaces before values. Every value keeps its line and column. */
export const cleanPastedYaml = (text: string): string =>
  withLineFeeds(text)
    .replace(fence, '')
    .replace(beginningOfLine, (beginning) => beginning.replaceAll('\u00a0', ' '))

/** Returns the kind of stray character that would silently become part of an unquoted key or value, if there is one. */
export function findStrayCharacter(text: string): StrayCharacter | undefined {
  if (hasUndecodedBytes(text)) return 'encoding'
  if (/^[“”„‘’«]|[“”»]$/.test(text)) return 'curly-quotes'
  // Only flag a no-break space where YAML needs a real one: at either end, after a colon or before a comment.
  if (/(?:^|:)\u00a0|\u00a0(?:#|$)/.test(text)) return 'no-break-space'
  return /\p{Cf}/u.test(text) ? 'invisible-character' : undefined
}
