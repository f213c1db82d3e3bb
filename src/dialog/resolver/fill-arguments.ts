/**
 * Takes the arguments of one command out of a sentence. For `vm migrate`, "move web to pve2" gives the guest `web` and
 * the target node `pve2`.
 *
 * Words that name a value have a `thing`, such as a guest, a size or a time. Each argument takes the first unused word
 * of a kind that fits its name or type, so word order matters little. The `WordPool` records which words are taken,
 * from which match.ts computes the score.
 *
 * A "place" is a slot in one of the command's phrases, such as `{guest}`.
 */

import type { z } from 'zod'
import type { Command } from '../../core/command.ts'
import type { Inventory } from '../../core/conversation.ts'
import { type ArgKind, describeArg } from '../../core/values/args.ts'
import { parseDurationMs } from '../../core/values/duration.ts'
import { parseLaterTime } from '../../core/values/later-time.ts'
import { findPeriodWord } from '../../core/values/period-words.ts'
import { parseSize } from '../../core/values/size.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { takeAddress } from './addresses.ts'
import { findPastDay } from './days.ts'
import { takeSource } from './described.ts'
import type { EntityKind } from './entities.ts'
import { isGrammar, isWordOf, type Lexicon } from './lexicon.ts'
import { takeGroup, takeNodesOfGroup, takesAllHosts } from './members.ts'
import { followsUsedWord } from './new-name.ts'
import type { Pattern } from './phrase-index.ts'
import { smallestLikelyDiskBytes, withSign } from './quantities.ts'
import { parseRequest } from './reading.ts'
import type { Sentence } from './sentence.ts'
import { takePlace } from './take-place.ts'
import type { WordPool } from './word-pool.ts'
import type { Word } from './words.ts'

/** An argument has the same name in every command, so its name says what it takes. Its kind decides for the other names. */
const entityKindsByName: Readonly<Record<string, readonly EntityKind[]>> = {
  host: ['host', 'address'],
  volume: ['iso'],
  url: ['url'],
  osd: ['osd', 'number'],
  cores: ['cores'],
  memory: ['memory', 'size'],
  size: ['disk', 'size'],
  nic: ['device'],
  device: ['device'],
  at: ['time'],
  when: ['time'],
  guests: ['guest'],
  nodes: ['node'],
  limit: ['number'],
  most: ['number'],
  lines: ['number'],
  lesson: ['number'],
  speed: ['number'],
}

const entityKindsByArgKind: Partial<Record<ArgKind, readonly EntityKind[]>> = {
  guest: ['guest', 'template'],
  node: ['node'],
  storage: ['storage'],
  iso: ['iso'],
  pool: ['pool'],
  tag: ['tag'],
  job: ['job'],
  incident: ['incident'],
  disk: ['disk', 'size'],
  template: ['system'],
}

/** The arguments that take all things of their kind, and what separates them. */
const listSeparators: Readonly<Record<string, string>> = { host: ',', guests: ',', nodes: ',', at: ' ', when: ' ' }

/** The systemd units of a node that people name without `.service`. */
const unitPattern =
  /^(?:kernel|corosync|pve(?:daemon|proxy|statd|scheduler)|pve-[a-z-]+|ceph-[\w@.-]+|watchdog-mux|qmeventd|chrony|cron|ssh|[\w@.-]+\.service)$/

const periodLengths = [
  ['day', '1d'],
  ['week', '7d'],
  ['month', '31d'],
] as const

export interface FillContext {
  sentence: Sentence
  lexicon: Lexicon
  catalogue: Catalogue
  inventory: Inventory
}

/** The arguments of one candidate. */
export class ArgumentFiller {
  readonly values: Record<string, string> = {}
  readonly #pattern: Pattern
  readonly #command: Command
  readonly #context: FillContext
  readonly #pool: WordPool

  constructor(pattern: Pattern, context: FillContext, pool: WordPool) {
    this.#pattern = pattern
    this.#command = pattern.entry.command
    this.#context = context
    this.#pool = pool
  }

