/**
 * The registry of all commands and workers, which finds a command by any of the ways in which it can be typed.
 *
 * A command's name comes from its file path, so commands/vm/start.ts is `vm start`. Both its group (`vm`) and its verb
 * can have English and Spanish aliases, and we index every combination without accents. The spelling that a user
 * chooses also tells us which language to reply in.
 *
 * This only finds exact spellings. Typos and free-text sentences are handled by src/dialog/resolver.
 */
import type { Aliases, Command, Group } from '../core/command.ts'
import type { Language } from '../core/language.ts'
import { normalizeWord } from '../core/normalize-word.ts'
import { spanishMiddleWords } from '../core/spanish-words.ts'
import type { Worker } from '../core/worker.ts'
import type { Token } from './parse.ts'
import { cleanName, withoutPunctuation } from './pasted.ts'

export interface Entry {
  /** The command's name, such as `vm create`, `ct start`, `access realm list` or `help`. */
  path: string
  /** The first word of the path, if it has several. */
  group?: string
  command: Command
  /**
   * The path that the command's file defines. It differs for a command in several groups: for `ct start` it is
   * `vm start`.
   */
  file: string
  /** Set if the command is in several groups, like `vm start` and `ct start`. */
  isInSeveralGroups?: true
}

/** One way to type a command. */
export interface Spelling {
  /** The spelling as it is displayed, with accents, such as `simulacro ejecutar`. */
  text: string
  entry: Entry
  /** The language of the words. Omitted for the command's own name and its English aliases. */
  language?: Language
}

/** The command at the start of a line, and the remaining tokens. */
export interface Found {
  entry: Entry
  rest: readonly Token[]
  language?: Language
}

interface GroupName {
  name: string
  /** The language of the word that matched. Omitted for the group's own name and its English aliases. */
  language?: Language
}

export class Catalogue {
  readonly entries: readonly Entry[]
  readonly groups: ReadonlyMap<string, Group>
  /** All spellings, keyed by their text without accents. */
  readonly spellings: ReadonlyMap<string, Spelling>
  readonly #byPath: ReadonlyMap<string, Entry>
  readonly #groupNames: ReadonlyMap<string, GroupName>
  readonly #workers: ReadonlyMap<string, Worker>
  readonly #workerNames: ReadonlyMap<Worker, string>

  constructor(parts: {
    commands: ReadonlyMap<string, Command>
    groups: ReadonlyMap<string, Group>
    workers: ReadonlyMap<string, Worker>
  }) {
    this.entries = listEntries(parts.commands, parts.groups)
    this.groups = parts.groups
    this.spellings = indexSpellings(this.entries, parts.groups)
    this.#byPath = new Map(this.entries.map((entry) => [entry.path, entry]))
    this.#groupNames = indexGroupNames(this.entries, parts.groups)
    this.#workers = parts.workers
    this.#workerNames = new Map([...parts.workers].map(([name, worker]) => [worker, name]))
  }

  /**
   * Returns the command with this path or alias. Stored jobs and cards may use an alias, such as `host wake` for
   * `node wake`.
   */
  get(path: string): Entry | undefined {
    return this.#byPath.get(path) ?? this.spellings.get(normalizeWord(path))?.entry
  }

  /** Returns the command for a path that is known to exist. Throws if it doesn't. */
  commandAt(path: string): Command {
    const entry = this.get(path)
    if (!entry) throw new Error(`there is no command ${path}`)
    return entry.command
  }

  /** Returns every way to type a command, starting with its path. */
  namesOf(entry: Entry): string[] {
    return listSpellings(entry, this.groups).map(({ text }) => text)
  }

  /** Looks up a group by name or alias. For `nodo`, this returns the name `node` and the language Spanish. */
  groupNamed(word: string): GroupName | undefined {
    return this.#groupNames.get(normalizeWord(word))
  }

  /** Returns a command's aliases, each prefixed with the group's English name, such as `vm crear`. */
  aliasesOf({ path, command }: Entry): string[] {
    const before = path.split(' ').slice(0, -1)
    return Object.values(listAliases(command)).flatMap((words) => words.map((word) => [...before, word].join(' ')))
  }

  worker(name: string): Worker | undefined {
    return this.#workers.get(name)
  }

  workerName(worker: Worker): string {
    const name = this.#workerNames.get(worker)
    if (name === undefined) throw new Error('a command asked for a worker that is not in workers/')
    return name
  }

  /** Finds the command at the start of a line by its name or an alias, preferring the longest match. */
  findExact(tokens: readonly Token[]): Found | undefined {
    for (const wordCount of [3, 2, 1]) {
      if (tokens.length < wordCount) continue
      const words = tokens.slice(0, wordCount).map(({ text }) => text)
      const spelling = this.#findSpelling(words.join(' '))
      if (!spelling) continue

      const { entry, language } = spelling
      const rest = tokens.slice(wordCount)
      const found: Found = { entry, rest: entry.command.risk === 'reads' ? dropQuestionMark(rest) : rest }
      if (language !== undefined) found.language = language
      return found
    }
    return undefined
  }

  #findSpelling(typed: string): Spelling | undefined {
    const words = normalizeWord(cleanName(withoutPunctuation(typed)))
    const statement = words.replace(/^¿|\?$/g, '')
    const spelling = this.spellings.get(shortcuts.get(statement) ?? translateMiddleWord(statement))

