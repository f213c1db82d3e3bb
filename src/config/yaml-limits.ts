/**
 * Limits on YAML files, so that a faulty or hostile one cannot exhaust the stack or the memory. A small file can do
 * that by deep nesting, or by aliases of aliases that multiply when they are expanded ("billion laughs").
 */
import { Lexer } from 'yaml'

/** What a YAML file may hold. Files are read in the bot, which answers nobody meanwhile. */
export const yamlLimits = {
  aliasCount: 2000,
  depth: 20,
  keyLength: 128,
  /** With each alias replaced by what it stands for. */
  valueCount: 20_000,
  characterCount: 2 * 1024 * 1024,
} as const

export type ExceededLimit = 'too-deep' | 'too-many-aliases' | 'too-many-values'

/** A value comes with its key, punctuation, spaces and perhaps a comment. */
const maxTokens = 10 * yamlLimits.valueCount

/** Checked before parsing, since the parser is recursive and needs hundreds of bytes for each token. */
export function findExceededLimit(text: string): ExceededLimit | undefined {
  let tokenCount = 0
  let aliasCount = 0
  let bracketDepth = 0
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
  return /^ {400}/m.test(text) ? 'too-deep' : undefined
}
