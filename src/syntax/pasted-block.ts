/**
 * Splits a chat message that contains several pasted commands into separate command lines. For example,
 * `/pve vm start web1 /pve ha add web1` contains two. In this file, a "line" is one command, and a "row" is the text
 * between two line breaks.
 *
 * A pasted block rarely arrives as it was copied. Slack and Discord strip the first `/pve`, and a single-row input
 * field turns line breaks into spaces. So a `/pve` in the middle of a row can also start a command, unless it is inside
 * quotes, a free-text argument or a sentence. When in doubt we treat it as text, because a command that the user only
 * mentions must not run.
 *
 * The web chat doesn't need `/pve`, so there a row that reads like a command starts one too.
 *
 * Prose between the commands, such as "Then give it more cores:", is skipped and returned separately.
 */
import { editDistance } from '../core/closest-matches.ts'
import { normalizeWord } from '../core/normalize-word.ts'
import type { Catalogue, Found } from './catalogue.ts'
import { readArguments } from './parse.ts'
import { unwrapLine, withoutInvisible } from './pasted.ts'
import { maxLineLength, type Token, tryTokenize } from './tokenize.ts'
import { isFreeText } from './typed-value.ts'

/** The maximum number of commands in a block. A longer block is rejected as a whole. */
export const maxBlockLines = 10

