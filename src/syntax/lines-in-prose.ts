/**
 * Finds commands in ordinary text, such as `node wake pve2` in "To power it on: node wake pve2."
 *
 * Many of Quorum's messages mention commands without any markup, but we need to recognize them in order to translate
 * them or offer them as buttons. Many command words are also everyday words (`node`, `status`), so we only accept a
 * candidate if it parses as a command and its clause doesn't read like a status report.
 */
import type { Catalogue } from './catalogue.ts'
import { readArguments, type Token } from './parse.ts'

/** The kind of text. A `hint` says what to do next, so its words are more likely to be commands. */
export type ProseKind = 'hint' | 'text'

interface LineInProse {
  line: string
  start: number
  /** Whether the command fills a whole clause after a colon, so that none of its words can belong to the sentence. */
  isSetOff: boolean
}

/** Matches a word that could start a command. A word after `quorum` is a subcommand of the CLI instead. */
const wordPattern = /(?<=^|[\s(])(?<!\bquorum )[a-z]+(?=$|[\s.,;)])/g
/**
 * Matches the end of a clause: punctuation, a bracket or backtick, a separator such as ` —`, or the end of the text.
 */
const clauseEnd = /[.,;](?:\s|$)|[()`]| [·—→]|\s{2,}|\s*$/
/** Words that mark a report, such as "cluster join failed", rather than a command. */
const reportWords = / (?:failed|aborted|timed|is|was|has)\b/
/** Commands that are more common as ordinary values, as in `link: down`. */
const ordinaryWords = ['down', 'hello', 'language', 'quorum']
const maxWords = 16

/** Returns the English commands in one line of text, with their positions. */
export function findLinesInProse(row: string, kind: ProseKind, catalogue: Catalogue): LineInProse[] {
  const found: LineInProse[] = []
  let end = 0

  for (const { 0: word, index: start } of row.matchAll(wordPattern)) {
    if (start < end) continue
    const before = row.slice(0, start)
    const isSingleWordCommand = catalogue.get(word)?.path === word && !ordinaryWords.includes(word)
    if (!catalogue.groups.has(word) && !isSingleWordCommand) continue

    const rest = row.slice(start)
    const clause = rest.slice(0, rest.search(clauseEnd))
    const line = reportWords.test(clause) ? undefined : findLongestCommand(clause, catalogue)
    if (line === undefined) continue
    if (isSingleWordCommand && !isAnnounced(line, before, kind)) continue

    found.push({ line, start, isSetOff: before.endsWith(': ') && line === clause })
    end = start + line.length
  }
  return found
}

/**
 * Returns whether the preceding text introduces a command. We require this for one-word commands, which could also be
 * names, as in `Guests: status, web1`.
 */
function isAnnounced(line: string, before: string, kind: ProseKind): boolean {
  // Accept it after `/pve` or a Spanish introduction, such as "comando", "Mira:" (see) or "Para …:" (to …).
  if (/(?:\/pve|\bcomando|\bMira:|\bPara [^:.]+:) $/.test(before)) return true
  // In a hint, it may also start a sentence or follow a colon. In other text, it needs arguments too, and must follow a
  // colon or ", o" (or).
  if (kind === 'hint') return /(?:^|[:.] )$/.test(before)
  return line.includes(' ') && /(?::|, o) $/.test(before)
}

/** Returns the longest prefix of the clause that parses as a command with its arguments. */
function findLongestCommand(clause: string, catalogue: Catalogue): string | undefined {
  const tokens = clause.split(' ', maxWords).map((text): Token => ({ text, quoted: false, endsQuoted: false }))
  const found = catalogue.findExact(tokens)
  if (!found) return undefined

  const pathLength = tokens.length - found.rest.length
  let count = found.rest.length
  while (count > 0 && readArguments(found.rest.slice(0, count), found.entry.command).faults.length > 0) count -= 1
  return clause.split(' ', pathLength + count).join(' ')
}
