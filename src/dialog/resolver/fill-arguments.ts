/**
 * Extracts one command's arguments from a free-text sentence. For `vm migrate`, "move web to pve2" yields the guest
 * `web` and the target node `pve2`.
 *
 * A word that denotes a value has a `thing` (an entity), such as a guest, a size or a time. Each argument takes the
 * first unused word whose kind suits its name or type, so word order matters little. The `WordPool` tracks which words
 * have been used, and match.ts computes the match's score from that.
 *
 * Commands declare phrases (`Pattern`s) such as `restart {guest}`. A "place" is a slot in one of them, such as
 * `{guest}`.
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

/**
 * The kinds of entity that an argument accepts, by argument name. Names mean the same in every command. For other
 * names, `entityKindsByArgKind` applies.
 */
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

/** The arguments that collect every matching entity, and the separator used to join them. */
const listSeparators: Readonly<Record<string, string>> = { host: ',', guests: ',', nodes: ',', at: ' ', when: ' ' }

/**
 * Matches a systemd unit: either a well-known one such as `corosync` or `pve-cluster`, or any name ending in
 * `.service`.
 */
const unitPattern =
  /^(?:kernel|corosync|pve(?:daemon|proxy|statd|scheduler)|pve-[a-z-]+|ceph-[\w@.-]+|watchdog-mux|qmeventd|chrony|cron|ssh|[\w@.-]+\.service)$/

/** The time spans that a graph can show, shortest first. Anything longer is shown as `year`. */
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