    // Never treat a question such as `vm stop?` as a command that changes something.
    const isQuestion = statement !== words
    if (isQuestion && spelling?.entry.command.risk !== 'reads') return undefined
    return spelling
  }
}

/** Returns a command's aliases by language. */
export const listAliases = ({ text }: Command): Aliases => ({ en: text.en.aliases ?? [], es: text.es.aliases ?? [] })

/** Returns an entry for each command, plus one for each group that borrows it, sorted by path. */
function listEntries(commands: ReadonlyMap<string, Command>, groups: ReadonlyMap<string, Group>): Entry[] {
  const entries: Entry[] = []
  for (const [file, command] of commands) {
    const [firstWord = '', secondWord] = file.split(' ')
    const entry: Entry = { path: file, file, command }
    if (secondWord !== undefined) entry.group = firstWord
    entries.push(entry)

    const pathInGroup = file.slice(file.indexOf(' ') + 1)
    for (const [group, { borrows }] of groups) {
      if (!borrows?.includes(file)) continue
      entry.isInSeveralGroups = true
      entries.push({ ...entry, path: `${group} ${pathInGroup}`, group })
    }
  }
  return entries.sort((a, b) => a.path.localeCompare(b.path))
}

function indexSpellings(entries: readonly Entry[], groups: ReadonlyMap<string, Group>): Map<string, Spelling> {
  const spellings = entries.flatMap((entry) => listSpellings(entry, groups))
  // If spellings collide, the first must win, since a command's own name comes first. A `Map` keeps the last, so
  // reverse them.
  return new Map(spellings.reverse().map((spelling) => [normalizeWord(spelling.text), spelling]))
}

function indexGroupNames(entries: readonly Entry[], groups: ReadonlyMap<string, Group>): Map<string, GroupName> {
  const names = new Set([...groups.keys(), ...entries.flatMap(({ group }) => group ?? [])])
  const namesByWord = new Map<string, GroupName>()
  for (const name of names) {
    for (const { word, language } of listWords(name, groups.get(name)?.aliases)) {
      namesByWord.set(normalizeWord(word), language === undefined ? { name } : { name, language })
    }
  }
  return namesByWord
}

/** Removes the question mark from the last argument, as in `why web1?`. */
function dropQuestionMark(tokens: readonly Token[]): readonly Token[] {
  const last = tokens.at(-1)
  if (!last || last.endsQuoted || !/^[\w.-]+\?$/.test(last.text)) return tokens
  return [...tokens.slice(0, -1), { ...last, text: last.text.slice(0, -1) }]
}

const middleWords: ReadonlyMap<string, string> = new Map(
  [...spanishMiddleWords].flatMap(([english, words]) => words.map((word) => [word, english] as const)),
)

/**
 * Translates the middle word of a three-word command, as in `ha grupo crear`. Groups and commands declare their own
 * aliases, but the folder between them can't.
 */
const translateMiddleWord = (words: string): string =>
  words.replace(/(?<= )\S+(?= )/, (word) => middleWords.get(word) ?? word)

/** Single-word shortcuts for commands in a group. */
const shortcuts: ReadonlyMap<string, string> = new Map([
  ['ack', 'incident ack'],
  ['acknowledge', 'incident ack'],
  ['reconocer', 'incidente ack'],
  ['incidents', 'incident list'],
  ['drain', 'node drain'],
  ['undrain', 'node undrain'],
  ['tasks', 'task list'],
  ['tareas', 'tarea list'],
  ['incidentes', 'incidente list'],
  ['learn', 'learn start'],
  ['course', 'learn start'],
  ['lesson', 'learn start'],
  ['aprender', 'aprender start'],
  ['curso', 'aprender start'],
  ['leccion', 'aprender start'],
])

interface Word {
  word: string
  language?: Language
}

/**
 * Lists a name and its aliases. Only Spanish ones get a language, since users of every language type the English names.
 */
const listWords = (name: string, aliases: Aliases = {}): Word[] => [
  { word: name },
  ...(aliases.en ?? []).map((word) => ({ word })),
  ...(aliases.es ?? []).map((word) => ({ word, language: 'es' as const })),
]

/** Returns every combination of the names of a command's group and of the command itself. */
function listSpellings(entry: Entry, groups: ReadonlyMap<string, Group>): Spelling[] {
  const { path, group, command } = entry
  const pathWords = path.split(' ')
  const verbs = listWords(pathWords.at(-1)!, listAliases(command))
  if (group === undefined) return verbs.map((verb) => joinWords(entry, [verb]))

  const groupWords = listWords(group, groups.get(group)?.aliases)
  const folders = pathWords.slice(1, -1).map((word) => ({ word }))
  return groupWords.flatMap((groupWord) => verbs.map((verb) => joinWords(entry, [groupWord, ...folders, verb])))
}

function joinWords(entry: Entry, words: readonly Word[]): Spelling {
  const spelling: Spelling = { text: words.map(({ word }) => word).join(' '), entry }
  const language = words.find((word) => word.language)?.language
  if (language !== undefined) spelling.language = language
  return spelling
}