  fill(): void {
    for (const word of this.#pool.listEntities(['pair'])) this.#fillPair(word)
    this.#fillEndTime()
    for (const pair of this.#pattern.args.split(' ').filter(Boolean)) this.#fillImplied(pair)
    Object.assign(this.values, { ...takeSource(this.#command, this.#pool, this.#context), ...this.values })

    // Guests come first, since sizes and nodes are read in the light of the guest.
    const schemas = Object.entries(this.#command.args.shape) as [string, z.ZodType][]
    const isGuest = ([, schema]: [string, z.ZodType]): number => Number(describeArg(schema).kind === 'guest')

    for (const [name, schema] of schemas.sort((a, b) => isGuest(b) - isGuest(a))) {
      if (name in this.values) continue
      const value = this.#findValue(name, schema)
      if (value !== undefined) this.values[name] = value
    }

    this.#widenPeriod()
  }

  /** Makes a word the guest or the node of the command, although the cluster has nothing of that name. */
  fillPlace(place: string, word: Word): void {
    const schemas = Object.entries(this.#command.args.shape) as [string, z.ZodType][]
    const [name] = schemas.find(([key, schema]) => describeArg(schema).kind === place && !(key in this.values)) ?? []
    if (name !== undefined) this.values[name] = this.#pool.takeText(word, place)
  }

  /** An argument that was typed as in an exact line is read by the parser. */
  #fillPair(word: Word): void {
    const request = parseRequest(`${this.#pattern.entry.path} ${word.thing!.value}`, this.#context.catalogue)
    const [name, value] = Object.entries(request?.values ?? {})[0] ?? []
    // The parser takes a pair with an unknown key for a positional value.
    if (name === undefined || value === undefined || value === word.thing!.value) return

    this.values[name] = value
    this.#pool.takeText(word, name)
  }

  /** All words after "until" are one time: "until tomorrow 8am". */
  #fillEndTime(): void {
    const schema = this.#command.args.shape.until as z.ZodType | undefined
    const { words } = this.#context.sentence
    const until = words.find(({ text }) => /^(?:until|till|hasta)$/i.test(text))
    if (!schema || !until || describeArg(schema).kind !== 'time') return

    const timeWords = words
      .slice(words.indexOf(until) + 1)
      .filter(({ clause, term }) => clause === until.clause && term !== 'please')
    const typed = timeWords.map(({ text }) => text).join(' ')
    const time = typed.replace(/^las? /i, '').replace(/^\d\d?$/, '$&:00')
    if (!parseLaterTime(time)) return

    for (const word of [until, ...timeWords]) this.#pool.takeText(word, 'time')
    this.values.until = time
  }

  /** Fills an argument that the phrase itself sets, such as `content:iso`, or takes from a place, such as `guest:{node}`. */
  #fillImplied(pair: string): void {
    const [name = '', value = ''] = pair.split(/:(.*)/)
    const place = /^\{(\w+)\}$/.exec(value)?.[1]
    const found =
      place === undefined
        ? value.replaceAll('_', ' ')
        : takePlace(place, this.#pattern, this.#context.sentence, this.#pool)
    if (found !== undefined) this.values[name] = found
  }

  #findValue(name: string, schema: z.ZodType): string | undefined {
    const { kind, options, names } = describeArg(schema)
    if (names === 'group') return takeGroup(this.#pool)
    if (names === 'host' && takesAllHosts(this.#pool, this.#context.inventory)) return 'all'
    if (name === 'nodes' && this.#pattern.entry.group === 'ha')
      return takeNodesOfGroup(this.#pattern, this.#pool, this.#context.inventory)
    // Who asks for an ISO or a template must not get a download.
    if (name === 'image' && this.#pool.words.some(({ text, term }) => /^iso/i.test(text) || term === 'template'))
      return undefined
    if (kind === 'boolean') return this.#findFlag(name)
    if (name === 'since' && kind === 'text') return this.#findSince()
    if (name === 'for' || name === 'since') return this.#findDuration(options)
    if (name === 'day') return this.#findDay()
    if (name === 'service') return this.#findService()
    // The options of these are everyday verbs: "stop the backup" is no backup with `mode:stop`.
    if (name === 'mode' || name === 'state') return undefined
    if (kind === 'choice') return this.#findChoice(options ?? [])
    if (kind === 'address' || kind === 'ip') return takeAddress(name, this.#pool)
    if (kind === 'vmid') return this.#findNewVmid()
    if (kind === 'guest') return this.#findGuest(name)
    if (kind === 'node') return this.#findNode()
    const hasOneGuest = 'guest' in this.#command.args.shape || this.#pattern.entry.path === 'ha group set'
    if (name === 'vmids' || (name === 'guests' && hasOneGuest)) return undefined

    const kinds =
      name === 'disk' && kind === 'word' ? ['device'] : (entityKindsByName[name] ?? entityKindsByArgKind[kind])
    const words = kinds ? this.#pool.listEntities(kinds) : this.#pool.listUnused((word) => this.#isValueOf(name, word))
    const separator = listSeparators[name]
    if (separator && words.length > 0) return this.#pool.takeList(words, separator)

    const word = words.find((candidate) => this.#isLikely(name, candidate))
    return word && this.#takeAmount(name, word)
  }

  /** A number belongs to the argument whose name stands before it: "keep 4", "vlan 20". */
  #isValueOf(name: string, word: Word): boolean {
    const label = this.#pool.wordBefore(word)
    if (word.thing?.kind !== 'number' || !label || label.term !== this.#context.lexicon.find(name)?.term) return false

    this.#pool.used.add(label)
    return true
  }

  #isLikely(name: string, { thing }: Word): boolean {
    const isAlternativeToDisk = name === 'memory' && thing?.kind === 'size' && 'disk' in this.#command.args.shape
    if (!isAlternativeToDisk) return true
    return (parseSize(thing.value, 'G') ?? 0) < smallestLikelyDiskBytes || this.#pool.listEntities(['disk']).length > 0
  }

  #takeAmount(name: string, word: Word): string {
    const { words } = this.#context.sentence
    const value = this.#pool.take(word)
    this.#pool.emptyPlaces.delete(name === 'disk' ? 'size' : name)

    const { shape } = this.#command.args
    const signed = withSign(words, word)
    if ('guest' in shape && (name === 'memory' || name === 'cores')) return signed
    const canGrow = describeArg(shape[name] as z.ZodType).kind === 'newSize'
    return canGrow && signed.startsWith('+') ? signed : value.replace(/^\+/, '')
  }

  /** A filter of a list is named by its word: "failed tasks". A flag of a change is too important to be guessed. */
  #findFlag(name: string): string | undefined {
    if (this.#command.risk !== 'reads') return undefined

    const [word] = this.#pool.listUnused(({ term }) => term === this.#context.lexicon.find(name)?.term)
    if (word) this.#pool.used.add(word)
    return word && 'true'
  }

  /** Where only some durations are allowed, this chooses an end time instead, or else the shortest one that is long enough. */
  #findDuration(options: readonly string[] | undefined): string | undefined {
    const [word] = this.#pool.listEntities(['duration'])
    if (!word) return undefined

    const value = this.#pool.take(word)
    const isLongEnough = (option: string): boolean => parseDurationMs(option)! >= parseDurationMs(value)!
    const chosen = options ? (options.find(isLongEnough) ?? options.at(-1)!) : value
    if (parseDurationMs(chosen) === parseDurationMs(value) || !('until' in this.#command.args.shape)) return chosen

    this.values.until ??= `in ${value}`
    return undefined
  }

  /** A word such as "yesterday" may be a word of the phrase too, since it makes the sentence a question about the past. */
  #findSince(): string | undefined {
    const [duration] = this.#pool.listEntities(['duration'])
    if (duration) return this.#pool.take(duration)

    const parts: string[] = []
    const periodWord = this.#pool.words.find(({ text, thing }) => !thing && findPeriodWord(text))
    if (periodWord) parts.push(findPeriodWord(this.#pool.takeText(periodWord, 'since'))!)

    const times = this.#pool.listEntities(['time'])
    if (times.length > 0) parts.push(this.#pool.takeList(times, ' '))
    return parts.length === 0 ? undefined : parts.join(' ')
  }

  /** "The graph of the last 7 days" is that of the shortest period which covers them. */
  #widenPeriod(): void {
    const [word] = 'period' in this.values ? this.#pool.listEntities(['duration']) : []
    // "Last week" in a phrase stands for any word of the past, such as "changed".
    const past = this.#pool.words.filter(
      (one) => this.#pool.used.has(one) && (one.term === 'past' || one.form === 'past'),
    )
    if ('period' in this.values && past.some(({ text }) => !findPeriodWord(text))) this.#pool.emptyPlaces.add('period')
    if (!word) return

    const wantedMs = parseDurationMs(this.#pool.take(word))!
    this.values.period = periodLengths.find(([, length]) => parseDurationMs(length)! >= wantedMs)?.[0] ?? 'year'
  }

  #findDay(): string | undefined {
    const found = findPastDay(this.#pool.listUnused(() => true))
    for (const word of found?.words ?? []) this.#pool.used.add(word)
    return found?.day
  }

  #findService(): string | undefined {
    const [word] = this.#pool.listUnused(({ text, thing }) => !thing && unitPattern.test(text.toLowerCase()))
    return word && this.#pool.takeText(word, 'service').toLowerCase()
  }

  #findChoice(options: readonly string[]): string | undefined {
    for (const word of this.#pool.listUnused(({ term }) => !isGrammar(term) && term !== 'unknown')) {
      const isMeant = (option: string): boolean =>
        word.thing?.kind === 'system'
          ? option.startsWith(`${word.text.toLowerCase()}-`)
          : this.#context.lexicon.find(option)?.term === word.term

      const next = this.#pool.words[this.#pool.words.indexOf(word) + 1]
      const meantOptions = options.filter(isMeant)
      if (meantOptions.length === 0) continue

      this.#pool.used.add(word)
      const ofVersion = meantOptions.find((option) => option.endsWith(`-${next?.text}`))
      if (next && ofVersion) this.#pool.used.add(next)
      return ofVersion ?? meantOptions[0]
    }
    return undefined
  }

  /** A new VMID follows the words that are understood already, as in `qm clone 9000 200`. */
  #findNewVmid(): string | undefined {
    const isVmid = (word: Word) => word.text.length >= 3 && followsUsedWord(word, this.#pool.words, this.#pool.used)
    const word = this.#pool.listEntities(['number']).find(isVmid)
    return word && this.#pool.take(word)
  }

  /** "Restart web and db" is one command on both. */
  #findGuest(name: string): string | undefined {
    const [first, ...others] = this.#pool.listEntities(name === 'template' ? ['template'] : ['guest', 'template'])
    if (!first) return undefined

    const isListed = (word: Word): boolean => {
      const { words } = this.#pool
      const before = words.slice(0, words.indexOf(word)).findLast(({ term }) => term !== 'to' && term !== 'filler')
      return word.term === 'value' && (before?.term === 'and' || !!this.#pool.wordBefore(word)?.thing?.guest)
    }
    const { shape } = this.#command.args
    const words = 'vmids' in shape || 'guests' in shape ? [first, ...others.filter(isListed)] : [first]
    this.#pool.emptyPlaces.delete('guest')
    return [...new Map(words.map((word) => [word.thing!.guest, this.#pool.take(word)])).values()].join()
  }

  #findNode(): string | undefined {
    // In "restart web on pve1" and "move web from pve1", the node only says where the guest is.
    const isOrigin = (word: Word): boolean => 'guest' in this.values && isWordOf('origin', this.#pool.wordBefore(word))
    for (const word of this.#pool.listEntities(['node'])) {
      const isLocation = 'guest' in this.values && this.#pool.wordBefore(word)?.term === 'filler'
      if ((isOrigin(word) || isLocation) && word.thing?.value === this.#pool.guest?.node) this.#pool.used.add(word)
    }

    // For a command on many guests, a node means all guests on it. Only a phrase can say so.
    if ('vmids' in this.#command.args.shape && !this.#pool.emptyPlaces.has('node')) return undefined

    const nodes = this.#pool.listEntities(['node']).filter((candidate) => !isOrigin(candidate))
    const word = nodes.find((candidate) => this.#pool.wordBefore(candidate)?.term === 'to') ?? nodes[0]
    return word && this.#pool.take(word)
  }

  /** The name of a new guest, snapshot or host. A name that can be given by position is the subject of its command. */
  fillNewName(): void {
    if (this.#pattern.places.includes('group') || this.#pattern.places.includes('host')) return

    const isCalled = 'vmid' in this.#command.args.shape && this.#pool.words.some(({ term }) => term === 'called')
    const name = (isCalled ? ['name'] : this.#command.positionals)?.find(
      (candidate) => ['name', 'host'].includes(candidate) && !(candidate in this.values),
    )
    const word = name === undefined ? undefined : this.#pool.findNewName(this.#command)
    if (name === undefined || !word) return

    const isValid = (this.#command.args.shape[name] as z.ZodType).safeParse(word.text).success
    if (isValid) this.values[name] = this.#pool.takeText(word, 'name')
  }
}
