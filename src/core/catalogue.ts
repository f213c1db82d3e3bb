import { plain } from './cards/plain.ts'
import type { Aliases, Command, Group } from './command.ts'
import type { Language } from './language.ts'
import type { Token } from './parsing/parse.ts'
import { cleanName, withoutPunctuation } from './parsing/pasted.ts'
import { spanishMiddleWords } from './spanish/spanish-words.ts'
import type { Worker } from './worker.ts'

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

/** All commands and workers by name, which is the path of their file. */
export class Catalogue {
  readonly entries: readonly Entry[]
  readonly groups: ReadonlyMap<string, Group>
  /** Every way to type a command, by its text without accents. */
  readonly spellings: ReadonlyMap<string, Spelling>
  readonly #byPath: ReadonlyMap<string, Entry>
  readonly #groupNames: ReadonlyMap<string, { name: string; language?: Language }>
  readonly #workers: ReadonlyMap<string, Worker>
  readonly #workerNames: ReadonlyMap<Worker, string>

  constructor(parts: {
    commands: ReadonlyMap<string, Command>
    groups: ReadonlyMap<string, Group>
    workers: ReadonlyMap<string, Worker>
  }) {
    const entries: Entry[] = []
    for (const [file, command] of parts.commands) {
      const [first = '', second] = file.split(' ')
      entries.push({ path: file, file, command, ...(second === undefined ? {} : { group: first }) })
      for (const group of command.also ?? [])
        entries.push({ path: `${group} ${file.slice(file.indexOf(' ') + 1)}`, file, command, group })
    }
    this.entries = entries.sort((a, b) => a.path.localeCompare(b.path))
    this.#byPath = new Map(this.entries.map((entry) => [entry.path, entry]))
    this.groups = parts.groups
    const names = new Set([...parts.groups.keys(), ...this.entries.flatMap(({ group }) => group ?? [])])
    this.#groupNames = new Map(
      [...names].flatMap((name) =>
        wordsFor(name, parts.groups.get(name)?.aliases).map(({ word, ...more }) => [plain(word), { name, ...more }]),
      ),
    )
    this.spellings = new Map(
      this.entries
        .flatMap((entry) => spellingsOf(entry, parts.groups))
        .map((spelling) => [plain(spelling.text), spelling] as const)
        // The command's own words come first in each list; they must win.
        .reverse(),
    )
    this.#workers = parts.workers
    this.#workerNames = new Map([...parts.workers].map(([name, worker]) => [worker, name]))
  }

  /** The command with this path; also by another name, which stored jobs and cards may have (`host wake` is `node wake`). */
  get(path: string): Entry | undefined {
    return this.#byPath.get(path) ?? this.spellings.get(plain(path))?.entry
  }

  /** The command of a path that was found here before. */
  commandAt(path: string): Command {
    const entry = this.get(path)
    if (!entry) throw new Error(`there is no command ${path}`)
    return entry.command
  }

  /** Every way to type a command, its path first. */
  namesOf(entry: Entry): string[] {
    return spellingsOf(entry, this.groups).map(({ text }) => text)
  }

  /** The group with this name or alias, and the language of that word: `node` and Spanish for `nodo`. */
  groupNamed(word: string): { name: string; language?: Language } | undefined {
    return this.#groupNames.get(plain(word))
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
    for (const count of [3, 2, 1]) {
      if (tokens.length < count) continue
      const typed = tokens.slice(0, count).map(({ text }) => text)
      const found = this.#findSpelling(typed.join(' '))
      if (found) {
        const { entry, language } = found
        const rest = tokens.slice(count)
        const last = rest.at(-1)
        // The question mark of `why web1?` is no part of the name.
        if (entry.command.risk === 'reads' && last && !last.endsQuoted && /^[\w.-]+\?$/.test(last.text)) {
          rest[rest.length - 1] = { ...last, text: last.text.slice(0, -1) }
        }
        return { entry, rest, ...(language === undefined ? {} : { language }) }
      }
    }
    return undefined
  }

  #findSpelling(typed: string): Spelling | undefined {
    const words = plain(cleanName(withoutPunctuation(typed)))
    const statement = words.replace(/^¿|\?$/g, '')
    const found = this.spellings.get(shortcuts.get(statement) ?? translateMiddleWord(statement))
    // A question is never taken for an order to change something.
    return statement === words || found?.entry.command.risk === 'reads' ? found : undefined
  }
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
const wordsFor = (own: string, aliases: Aliases = {}): Word[] => [
  { word: own },
  ...(aliases.en ?? []).map((word) => ({ word })),
  ...(aliases.es ?? []).map((word) => ({ word, language: 'es' as const })),
]

/** Every combination of the words for a command's group and for the command itself. */
function spellingsOf(entry: Entry, groups: ReadonlyMap<string, Group>): Spelling[] {
  const { path, group, command } = entry
  const between = path.split(' ').slice(1, -1)
  const last = wordsFor(path.split(' ').at(-1)!, command.aliases)
  const first = group === undefined ? [] : wordsFor(group, groups.get(group)?.aliases)
  const pairs = group === undefined ? last.map((word) => [word]) : first.flatMap((a) => last.map((b) => [a, b]))
  return pairs.map((words) => {
    const text = [words[0]!.word, ...(group === undefined ? [] : [...between, words[1]!.word])].join(' ')
    const language = words.find((word) => word.language)?.language
    return { text, entry, ...(language === undefined ? {} : { language }) }
  })
}
