/**
 * Finds commands in ordinary text, such as `node wake pve2` in "To power it on: node wake pve2."
 *
 * Many of Quorum's texts name commands without any markup, but these must be recognized to be translated or offered as
 * buttons. Many command words are also plain words (`node`, `status`), so a candidate counts only if the parser accepts
 * it and its clause does not read like a report.
 */
import type { Catalogue } from './catalogue.ts'
import { readArguments, type Token } from './parse.ts'

/** A hint is about what to do next, so a word in it is more likely a command than in other text. */
export type ProseKind = 'hint' | 'text'

interface LineInProse {
  line: string
  start: number
  /** It stands between a colon and the end of its clause, so that no word of it belongs to the sentence. */
  isSetOff: boolean
}

/** A word that can begin a command. After `quorum` it is a subcommand of the executable. */
const wordPattern = /(?<=^|[\s(])(?<!\bquorum )[a-z]+(?=$|[\s.,;)])/g
const clauseEnd = /[.,;](?:\s|$)|[()`]| [·—→]|\s{2,}|\s*$/
/** These words tell a report such as `cluster join failed` from a command. */
const reportWords = / (?:failed|aborted|timed|is|was|has)\b/
/** As values, these are more common than as commands: `link: down`. */
const ordinaryWords = ['down', 'hello', 'language', 'quorum']
const maxWords = 16

/** The English commands in one row of prose: `To power it on: node wake pve2.` */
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

/** A command of one word can also be a name, as in `Guests: status, web1`, so the words before it must announce a command. */
function isAnnounced(line: string, before: string, kind: ProseKind): boolean {
  if (/(?:\/pve|\bcomando|\bMira:|\bPara [^:.]+:) $/.test(before)) return true
  if (kind === 'hint') return /(?:^|[:.] )$/.test(before)
  return line.includes(' ') && /(?::|, o) $/.test(before)
}

/** The most words from the beginning of a clause that are a command with its arguments. */
function findLongestCommand(clause: string, catalogue: Catalogue): string | undefined {
  const tokens = clause.split(' ', maxWords).map((text): Token => ({ text, quoted: false, endsQuoted: false }))
  const found = catalogue.findExact(tokens)
  if (!found) return undefined

  const pathLength = tokens.length - found.rest.length
  let count = found.rest.length
  while (count > 0 && readArguments(found.rest.slice(0, count), found.entry.command).faults.length > 0) count -= 1
  return clause.split(' ', pathLength + count).join(' ')
}
