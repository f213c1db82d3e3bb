/**
 * Deals with YAML that was copied from a web page, a chat or a word processor.
 *
 * Code fences and no-break spaces in the indentation are harmless and are removed. Curly quotes and invisible
 * characters in an unquoted value other than a password are reported instead: YAML would accept them as part of it, and
 * a token would then be refused for no visible reason.
 */
import { hasUndecodedBytes, withLineFeeds } from './text-file.ts'

export type StrayCharacter = 'curly-quotes' | 'no-break-space' | 'invisible-character' | 'encoding'

const fence = /^(?:```|~~~)[a-z]* *$/gim
/** The indentation, the dashes of lists, and a first key with the space after it. */
const beginningOfLine = /^[ \u00a0-]*(?:\w+:[ \u00a0]+)?/gm

/** Removes what copying from a web page or a chat adds around the values. Every value keeps its line and column. */
export const cleanPastedYaml = (text: string): string =>
  withLineFeeds(text)
    .replace(fence, '')
    .replace(beginningOfLine, (beginning) => beginning.replaceAll('\u00a0', ' '))

/** What would silently become a part of a key or value that is written without quotes. */
export function findStrayCharacter(text: string): StrayCharacter | undefined {
  if (hasUndecodedBytes(text)) return 'encoding'
  if (/^[“”„‘’«]|[“”»]$/.test(text)) return 'curly-quotes'
  if (/(?:^|:)\u00a0|\u00a0(?:#|$)/.test(text)) return 'no-break-space'
  return /\p{Cf}/u.test(text) ? 'invisible-character' : undefined
}
