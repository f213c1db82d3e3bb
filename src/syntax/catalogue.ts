/**
 * The catalogue of all commands and workers, with every way in which a command can be typed.
 *
 * A command's name is the path of its file: commands/vm/start.ts is `vm start`. Its group (`vm`) and its verb can each
 * have English and Spanish aliases, and all their combinations are indexed without accents. The spelling that somebody
 * uses also shows the language in which to answer.
 *
 * Only exact spellings are found here. Typos and sentences are left to src/dialog/resolver.
 */
import type { Aliases, Command, Group } from '../core/command.ts'
import type { Language } from '../core/language.ts'
import { normalizeWord } from '../core/normalize-word.ts'
import { spanishMiddleWords } from '../core/spanish-words.ts'
import type { Worker } from '../core/worker.ts'
import type { Token } from './parse.ts'
import { cleanName, withoutPunctuation } from './pasted.ts'

export interface Entry {
  /** What people type: `vm create`, `ct start`, `access realm list`, `help`. */
  path: string
  /** The first word, where the path has several. */
  group?: string
  command: Command
  /** The path of its file, which differs for a command in several groups: `ct start` is in `vm start`. */
  file: string
}

/** One way to type a command. */
export interface Spelling {
  /** As it is listed, with its accents: `simulacro ejecutar`. */
  text: string
  entry: Entry
  /** The language that the words belong to; absent: they are the command's own. */
  language?: Language
}

/** The command that a line begins with, and what is left of the line. */
export interface Found {
  entry: Entry
  rest: readonly Token[]
  language?: Language
}

interface GroupName {
  name: string
  /** The language of the word by which the group was found, unless that is its own name or an English alias. */
  language?: Language
}

export class Catalogue {
  readonly entries: readonly Entry[]
  readonly groups: ReadonlyMap<string, Group>
  /** Every way to type a command, by its text without accents. */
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
    this.entries = listEntries(parts.commands)
    this.groups = parts.groups
    this.spellings = indexSpellings(this.entries, parts.groups)
    this.#byPath = new Map(this.entries.map((entry) => [entry.path, entry]))
    this.#groupNames = indexGroupNames(this.entries, parts.groups)
    this.#workers = parts.workers
    this.#workerNames = new Map([...parts.workers].map(([name, worker]) => [worker, name]))
  }

  /** The command with this path; also by another name, which stored jobs and cards may have (`host wake` is `node wake`). */
  get(path: string): Entry | undefined {
    return this.#byPath.get(path) ?? this.spellings.get(normalizeWord(path))?.entry
  }

  /** The command of a path that was found here before. */
  commandAt(path: string): Command {
    const entry = this.get(path)
    if (!entry) throw new Error(`there is no command ${path}`)
    return entry.command
  }

  /** Every way to type a command, its path first. */
  namesOf(entry: Entry): string[] {
    return listSpellings(entry, this.groups).map(({ text }) => text)
  }

  /** The group with this name or alias, and the language of that word: `node` and Spanish for `nodo`. */
  groupNamed(word: string): GroupName | undefined {
    return this.#groupNames.get(normalizeWord(word))
  }

  /** The other names of a command, behind its group's own: `vm crear`. */
  aliasesOf({ path, command }: Entry): string[] {
    const before = path.split(' ').slice(0, -1)
    return Object.values(command.aliases ?? {}).flatMap((words) => words.map((word) => [...before, word].join(' ')))
  }

  worker(name: string): Worker | undefined {
    return this.#workers.get(name)
  }

  workerName(worker: Worker): string {
    const name = this.#workerNames.get(worker)
    if (name === undefined) throw new Error('a command asked for a worker that is not in workers/')
    return name
  }

  /** The command that a line begins with, by its own words or an alias, and what is left of the line. */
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

    // A question is never taken for an order to change something.
    const isQuestion = statement !== words
    if (isQuestion && spelling?.entry.command.risk !== 'reads') return undefined
    return spelling
  }
}

/** Lists a command once for its file and once for each further group that it is in, sorted by path. */
function listEntries(commands: ReadonlyMap<string, Command>): Entry[] {
  const entries: Entry[] = []
  for (const [file, command] of commands) {
    const [firstWord = '', secondWord] = file.split(' ')
    const entry: Entry = { path: file, file, command }
    if (secondWord !== undefined) entry.group = firstWord
    entries.push(entry)

    const pathInGroup = file.slice(file.indexOf(' ') + 1)
    for (const group of command.also ?? []) entries.push({ path: `${group} ${pathInGroup}`, file, command, group })
  }
  return entries.sort((a, b) => a.path.localeCompare(b.path))
}

function indexSpellings(entries: readonly Entry[], groups: ReadonlyMap<string, Group>): Map<string, Spelling> {
  const spellings = entries.flatMap((entry) => listSpellings(entry, groups))
  // A command's own words come first in its list. They must win, and in a map the last one does.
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

/** The question mark of `why web1?` is no part of the name. */
function dropQuestionMark(tokens: readonly Token[]): readonly Token[] {
  const last = tokens.at(-1)
  if (!last || last.endsQuoted || !/^[\w.-]+\?$/.test(last.text)) return tokens
  return [...tokens.slice(0, -1), { ...last, text: last.text.slice(0, -1) }]
}

const middleWords: ReadonlyMap<string, string> = new Map(
  [...spanishMiddleWords].flatMap(([english, words]) => words.map((word) => [word, english] as const)),
)

/** `ha grupo crear` is `ha group crear`. Groups and commands declare their aliases, but a folder between them cannot. */
const translateMiddleWord = (words: string): string =>
  words.replace(/(?<= )\S+(?= )/, (word) => middleWords.get(word) ?? word)

/** Single words that people type for a command of a group. */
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

/** The commands' own words are English, so that an English alias says nothing about the language of a line. */
const listWords = (name: string, aliases: Aliases = {}): Word[] => [
  { word: name },
  ...(aliases.en ?? []).map((word) => ({ word })),
  ...(aliases.es ?? []).map((word) => ({ word, language: 'es' as const })),
]

/** Every combination of the words for a command's group and for the command itself. */
function listSpellings(entry: Entry, groups: ReadonlyMap<string, Group>): Spelling[] {
  const { path, group, command } = entry
  const pathWords = path.split(' ')
  const verbs = listWords(pathWords.at(-1)!, command.aliases)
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
