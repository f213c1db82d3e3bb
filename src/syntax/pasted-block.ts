/**
 * Splits a message that holds several commands into its lines: `/pve vm start web1 /pve ha add web1` has two.
 *
 * A block seldom arrives as it was copied. Slack and Discord take the first `/pve` for themselves, and an input of one
 * row turns line breaks into spaces. So a `/pve` in the middle of a row can begin a line too, unless it is in quotes, a
 * note or a sentence. In doubt it stays text, because a command that somebody only mentions must not run.
 *
 * Prose between the commands, such as "Then give it more cores:", is skipped and returned separately.
 */
import { editDistance } from '../core/closest-matches.ts'
import { normalizeWord } from '../core/normalize-word.ts'
import type { Catalogue, Found } from './catalogue.ts'
import { readArguments } from './parse.ts'
import { unwrapLine, withoutInvisible } from './pasted.ts'
import { maxLineLength, type Token, tokenize } from './tokenize.ts'
import { isFreeText } from './typed-value.ts'

/** A longer block is refused as a whole. */
export const maxBlockLines = 10

const laterPrefix = /\S\s+[\p{Cf}`*_"'“‘«]*\/pve\s/iu
const fence = /```(?:[\w-]+(?=\r?\n| +[/#$]))?/g
const quotation = /```[^`]*```|"[^"]*"|'[^']*'|[“”„][^“”]*[“”]|‘[^’]*’|«[^»]*»|`[^`]*`/.source
/** A line in bold, or a word with the quotations that `tokenize` would find in it. */
const wordPattern = new RegExp(`\\*+/pve [^*\\n]+\\*+|(?:(?<![^\\s:=])(?:${quotation})|\\S)+`, 'gi')
const wrappedLine = /^(?:\*+|[`"'“‘«])(\/pve\s[\s\S]*?)(?:\*+|[`"'”’»])[.,;]?$/i
/** What stands between the lines of a list, a quotation or a shell script. */
const separator = /^(?:>+|[-*+•◦–$;]|&&|\d{1,2}[.)])$/
const commentMark = /^(?:#+|\/\/)$/
const capitalized = /^[¿¡]?\p{Lu}/u
/** Text that ends like a sentence or a heading, or that has several words and begins with a capital letter. */
const sentence = /[.:!?][*_]*$|^[¿¡]?\p{Lu}\p{Ll}*,?(?: \S+){2}/u
const wholeSentence = /^[¿¡]?\p{Lu}.*[.:!?]$/u
/** `memory:2G`, `memory: 2G` or `--force`, but neither `Note: wait` nor a link. */
const namedArgument = /^(?:(?:--|—|–)\p{L}|\p{Ll}[\p{L}\d_-]*[:=](?!\/\/)|[\p{L}\d_-]+[:=][^/*_])/u
/** Words that lead to a command in a sentence, and that end no command. */
const leadingWords = new Set(
  `and or then but not after before if when while than of about with to the does did do is was would will can cannot
   use try type ran like vs y o luego pero despues antes cuando que de con sobre el hace usa ejecuta`.split(/\s+/),
)

interface Word {
  text: string
  start: number
  beginsRow: boolean
}

interface Block {
  lines: string[]
  /** The prose between and after the lines. */
  skipped: string[]
}

/** Returns the lines of a block, without bullets and comments. Any other message is returned as one line. */
export function splitBlock(text: string, catalogue: Catalogue): Block {
  const whole: Block = { lines: [text], skipped: [] }
  if (text.length > maxLineLength || !laterPrefix.test(text)) return whole

  const isFenced = /^[\s\p{Cf}]*(?:\/pve\s+)?```/iu.test(text)
  const block = new BlockReader(isFenced ? text.replace(fence, ' ') : text, catalogue).read()
  return block.lines.length > 1 ? block : whole
}

class BlockReader {
  readonly #text: string
  readonly #catalogue: Catalogue
  readonly #words: readonly Word[]
  readonly #hasRows: boolean
  readonly #lines: string[] = []
  readonly #skipped: string[] = []
  #position = 0

  constructor(text: string, catalogue: Catalogue) {
    this.#text = text
    this.#catalogue = catalogue
    this.#words = listWords(text)
    this.#hasRows = this.#words.slice(1).some(({ beginsRow }) => beginsRow)
  }

  /** Returns no line if the message is prose. */
  read(): Block {
    for (let word = this.#words[0]; word; word = this.#words[this.#position]) {
      const wrapped = wrappedLine.exec(word.text)?.[1]
      if (wrapped !== undefined) {
        this.#lines.push(wrapped)
        this.#position += 1
      } else if (isComment(word)) {
        this.#skipComment()
      } else if (separator.test(word.text) || this.#isDoubledPrefix()) {
        this.#position += 1
      } else if (this.#isProseAfterLine()) {
        this.#skipProse()
      } else {
        const line = this.#takeLine()
        const hasLostPrefix = (): boolean => this.#lines.length === 0 && this.#resemblesCommand(readTokens(line))
        if (!isPrefix(word) && !hasLostPrefix()) return { lines: [], skipped: [] }
        this.#lines.push(line)
      }
    }
    return { lines: this.#lines, skipped: this.#skipped }
  }

  /** Whether prose begins here, after a line that has ended. A command that only lacks its `/pve` is no prose. */
  #isProseAfterLine(): boolean {
    if (this.#lines.length === 0 || isPrefix(this.#words[this.#position])) return false

    const prose = this.#findProse(this.#position)
    return prose !== undefined && !this.#isBareCommand(prose.text)
  }

  #skipProse(): void {
    const { text, end } = this.#findProse(this.#position)!
    this.#skipped.push(text)
    this.#position = end
  }

  /**
   * Returns the text that would be skipped from this word on: the rest of its row, if only marks are before it. Without
   * rows, it is a sentence that begins with a capital letter and ends right before the next command.
   */
  #findProse(position: number): { text: string; end: number } | undefined {
    const words = this.#words
    let end = position + 1
    while (end < words.length && !(this.#hasRows ? words[end]!.beginsRow : this.#isBoundary(end))) end += 1
    const text = this.#text.slice(words[position]!.start, words[end]?.start).trimEnd()

    if (!this.#hasRows) return wholeSentence.test(text) ? { text, end } : undefined

    const rowStart = words.findLastIndex(({ beginsRow }, index) => beginsRow && index <= position)
    const beginsRow = words.slice(rowStart, position).every((word) => separator.test(word.text))
    return beginsRow ? { text, end } : undefined
  }

  #isBareCommand(text: string): boolean {
    const found = this.#catalogue.findExact(readTokens(text.replace(/^\d{1,2}[.)]\s/, '')))
    return found !== undefined && !sentence.test(text) && !listFaults(found).includes('left-over')
  }

  /** Whether prose begins at this word, as opposed to further arguments of the line that began at `start`. */
  #isProseInsideLine(start: number): boolean {
    const word = this.#words[this.#position]!
    const mayBegin = this.#hasRows ? word.beginsRow : capitalized.test(word.text)
    const prose = mayBegin ? this.#findProse(this.#position) : undefined
    if (!prose || namedArgument.test(word.text) || this.#isBareCommand(prose.text)) return false

    const line = this.#text.slice(start, word.start).trimEnd()
    const found = this.#catalogue.findExact(readTokens(line))
    // A mistyped command still ends with its row, so that the refusal is about that command alone.
    if (!found) return this.#hasRows && sentence.test(prose.text) && this.#resemblesCommand(readTokens(line))
    if (/[,:\\]$/.test(line) || takesNote(found)) return false

    const addsFault = (more: string): boolean => {
      const longer = this.#catalogue.findExact(readTokens(`${line} ${more}`))
      return longer === undefined || listFaults(longer).length > listFaults(found).length
    }
    if (this.#hasRows) return sentence.test(prose.text) || addsFault(prose.text)
    // Inside a row, a capitalized word may also be a value, as `Pre2` is in `vm snapshot web1 Pre2 Then stop it:`.
    return !listFaults(found).includes('left-over') && addsFault(word.text)
  }

  /** Somebody has typed `/pve` and pasted the block behind it. */
  #isDoubledPrefix(): boolean {
    return isPrefix(this.#words[this.#position]) && this.#isBoundary(this.#position + 1)
  }

  /** Without rows, a comment ends at the next command that it neither disables (`# /pve …`) nor mentions. */
  #skipComment(): void {
    for (this.#position += 1; this.#position < this.#words.length; this.#position += 1) {
      const word = this.#words[this.#position]!
      const before = this.#words[this.#position - 1]!
      const isMentioned = commentMark.test(before.text) || before.text === 'run' || leadsOn(before.text)
      if (this.#hasRows ? word.beginsRow : isPrefix(word) && !isMentioned) return
    }
  }

  #takeLine(): string {
    const { start } = this.#words[this.#position]!
    let textUntil: 'end-of-row' | 'end-of-message' | undefined

    for (this.#position += 1; this.#position < this.#words.length; this.#position += 1) {
      const word = this.#words[this.#position]!
      const isText = textUntil === 'end-of-message' || (textUntil === 'end-of-row' && !word.beginsRow)
      if (isText) continue

      const line = this.#text.slice(start, word.start).trimEnd()
      if (!this.#isBoundary(this.#position)) {
        if (this.#isProseInsideLine(start)) return line
        continue
      }

      // As in "incident note I have tried:", with the commands below it.
      const announcesRows = word.beginsRow && line.endsWith(':')
      if (announcesRows) textUntil = 'end-of-message'
      else if (word.beginsRow || this.#endsInsideRow(line)) return line
      else textUntil = 'end-of-row'
    }
    return this.#text.slice(start).trimEnd()
  }

  /** Whether a comment or another line seems to begin at this word, perhaps behind a few marks, as in `> 1. /pve`. */
  #isBoundary(position: number): boolean {
    const words = this.#words.slice(position, position + 4)
    const word = words.find(({ text }) => !separator.test(text))
    if (!word) return false

    // The `2.` of `cores: 2.` at the end of a row numbers nothing.
    const { beginsRow } = words[0]!
    if (!beginsRow && words.slice(0, words.indexOf(word) + 1).some((each) => each.beginsRow)) return false
    return isPrefix(word) || isComment(word) || (beginsRow && wrappedLine.test(word.text))
  }

  #endsInsideRow(line: string): boolean {
    const tokens = readTokens(line)
    const last = tokens.at(-1)
    if (!last || (!last.endsQuoted && (leadsOn(last.text) || last.text.endsWith(':')))) return false

    const isFirst = this.#lines.length === 0
    if (isFirst && !this.#hasRows && this.#text.trimEnd().endsWith('?')) return false

    const found = this.#catalogue.findExact(tokens)
    if (found) return !continuesAsText(found)
    return !isFirst || this.#resemblesCommand(tokens)
  }

  #resemblesCommand(tokens: readonly Token[]): boolean {
    if (this.#catalogue.findExact(tokens)) return true

    const words = tokens.map(({ text }) => normalizeWord(text))
    if (words.length === 0 || words.some(leadsOn)) return false
    if (this.#catalogue.groupNamed(words[0]!)) return true

    const names = [words[0]!, words.slice(0, 2).join(' ')]
    return [...this.#catalogue.spellings.keys()].some((spelling) => names.some((name) => isOneSlipFrom(name, spelling)))
  }
}

function listWords(text: string): Word[] {
  let end = 0
  return [...text.matchAll(wordPattern)].map(({ 0: word, index: start }) => {
    const beginsRow = end === 0 || /[\n\r\u2028]/.test(text.slice(end, start))
    end = start + word.length
    return { text: withoutInvisible(word), start, beginsRow }
  })
}

const isPrefix = (word: Word | undefined): boolean => word?.text.toLowerCase() === '/pve'
const isComment = ({ text, beginsRow }: Word): boolean => commentMark.test(text) || (beginsRow && text.startsWith('#'))
const leadsOn = (word: string): boolean => leadingWords.has(normalizeWord(word))

function isOneSlipFrom(typed: string, spelling: string): boolean {
  // One slip leaves one of the ends as it was, which is cheaper to see than the distance.
  const sharesEnd = typed[0] === spelling[0] || typed.at(-1) === spelling.at(-1)
  return sharesEnd && Math.abs(typed.length - spelling.length) <= 1 && editDistance(typed, spelling) <= 1
}

/** The tokens behind `/pve`, or none if a quote is left open. */
function readTokens(line: string): Token[] {
  try {
    return tokenize(unwrapLine(line).replace(/^\//, ''))
  } catch {
    return []
  }
}

const listFaults = ({ entry, rest }: Found): string[] =>
  readArguments(rest, entry.command).faults.map(({ code }) => code)

/** Whether the line ends in a note without quotes, which may go on in the next row. */
const takesNote = ({ entry, rest }: Found): boolean =>
  isFreeText(entry.command.positionals?.at(-1) ?? '') && !rest.at(-1)?.endsQuoted

/** Whether the next word would be part of a note, of a sentence, or of `help /pve vm stop`. */
function continuesAsText({ entry, rest }: Found): boolean {
  if (entry.path === 'help') return rest.length === 0

  const { faults, uses } = readArguments(rest, entry.command)
  if (faults.some(({ code }) => code === 'left-over')) return true

  const last = rest.at(-1)
  const lastName = last && uses.get(last)?.argument.name
  if (last && lastName !== undefined && isFreeText(lastName)) return !last.endsQuoted
  return isFreeText(entry.command.positionals?.at(-1) ?? '')
}
