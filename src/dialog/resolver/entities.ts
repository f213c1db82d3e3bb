/**
 * Recognizes the values ("entities") in a free-text chat message: names in the cluster, sizes, times and IDs.
 *
 * In "give web1 8 gigs", `web1` is a guest because the cluster has a guest of that name, and "8 gigs" is the size `8G`.
 * Other values, such as a URL or `scsi0`, are recognized by their format. Each value is normalized to the way it is
 * written in an exact command.
 */

import { editDistance } from '../../core/closest-matches.ts'
import type { Inventory, NamedGuest } from '../../core/conversation.ts'
import { parseDurationMs } from '../../core/values/duration.ts'
import { parseSize, writeSize } from '../../core/values/size.ts'
import { normalizeTimes, weekdays } from '../../core/values/times.ts'

export type EntityKind =
  | 'guest'
  | 'template'
  | 'node'
  | 'storage'
  | 'group'
  // The other kinds of name that the inventory lists, such as `host` and `iso`.
  | keyof NonNullable<Inventory['listed']>
  | 'url'
  | 'address'
  /** An operating system, such as `debian`. */
  | 'system'
  /** A size that the sentence doesn't label as memory or disk. */
  | 'size'
  | 'memory'
  | 'disk'
  | 'cores'
  | 'number'
  | 'duration'
  | 'time'
  | 'device'
  | 'osd'
  | 'job'
  | 'incident'
  | 'person'
  /**
   * The parts of a permission grant: who receives it, its Proxmox path, and either a `may:` value or a Proxmox role.
   */
  | 'grantee'
  | 'scope'
  | 'right'
  | 'role'
  /** A `key:value` argument, written as in an exact command. */
  | 'pair'

export interface Entity {
  kind: EntityKind
  /** The value as it would be written in an exact command. */
  value: string
  guest?: NamedGuest
  /** An entity of another kind with the same name, such as an HA group that is named like a guest. */
  namesake?: Entity | undefined
}

export const emptyInventory: Inventory = { guests: [], nodes: [], storages: [] }

const guestsByInitial = new WeakMap<Inventory['guests'], Map<number, NamedGuest[]>>()

/** Setting this bit turns the character code of an upper-case ASCII letter into the lower-case one. */
const lowerCaseBit = 0x20

/**
 * Returns the guests whose names have the same first letter as `word`. Every message comes with a new guest list, so
 * building a full index would cost more than it saves.
 */
export function listGuestsWithInitial(word: string, { guests }: Inventory): readonly NamedGuest[] {
  let groups = guestsByInitial.get(guests)
  if (!groups) {
    groups = new Map()
    for (const guest of guests) {
      const initial = guest.name.charCodeAt(0) | lowerCaseBit
      // Append to the letter's list, or create the list if there is none yet.
      if (groups.get(initial)?.push(guest) === undefined) groups.set(initial, [guest])
    }
    guestsByInitial.set(guests, groups)
  }
  return groups.get(word.charCodeAt(0) | lowerCaseBit) ?? []
}

/** Finds a guest by its name, ignoring case, or by its VMID. */
export function findGuestNamed(word: string, inventory: Inventory): NamedGuest | undefined {
  const number = Number(word)
  const candidates = Number.isNaN(number) ? listGuestsWithInitial(word, inventory) : inventory.guests
  return candidates.find(({ name, vmid }) => vmid === number || isSameName(name, word))
}

export const isSameName = (a: string, b: string): boolean =>
  a.length === b.length && a.toLowerCase() === b.toLowerCase()

/**
 * Finds the node, guest, host, HA group or storage with this name, in that order of priority. Pools and tags aren't
 * looked up here, because their names are often everyday words and so need a label.
 */
export function findNamed(word: string, inventory: Inventory): Entity | undefined {
  const { nodes, storages, groups = [], listed } = inventory
  const findAmong = (kind: EntityKind, names: readonly string[] = []): Entity[] =>
    [...new Set(names)]
      .filter((name) => isSameName(name.replace(upgradePrefix, ''), word) || name === word)
      .map((value) => ({ kind, value }))
  const toName = ({ name }: { name: string }): string => name

  const storageNames = storages.map(({ storage }) => storage)
  const guest = findGuestNamed(word, inventory)
  const guestEntity = guest && toGuestEntity(guest, isSameName(guest.name, word) ? guest.name : word)
  const [first, namesake] = [
    ...findAmong('node', nodes.map(toName)),
    guestEntity,
    ...findAmong('host', listed?.host),
    ...findAmong('group', groups.map(toName)),
    ...findAmong('storage', storageNames),
  ].filter((entity) => entity !== undefined)
  return first && { ...first, namesake }
}