/** Fills the arguments for one phrase of one command. The results are collected in `values`. */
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

  /**
   * Fills the arguments, starting with the most explicit sources: `key:value` pairs, an "until …" time, the values that
   * the phrase implies, and a described ISO image or template. The remaining arguments then take unused words.
   */
  fill(): void {
    for (const word of this.#pool.listEntities(['pair'])) this.#fillPair(word)
    this.#fillEndTime()
    for (const pair of this.#pattern.args.split(' ').filter(Boolean)) this.#fillImplied(pair)
    // Spreading `this.values` last keeps the described source from overwriting an explicit value.
    Object.assign(this.values, { ...takeSource(this.#command, this.#pool, this.#context), ...this.values })

    // Fill guest arguments first, because how we interpret sizes and nodes depends on the guest.
    const schemas = Object.entries(this.#command.args.shape) as [string, z.ZodType][]
    const isGuest = ([, schema]: [string, z.ZodType]): number => Number(describeArg(schema).kind === 'guest')

    for (const [name, schema] of schemas.sort((a, b) => isGuest(b) - isGuest(a))) {
      if (name in this.values) continue
      const value = this.#findValue(name, schema)
      if (value !== undefined) this.values[name] = value
    }

    this.#widenPeriod()
  }

  /** Uses a word as the command's guest or node, even though the cluster has nothing of that name. */
  fillPlace(place: string, word: Word): void {
    const schemas = Object.entries(this.#command.args.shape) as [string, z.ZodType][]
    const [name] = schemas.find(([key, schema]) => describeArg(schema).kind === place && !(key in this.values)) ?? []
    if (name !== undefined) this.values[name] = this.#pool.takeText(word, place)
  }

  /** Fills an argument that the user typed as `key:value`, using the parser for exact commands. */
  #fillPair(word: Word): void {
    const request = parseRequest(`${this.#pattern.entry.path} ${word.thing!.value}`, this.#context.catalogue)
    const [name, value] = Object.entries(request?.values ?? {})[0] ?? []
    // Ignore an unknown key, in which case the parser treats the whole pair as a positional value.
    if (name === undefined || value === undefined || value === word.thing!.value) return

    this.values[name] = value
    this.#pool.takeText(word, name)
  }

  /** Fills `until` with the rest of the clause after "until", as in "until tomorrow 8am". */
  #fillEndTime(): void {
    const schema = this.#command.args.shape.until as z.ZodType | undefined
    const { words } = this.#context.sentence
    const until = words.find(({ text }) => /^(?:until|till|hasta)$/i.test(text))
    if (!schema || !until || describeArg(schema).kind !== 'time') return

    const timeWords = words
      .slice(words.indexOf(until) + 1)
      .filter(({ clause, term }) => clause === until.clause && term !== 'please')
    const typed = timeWords.map(({ text }) => text).join(' ')
    // Drop a Spanish article, and turn a bare hour such as "8" into "8:00".
    const time = typed.replace(/^las? /i, '').replace(/^\d\d?$/, '$&:00')
    if (!parseLaterTime(time)) return

    for (const word of [until, ...timeWords]) this.#pool.takeText(word, 'time')
    this.values.until = time
  }

  /**
   * Fills an argument that the phrase declares, either as a constant (`content:iso`) or from a place (`guest:{node}`).
   * An underscore in a constant stands for a space, as in `when:every_sunday_03:00`.
   */
  #fillImplied(pair: string): void {
    const [name = '', value = ''] = pair.split(/:(.*)/)
    const place = /^\{(\w+)\}$/.exec(value)?.[1]
    const found =
      place === undefined
        ? value.replaceAll('_', ' ')
        : takePlace(place, this.#pattern, this.#context.sentence, this.#pool)
    if (found !== undefined) this.values[name] = found
  }

  /**
   * Finds the value for one argument and marks its words as used. The special cases come first, followed by the general
   * lookup by entity kind.
   */
  #findValue(name: string, schema: z.ZodType): string | undefined {
    const { kind, options, names } = describeArg(schema)
    // `names` says what a text argument refers to: an HA group, or a host that has yet to join the cluster.
    if (names === 'group') return takeGroup(this.#pool)
    if (names === 'host' && takesAllHosts(this.#pool, this.#context.inventory)) return 'all'
    if (name === 'nodes' && this.#pattern.entry.group === 'ha')
      return takeNodesOfGroup(this.#pattern, this.#pool, this.#context.inventory)
    // Don't download an image if the user asked for an ISO or a template.
    if (name === 'image' && this.#pool.words.some(({ text, term }) => /^iso/i.test(text) || term === 'template'))
      return undefined
    if (kind === 'boolean') return this.#findFlag(name)
    if (name === 'since' && kind === 'text') return this.#findSince()
    if (name === 'for' || name === 'since') return this.#findDuration(options)
    if (name === 'day') return this.#findDay()
    if (name === 'service') return this.#findService()
    // These options are everyday verbs, so never infer them. "Stop the backup" doesn't mean a backup with `mode:stop`.
    if (name === 'mode' || name === 'state') return undefined
    if (kind === 'choice') return this.#findChoice(options ?? [])
    if (kind === 'address' || kind === 'ip') return takeAddress(name, this.#pool)
    if (kind === 'vmid') return this.#findNewVmid()
    if (kind === 'guest') return this.#findGuest(name)
    if (kind === 'node') return this.#findNode()
    // Don't fill a list of guests here. If the command has `guest`, `#findGuest` collects the list there, and
    // `readRequest` moves it later.
    const hasOneGuest = 'guest' in this.#command.args.shape || this.#pattern.entry.path === 'ha group set'
    if (name === 'vmids' || (name === 'guests' && hasOneGuest)) return undefined

    // The general case: take an unused word of a suitable kind, or else a number that is labeled with the argument's
    // name.
    const kinds =
      name === 'disk' && kind === 'word' ? ['device'] : (entityKindsByName[name] ?? entityKindsByArgKind[kind])
    const words = kinds ? this.#pool.listEntities(kinds) : this.#pool.listUnused((word) => this.#isValueOf(name, word))
    const separator = listSeparators[name]
    if (separator && words.length > 0) return this.#pool.takeList(words, separator)

    const word = words.find((candidate) => this.#isLikely(name, candidate))
    return word && this.#takeAmount(name, word)
  }

  /**
   * Returns whether the word is a number that follows the argument's name, as in "vlan 20". If so, marks the name as
   * used.
   */
  #isValueOf(name: string, word: Word): boolean {
    const label = this.#pool.wordBefore(word)
    if (word.thing?.kind !== 'number' || !label || label.term !== this.#context.lexicon.find(name)?.term) return false

    this.#pool.used.add(label)
    return true
  }

  /**
   * Returns `false` if `memory` should leave an unlabeled size to `disk`, because it is large and no other size is the
   * disk's.
   */
  #isLikely(name: string, { thing }: Word): boolean {
    const isAlternativeToDisk = name === 'memory' && thing?.kind === 'size' && 'disk' in this.#command.args.shape
    if (!isAlternativeToDisk) return true
    return (parseSize(thing.value, 'G') ?? 0) < smallestLikelyDiskBytes || this.#pool.listEntities(['disk']).length > 0
  }

  /**
   * Marks a word as used and returns its value, with a `+` or `-` sign if the argument supports such a relative change.
   */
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

  /** Sets a boolean filter if the sentence has its name, as in "failed tasks". We never guess the flags of a change. */
  #findFlag(name: string): string | undefined {
    if (this.#command.risk !== 'reads') return undefined

    const [word] = this.#pool.listUnused(({ term }) => term === this.#context.lexicon.find(name)?.term)
    if (word) this.#pool.used.add(word)
    return word && 'true'
  }

  /**
   * Returns the sentence's duration. If only certain `options` are allowed and none matches exactly, sets `until`
   * instead where the command has it, and otherwise picks the shortest option that is long enough.
   */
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

  /**
   * Returns a duration, or a period word and time such as "yesterday 08:00". The period word may already have been used
   * by the phrase, since it is what makes the sentence a question about the past.
   */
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

  /**
   * Replaces `period` with the shortest one that covers the sentence's duration, so "the last 7 days" becomes `week`.
   */
  #widenPeriod(): void {
    const [word] = 'period' in this.values ? this.#pool.listEntities(['duration']) : []
    // "Last week" in a phrase matches any word about the past, such as "changed". In that case no period was really
    // given.
    const past = this.#pool.words.filter(
      (candidate) => this.#pool.used.has(candidate) && (candidate.term === 'past' || candidate.form === 'past'),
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

  /**
   * Returns the option that a word in the sentence means. An OS name matches by prefix, and the next word may pick the
   * version.
   */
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

  /**
   * Finds a VMID for a new guest: a number of three or more digits after a recognized word, like 200 in
   * `qm clone 9000 200`.
   */
  #findNewVmid(): string | undefined {
    const isVmid = (word: Word) => word.text.length >= 3 && followsUsedWord(word, this.#pool.words, this.#pool.used)
    const word = this.#pool.listEntities(['number']).find(isVmid)
    return word && this.#pool.take(word)
  }

  /** Returns the guest, or a comma-separated list for "restart web and db" if the command accepts several. */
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
    // Keying by guest removes duplicates, such as a guest that is given by both name and VMID.
    return [...new Map(words.map((word) => [word.thing!.guest, this.#pool.take(word)])).values()].join()
  }

  #findNode(): string | undefined {
    // In "restart web on pve1" and "move web from pve1", the node is only the guest's current location, so consume it.
    const isOrigin = (word: Word): boolean => 'guest' in this.values && isWordOf('origin', this.#pool.wordBefore(word))
    for (const word of this.#pool.listEntities(['node'])) {
      const isLocation = 'guest' in this.values && this.#pool.wordBefore(word)?.term === 'filler'
      if ((isOrigin(word) || isLocation) && word.thing?.value === this.#pool.guest?.node) this.#pool.used.add(word)
    }

    // For a command on multiple guests, a node means every guest on it. Only allow that if the phrase has a place for a
    // node.
    if ('vmids' in this.#command.args.shape && !this.#pool.emptyPlaces.has('node')) return undefined

    const nodes = this.#pool.listEntities(['node']).filter((candidate) => !isOrigin(candidate))
    const word = nodes.find((candidate) => this.#pool.wordBefore(candidate)?.term === 'to') ?? nodes[0]
    return word && this.#pool.take(word)
  }

  /**
   * Fills in the name of a new guest, snapshot or host. This applies to a positional `name` or `host`, which is what
   * its command is about, and to a new guest's name after "called".
   */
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