/** Matches a `/pve` that follows other text, possibly after an opening quote or a formatting character. */
const laterPrefix = /\S\s+[\p{Cf}`*_"'“‘«]*\/pve\s/iu
/** Matches a Markdown code fence, including a language name such as `sh`. */
const fence = /```(?:[\w-]+(?=\r?\n| +[/#$]))?/g
const quotation = /```[^`]*```|"[^"]*"|'[^']*'|[“”„][^“”]*[“”]|‘[^’]*’|«[^»]*»|`[^`]*`/.source
/** Matches one word, including any quoted parts as `tokenize` sees them, or a whole command in bold. */
const wordPattern = new RegExp(`\\*+/pve [^*\\n]+\\*+|(?:(?<![^\\s:=])(?:${quotation})|\\S)+`, 'gi')
/** Matches a whole command in bold, backticks or quotes, such as `"/pve vm start web1"`, and captures the command. */
const wrappedLine = /^(?:\*+|[`"'“‘«])(\/pve\s[\s\S]*?)(?:\*+|[`"'”’»])[.,;]?$/i
/**
 * Matches the marks between the commands of a list, a block quote or a shell script, such as `-`, `1.`, `>` or `&&`.
 */
const separator = /^(?:>+|[-*+•◦–$;]|&&|\d{1,2}[.)])$/
const commentMark = /^(?:#+|\/\/)$/
const capitalized = /^[¿¡]?\p{Lu}/u
/** Matches text that ends like a sentence or heading, or that has three or more words and starts with a capital. */
const sentence = /[.:!?][*_]*$|^[¿¡]?\p{Lu}\p{Ll}*,?(?: \S+){2}/u
const wholeSentence = /^[¿¡]?\p{Lu}.*[.:!?]$/u
/** Matches `memory:2G`, `memory: 2G` and `--force`, but not `Note: wait` or a URL. */
const namedArgument = /^(?:(?:--|—|–)\p{L}|\p{Ll}[\p{L}\d_-]*[:=](?!\/\/)|[\p{L}\d_-]+[:=][^/*_])/u
/** English and Spanish words that introduce a command in a sentence ("try /pve …") and never end a command. */
const introducingWords = new Set(
  `and or then but not after before if when while than of about with to the does did do is was would will can cannot
   use try type ran like vs y o luego pero despues antes cuando que de con sobre el hace usa ejecuta`.split(/\s+/),
)

interface Word {
  text: string
  /** The word's offset in the message. */
  start: number
  beginsRow: boolean
}

interface BlockOptions {
  /** Whether a row may start a command without `/pve`. */
  hasOptionalPrefix?: boolean
}

interface Block {
  lines: string[]
  /** The prose that was found between and after the commands. */
  skipped: string[]
}

/**
 * Returns the commands in a pasted block, without bullets and comments. A message that doesn't contain at least two
 * commands is returned unchanged, as a single line.
 */
export function splitBlock(text: string, catalogue: Catalogue, { hasOptionalPrefix }: BlockOptions = {}): Block {
  const whole: Block = { lines: [text], skipped: [] }
  const mayHaveBareRows = hasOptionalPrefix === true && text.includes('\n')
  const hasLaterPrefix = text.length <= maxLineLength && laterPrefix.test(text)
  if (text.length > maxLineLength || !(hasLaterPrefix || mayHaveBareRows)) return whole

  const isFenced = /^[\s\p{Cf}]*(?:\/pve\s+)?```/iu.test(text)
  const block = new BlockReader(isFenced ? text.replace(fence, ' ') : text, catalogue, mayHaveBareRows).read()
  if (block.lines.length <= 1) return whole

  // Without any `/pve` to go by, a message that starts with a sentence is not a block.
  return hasLaterPrefix || isCommandRow(block.lines[0]!, catalogue) ? block : whole
}

/**
 * Returns whether a row is a command rather than a sentence. A row that starts with two words of a command counts even
 * with a typo or surplus words, so that its block is rejected instead of run without it.
 */
function isCommandRow(row: string, catalogue: Catalogue): boolean {
  if (sentence.test(row)) return false

  const tokens = readTokens(row)
  const found = catalogue.findExact(tokens)
  if (found && !listSyntaxErrors(found).includes('left-over')) return true

  const name = tokens.slice(0, 2).map(({ text }) => normalizeWord(text))
  const spellings = name.length < 2 ? [] : [...catalogue.spellings.keys()].filter((words) => words.includes(' '))
  return spellings.some((spelling) => isWithinOneTypo(name.join(' '), spelling))
}

/** Walks through a message word by word, sorting the words into commands, comments and prose. */
class BlockReader {
  readonly #text: string
  readonly #catalogue: Catalogue
  readonly #words: readonly Word[]
  /** Whether the message still has its line breaks. */
  readonly #hasRows: boolean
  readonly #mayHaveBareRows: boolean
  readonly #lines: string[] = []
  readonly #skipped: string[] = []
  /** The index of the current word in `#words`. */
  #position = 0

  constructor(text: string, catalogue: Catalogue, mayHaveBareRows: boolean) {
    this.#text = text
    this.#mayHaveBareRows = mayHaveBareRows
    this.#catalogue = catalogue
    this.#words = listWords(text)
    this.#hasRows = this.#words.slice(1).some(({ beginsRow }) => beginsRow)
  }

  /** Parses the whole message. Returns no lines if it turns out to be prose rather than a block of commands. */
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
        const isAnnounced = isPrefix(word) || this.#startsBareRow(this.#position)
        const line = this.#takeLine()
        // Otherwise only the first command may be missing its `/pve`, which the chat platform may have stripped.
        const hasLostPrefix = (): boolean => this.#lines.length === 0 && this.#resemblesCommand(readTokens(line))
        if (!isAnnounced && !hasLostPrefix()) return { lines: [], skipped: [] }
        this.#lines.push(line)
      }
    }
    return { lines: this.#lines, skipped: this.#skipped }
  }

  /**
   * Returns whether prose starts at the current word, after a finished command. A command that is only missing its
   * `/pve` doesn't count as prose.
   */
  #isProseAfterLine(): boolean {
    if (this.#lines.length === 0 || isPrefix(this.#words[this.#position])) return false
    if (this.#startsBareRow(this.#position)) return false

    const prose = this.#findProse(this.#position)
    return prose !== undefined && !this.#isBareCommand(prose.text)
  }

  /** Returns whether the word at `position` starts a row that is a command without `/pve`, where that is allowed. */
  #startsBareRow(position: number): boolean {
    const row = this.#mayHaveBareRows && this.#hasRows ? this.#findProse(position) : undefined
    // Leave out a comment at the end of the row, which may read like a sentence.
    return row !== undefined && isCommandRow(row.text.replace(/\s(?:#+|\/\/)\s.*/, ''), this.#catalogue)
  }

  /** Returns whether a row without `/pve` starts at the current word, and ends the command `line`. */
  #endsBeforeBareRow(line: string): boolean {
    if (!this.#words[this.#position]!.beginsRow) return false

    let position = this.#position
    while (separator.test(this.#words[position]?.text ?? '')) position += 1
    if (position === this.#words.length || !this.#startsBareRow(position)) return false

    // The row is text if it may belong to a note, which can mention commands.
    const found = this.#catalogue.findExact(readTokens(line))
    return !line.endsWith(':') && !(found && endsInFreeText(found))
  }

  #skipProse(): void {
    const { text, end } = this.#findProse(this.#position)!
    this.#skipped.push(text)
    this.#position = end
  }

  /**
   * Returns the prose that would start at `position` and the index of the first word after it, or `undefined` if prose
   * can't start there.
   *
   * If the message has line breaks, the prose is the rest of the row, and only list marks may precede it. Otherwise it
   * must be a whole sentence that runs up to the next command, the next comment or the end of the message.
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

  /** Returns whether `text` is a command without its `/pve`, rather than a sentence that starts like one. */
  #isBareCommand(text: string): boolean {
    const found = this.#catalogue.findExact(readTokens(text.replace(/^\d{1,2}[.)]\s/, '')))
    return found !== undefined && !sentence.test(text) && !listSyntaxErrors(found).includes('left-over')
  }

  /** Returns whether prose starts at the current word, rather than more arguments of the command at offset `start`. */
  #isProseInsideLine(start: number): boolean {
    const word = this.#words[this.#position]!
    const mayBegin = this.#hasRows ? word.beginsRow : capitalized.test(word.text)
    const prose = mayBegin ? this.#findProse(this.#position) : undefined
    if (!prose || namedArgument.test(word.text) || this.#isBareCommand(prose.text)) return false

    const line = this.#text.slice(start, word.start).trimEnd()
    const found = this.#catalogue.findExact(readTokens(line))
    // End a mistyped command with its row too, so that the error message is only about that command.
    if (!found) return this.#hasRows && sentence.test(prose.text) && this.#resemblesCommand(readTokens(line))
    // The command continues after a trailing comma, colon or backslash, or if it ends in free text.
    if (/[,:\\]$/.test(line) || endsInFreeText(found)) return false

    const addsSyntaxError = (more: string): boolean => {
      const longer = this.#catalogue.findExact(readTokens(`${line} ${more}`))
      return longer === undefined || listSyntaxErrors(longer).length > listSyntaxErrors(found).length
    }
    // A new row is prose if it reads like a sentence, or if the command can't take it as arguments.
    if (this.#hasRows) return sentence.test(prose.text) || addsSyntaxError(prose.text)
    // Within a row, a capitalized word may also be a value, like `Pre2` in `vm snapshot web1 Pre2 Then stop it:`.
    return !listSyntaxErrors(found).includes('left-over') && addsSyntaxError(word.text)
  }

  /** Returns whether the current word is an extra `/pve` that the user typed before pasting the block. */
  #isDoubledPrefix(): boolean {
    return isPrefix(this.#words[this.#position]) && this.#isBoundary(this.#position + 1)
  }

  /**
   * Skips a comment, which ends with its row. If the message has no line breaks, the comment ends at the next `/pve`,
   * unless that command is commented out (`# /pve …`) or only mentioned (`# then run /pve …`).
   */
  #skipComment(): void {
    for (this.#position += 1; this.#position < this.#words.length; this.#position += 1) {
      const word = this.#words[this.#position]!
      const before = this.#words[this.#position - 1]!
      const isMentioned = commentMark.test(before.text) || before.text === 'run' || isIntroducingWord(before.text)
      if (this.#hasRows ? word.beginsRow : isPrefix(word) && !isMentioned) return
    }
  }

  /** Consumes and returns the command that starts at the current word. */
  #takeLine(): string {
    const { start } = this.#words[this.#position]!
    // Once a `/pve` or comment mark turns out to be part of this command's text, we stop looking for the command's end
    // until this point.
    let textUntil: 'end-of-row' | 'end-of-message' | undefined

    for (this.#position += 1; this.#position < this.#words.length; this.#position += 1) {
      const word = this.#words[this.#position]!
      const isText = textUntil === 'end-of-message' || (textUntil === 'end-of-row' && !word.beginsRow)
      if (isText) continue

      const line = this.#text.slice(start, word.start).trimEnd()
      if (!this.#isBoundary(this.#position)) {
        if (this.#endsBeforeBareRow(line) || this.#isProseInsideLine(start)) return line
        continue
      }

      // A trailing colon makes the remaining rows part of this command, as in "incident note I have tried:" followed by
      // a list of commands.
      const announcesRows = word.beginsRow && line.endsWith(':')
      if (announcesRows) textUntil = 'end-of-message'
      else if (word.beginsRow || this.#endsInsideRow(line)) return line
      else textUntil = 'end-of-row'
    }
    return this.#text.slice(start).trimEnd()
  }

  /**
   * Returns whether a comment or another command seems to start at `position`, possibly after up to three list marks,
   * as in `> 1. /pve`.
   */
  #isBoundary(position: number): boolean {
    const words = this.#words.slice(position, position + 4)
    const word = words.find(({ text }) => !separator.test(text))
    if (!word) return false

    // Ignore marks at the end of the previous row. For example, the `2.` in `cores: 2.` is not a list number.
    const { beginsRow } = words[0]!
    if (!beginsRow && words.slice(0, words.indexOf(word) + 1).some((each) => each.beginsRow)) return false
    return isPrefix(word) || isComment(word) || (beginsRow && wrappedLine.test(word.text))
  }

  /**
   * Returns whether the command `line` is finished, so that a `/pve` or comment mark after it in the same row starts
   * something new.
   */
  #endsInsideRow(line: string): boolean {
    const tokens = readTokens(line)
    const last = tokens.at(-1)
    if (!last || (!last.endsQuoted && (isIntroducingWord(last.text) || last.text.endsWith(':')))) return false

    const isFirst = this.#lines.length === 0
    // A single row that ends with `?` is a question that only mentions the commands.
    if (isFirst && !this.#hasRows && this.#text.trimEnd().endsWith('?')) return false

    const found = this.#catalogue.findExact(tokens)
    if (found) return !continuesAsText(found)
    return !isFirst || this.#resemblesCommand(tokens)
  }

  /** Returns whether the tokens start with a command, a command group such as `vm`, or a command with one typo. */
  #resemblesCommand(tokens: readonly Token[]): boolean {
    if (this.#catalogue.findExact(tokens)) return true

    const words = tokens.map(({ text }) => normalizeWord(text))
    if (words.length === 0 || words.some(isIntroducingWord)) return false
    if (this.#catalogue.groupNamed(words[0]!)) return true

    const names = [words[0]!, words.slice(0, 2).join(' ')]
    return [...this.#catalogue.spellings.keys()].some((spelling) =>
      names.some((name) => isWithinOneTypo(name, spelling)),
    )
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
const isIntroducingWord = (word: string): boolean => introducingWords.has(normalizeWord(word))

function isWithinOneTypo(typed: string, spelling: string): boolean {
  // A single typo leaves the first or last character intact, which is cheaper to check than the edit distance.
  const sharesEnd = typed[0] === spelling[0] || typed.at(-1) === spelling.at(-1)
  return sharesEnd && Math.abs(typed.length - spelling.length) <= 1 && editDistance(typed, spelling) <= 1
}

/** Returns the tokens after `/pve`, or an empty list if the line can't be tokenized because of an unclosed quote. */
function readTokens(line: string): Token[] {
  const tokens = tryTokenize(unwrapLine(line).replace(/^\//, ''))
  return Array.isArray(tokens) ? tokens : []
}

/** Returns the codes of the syntax errors in a command's arguments, such as `left-over` for surplus words. */
const listSyntaxErrors = ({ entry, rest }: Found): string[] =>
  readArguments(rest, entry.command).faults.map(({ code }) => code)

/** Returns whether the command ends in an unquoted free-text argument, which may continue in the next row. */
const endsInFreeText = ({ entry, rest }: Found): boolean =>
  isFreeText(entry.command.positionals?.at(-1) ?? '') && !rest.at(-1)?.endsQuoted

/** Returns whether the next word would be part of a free-text argument, a sentence, or `help /pve vm stop`. */
function continuesAsText({ entry, rest }: Found): boolean {
  if (entry.path === 'help') return rest.length === 0

  const { faults, uses } = readArguments(rest, entry.command)
  if (faults.some(({ code }) => code === 'left-over')) return true

  const last = rest.at(-1)
  const lastName = last && uses.get(last)?.argument.name
  if (last && lastName !== undefined && isFreeText(lastName)) return !last.endsQuoted
  return isFreeText(entry.command.positionals?.at(-1) ?? '')
}