/** The prefix that the upgrade to Proxmox VE 9 adds to each HA group's name. Users may omit it. */
const upgradePrefix = 'ha-group-'

const toGuestEntity = (guest: NamedGuest, value: string): Entity => ({
  kind: guest.template ? 'template' : 'guest',
  value,
  guest,
})

/**
 * For shorter words, only swapped letters count as a typo. Otherwise the word `file` would match a guest named `files`.
 */
const minNameLengthForAnyTypo = 5

/**
 * Returns the guest, node or HA group whose name is one typo away from `word`, if there is exactly one. The digits must
 * match, since `web1` isn't a typo for `web2`.
 */
export function findMistypedName(word: string, inventory: Inventory): Entity | undefined {
  const extractDigits = (text: string): string => text.replace(/\D/g, '')
  const sorted = (text: string): string => [...text].sort().join('')

  const digits = extractDigits(word)

  const isOneTypoAway = ({ name }: { name: string }): boolean => {
    if (Math.abs(name.length - word.length) > 1) return false

    // A single typo leaves the start or the end of a name intact. Checking that first quickly rules out most of 10,000
    // names.
    const lowerName = name.toLowerCase()
    const isSimilar = lowerName[1] === word[1] || lowerName.at(-1) === word.at(-1) || word.length === 3
    if (lowerName[0] !== word[0] || !isSimilar || extractDigits(lowerName) !== digits) return false

    return (
      editDistance(lowerName, word) === 1 &&
      (word.length >= minNameLengthForAnyTypo || sorted(lowerName) === sorted(word))
    )
  }

  const [only, second] = [
    ...[...inventory.nodes, ...(inventory.groups ?? [])].filter(isOneTypoAway),
    ...listGuestsWithInitial(word, inventory).filter(isOneTypoAway),
  ]
  return only && !second ? findNamed(only.name.toLowerCase(), inventory) : undefined
}

export const systems = ['debian', 'ubuntu', 'alpine', 'almalinux', 'rocky', 'fedora', 'centos', 'windows']

/** The entities that we recognize by their format alone. The first match wins. */
const shapes: readonly (readonly [EntityKind, RegExp])[] = [
  ['url', /^https?:\/\/\S+$/i],
  ['iso', /^\S+\.iso$/i],
  ['address', /^\d{1,3}(?:\.\d{1,3}){3}(?::\d{1,5}|\/\d{1,3})?$/],
  // An IPv6 address has a double colon or eight groups, which distinguishes it from a time or a MAC address.
  ['address', /^(?=.*::|(?:[^:]*:){7})[\da-f:]+(?:\/\d{1,3})?$/i],
  ['osd', /^osd\.\d+$/i],
  ['device', /^(?:(?:scsi|virtio|sata|ide|net|unused|mp|usb|hostpci)\d+|rootfs)$/i],
  ['job', /^j-[\w-]+$/i],
  ['incident', /^i-[a-z\d]+$/i],
  ['person', /^(?:<@[^\s>]+>|@[\w.-]+)$/],
  ['system', new RegExp(`^(?:${systems.join('|')})$`, 'i')],
  ['pair', /^\p{L}[\p{L}\d-]*[:=]\S/u],
]

export function findByShape(text: string): Entity | undefined {
  const [kind] = shapes.find(([, shape]) => shape.test(text)) ?? []
  return kind && { kind, value: text }
}

const wordsByNumber = {
  '0.5': ['half', 'media'],
  '1': ['a', 'an', 'one', 'un', 'una'],
  '2': ['two', 'dos'],
  '3': ['three', 'tres'],
  '4': ['four', 'cuatro'],
  '6': ['six', 'seis'],
  '8': ['eight', 'ocho'],
  '10': ['ten', 'diez'],
}

const numbersByWord = new Map(
  Object.entries(wordsByNumber).flatMap(([number, words]) => words.map((word) => [word, number] as const)),
)

/** Number words that only count as numbers before a unit, as in "an hour". On their own, they are usually articles. */
const articles = ['a', 'an', 'one', 'half', 'un', 'una', 'media']

