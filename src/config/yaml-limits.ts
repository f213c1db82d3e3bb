/**
 * Limits the size of YAML files, so that a broken or malicious file can't exhaust the stack or memory. Even a small
 * file can do that through deep nesting, or through aliases of aliases that multiply when expanded (the "billion
 * laughs" attack).
 */
import { Lexer } from 'yaml'

/** The limits for a YAML file. Files are parsed in the bot, which can't respond to anyone in the meantime. */
export const yamlLimits = {
  aliasCount: 2000,
  depth: 20,
  keyLength: 128,
  /** The number of values after expanding aliases. */
  valueCount: 20_000,
  characterCount: 2 * 1024 * 1024,
} as const

export type ExceededLimit = 'too-deep' | 'too-many-aliases' | 'too-many-values'

/** Allows ten tokens per value, to cover its key, punctuation, whitespace and a possible comment. */
const maxTokens = 10 * yamlLimits.valueCount

/**
 * Returns the limit that the text exceeds, if any. This only uses the lexer and runs before parsing, because the parser
 * is recursive and needs hundreds of bytes per token.
 */
export function findExceededLimit(text: string): ExceededLimit | undefined {
  let tokenCount = 0
  let aliasCount = 0
  let bracketDepth = 0
  // Counts nesting within a single line, as in `- - - value`. In YAML, `-` starts a list item, `?` a key and `:` a
  // value.
  let lineDepth = 0
  for (const token of new Lexer().lex(text)) {
    if (token === '[' || token === '{') bracketDepth++
    if ((token === ']' || token === '}') && bracketDepth > 0) bracketDepth--
    if (token === '-' || token === '?' || token === ':') lineDepth++
    if (token === '\n' || token === ',') lineDepth = 0
    if (Math.max(bracketDepth, lineDepth) > yamlLimits.depth) return 'too-deep'
    if (token.startsWith('*') && ++aliasCount > yamlLimits.aliasCount) return 'too-many-aliases'
    if (++tokenCount > maxTokens) return 'too-many-values'
  }
  // Treat a line with 400 or more spaces of indentation as nested too deeply.
  return /^ {400}/m.test(text) ? 'too-deep' : undefined
}