/** A quick check that lets most words skip the many patterns in `findQuantity`. */
const mayBeginQuantity = (word: string): boolean =>
  numbersByWord.has(word) || /\d|^(?:at|desde)\b/.test(word) || timeWordStart.test(word)

/**
 * Parses a size, duration, time or number at the start of `words`, and returns it with the number of words that it
 * spans.
 * @param words in lower case and without accents
 */
export function findQuantity(words: readonly string[]): { thing: Entity; length: number } | undefined {
  const [first = '', second = '', third = ''] = words
  if (first === 'half' && second === 'an' && third === 'hour')
    return { thing: { kind: 'duration', value: '30m' }, length: 3 }

  // "4 more gigs" is the increment `+4G`.
  const addition = second === 'more' && /^\d+$/.test(first) ? parseQuantity(`+${first} ${third}`) : undefined
  if (addition?.kind === 'size') return { thing: addition, length: 3 }

  if (!mayBeginQuantity(first)) return undefined

  const hour = findFullHour(words)
  if (hour) return hour

  const amount = numbersByWord.get(first) ?? first
  // Try a number followed by a unit. Exclude seconds, because "a second disk" isn't a duration.
  const withUnit =
    !/^se[cg]/.test(second) && /^\+?[\d.,]+$/.test(amount) && /^[a-z]+$/.test(second)
      ? parseQuantity(`${amount} ${second}`)
      : undefined
  if (withUnit) return { thing: withUnit, length: 2 }

  const alone = articles.includes(first) ? undefined : parseQuantity(amount)
  return alone && { thing: alone, length: 1 }
}

/**
 * Parses a time such as "at 3", "a las 7" or "desde las 8". A number followed by "am" or "pm" is parsed like any other
 * number with a unit instead.
 */
function findFullHour(words: readonly string[]): { thing: Entity; length: number } | undefined {
  const [expression, hour] =
    /^(?:at|(?:a|desde) las?) ([01]?\d|2[0-3])(?! [ap]m\b|\S)/.exec(words.slice(0, 4).join(' ')) ?? []
  if (expression === undefined) return undefined
  return { thing: { kind: 'time', value: normalizeTimes(`${hour}:00`) }, length: expression.split(' ').length }
}

/** Matches the start of a weekday or of "noon". Other words can skip the many patterns for times. */
const timeWordStart = /^(?:mon|tue|wed|thu|fri|sat|sun|noon|lun|mar|mie|jue|vie|sab|dom|medio)/

/** Matches clock times such as `22:00`, `10.30`, `10 pm` and `22h`. */
const clockPattern = /\d(?:[:.]| ?(?:[ap]\.? ?m|h))/

/** Parses a number with an optional unit, or a time. For example, `4 gb` is the size `4G`, and `30m` is a duration. */
function parseQuantity(text: string): Entity | undefined {
  if (/^\d{1,9}$/.test(text)) return { kind: 'number', value: text }

  const cores = /^(\d{1,3})(?:v?cpus?|cores?|nucleos?|c)$/.exec(text)
  if (cores) return { kind: 'cores', value: cores[1]! }

  // `m` is ambiguous. We read it as minutes after one or two digits (`30m`), and as megabytes otherwise (`512m`).
  const isMinutes = /^\d{1,2} ?m$/.test(text)
  const bytes = isMinutes || !/[a-z]$/.test(text) ? undefined : parseSize(text.replace(/^\+/, ''), 'G')
  if (bytes !== undefined) return { kind: 'size', value: (text.startsWith('+') ? '+' : '') + writeSize(bytes) }

  const durationMs = parseDurationMs(text)
  if (durationMs !== undefined) return { kind: 'duration', value: writeDuration(durationMs) }

  if (!clockPattern.test(text) && !timeWordStart.test(text)) return undefined

  const time = normalizeTimes(text)
  return /^\d\d:\d\d$/.test(time) || weekdays.includes(time) ? { kind: 'time', value: time } : undefined
}

/** Formats a duration in the largest unit that divides it evenly, such as `2d`, `36h` or `90m`. */
function writeDuration(durationMs: number): string {
  const minutes = Math.round(durationMs / 60_000)
  if (minutes % 1440 === 0) return `${minutes / 1440}d`
  return minutes % 60 === 0 ? `${minutes / 60}h` : `${minutes}m`
}
