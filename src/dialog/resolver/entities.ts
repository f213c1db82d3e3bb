/**
 * Recognizes the values ("entities") in a sentence: names in the cluster, sizes, times and ids.
 *
 * In "give web1 8 gigs", `web1` is a guest because the cluster has one of that name, and "8 gigs" is the size `8G`.
 * Other values, such as a URL or `scsi0`, are recognized by their shape. Each value is written as an exact command
 * would have it.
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
  | keyof NonNullable<Inventory['listed']>
  | 'url'
  | 'address'
  /** An operating system, such as `debian`. */
  | 'system'
  /** A size of which the sentence does not say what it measures. */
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
  /** The parts of a limited right: who gets it, its path, and a value of `may:` or a role of Proxmox. */
  | 'grantee'
  | 'scope'
  | 'right'
  | 'role'
  /** `key:value`, as in an exact line. */
  | 'pair'

export interface Entity {
  kind: EntityKind
  /** As it stands in an exact line. */
  value: string
  guest?: NamedGuest
  /** A thing of another kind with the same name. */
  namesake?: Entity | undefined
}

export const emptyInventory: Inventory = { guests: [], nodes: [], storages: [] }

const guestsByInitial = new WeakMap<Inventory['guests'], Map<number, NamedGuest[]>>()

/** Gives an upper-case letter the code of the lower-case one. */
const lowerCaseBit = 0x20

/** The guests whose names begin like a word. Each line has a new list, for which a full index would take longer than it saves. */
export function listGuestsWithInitial(word: string, { guests }: Inventory): readonly NamedGuest[] {
  let groups = guestsByInitial.get(guests)
  if (!groups) {
    groups = new Map()
    for (const guest of guests) {
      const initial = guest.name.charCodeAt(0) | lowerCaseBit
      if (groups.get(initial)?.push(guest) === undefined) groups.set(initial, [guest])
    }
    guestsByInitial.set(guests, groups)
  }
  return groups.get(word.charCodeAt(0) | lowerCaseBit) ?? []
}

export function findGuestNamed(word: string, inventory: Inventory): NamedGuest | undefined {
  const number = Number(word)
  const candidates = Number.isNaN(number) ? listGuestsWithInitial(word, inventory) : inventory.guests
  return candidates.find(({ name, vmid }) => vmid === number || isSameName(name, word))
}

export const isSameName = (a: string, b: string): boolean =>
  a.length === b.length && a.toLowerCase() === b.toLowerCase()

/** The guest, node, host, HA group or storage with this name. Pools and tags are often everyday words, so they need their label. */
export function findNamed(word: string, inventory: Inventory): Entity | undefined {
  const { nodes, storages, groups = [], listed } = inventory
  const among = (kind: EntityKind, names: readonly string[] = []): Entity[] =>
    [...new Set(names)]
      .filter((name) => isSameName(name.replace(upgradePrefix, ''), word) || name === word)
      .map((value) => ({ kind, value }))
  const toName = ({ name }: { name: string }): string => name

  const storageNames = storages.map(({ storage }) => storage)
  const guest = findGuestNamed(word, inventory)
  const [first, namesake] = [
    ...among('node', nodes.map(toName)),
    ...(guest ? [toGuestEntity(guest, isSameName(guest.name, word) ? guest.name : word)] : []),
    ...among('host', listed?.host),
    ...among('group', groups.map(toName)),
    ...among('storage', storageNames),
  ]
  return first && { ...first, namesake }
}

/** The upgrade to Proxmox VE 9 puts this before the name of each HA group. */
const upgradePrefix = 'ha-group-'

const toGuestEntity = (guest: NamedGuest, value: string): Entity => ({
  kind: guest.template ? 'template' : 'guest',
  value,
  guest,
})

/** In a shorter name, only swapped letters count as a typo: `file` is a word, not a mistyped `files`. */
const minNameLengthForAnyTypo = 5

/** The only guest, node or group whose name is one typo away. Digits must be right, since `web1` is not `web2`. */
export function findMistypedName(word: string, inventory: Inventory): Entity | undefined {
  const extractDigits = (text: string): string => text.replace(/\D/g, '')
  const sorted = (text: string): string => [...text].sort().join('')

  const digits = extractDigits(word)

  const isOneTypoAway = ({ name }: { name: string }): boolean => {
    if (Math.abs(name.length - word.length) > 1) return false

    // One typo leaves the start or the end of a name as it is, which rules out most of 10,000 names quickly.
    const known = name.toLowerCase()
    const isSimilar = known[1] === word[1] || known.at(-1) === word.at(-1) || word.length === 3
    if (known[0] !== word[0] || !isSimilar || extractDigits(known) !== digits) return false

    return editDistance(known, word) === 1 && (word.length >= minNameLengthForAnyTypo || sorted(known) === sorted(word))
  }

  const [only, second] = [
    ...[...inventory.nodes, ...(inventory.groups ?? [])].filter(isOneTypoAway),
    ...listGuestsWithInitial(word, inventory).filter(isOneTypoAway),
  ]
  return only && !second ? findNamed(only.name.toLowerCase(), inventory) : undefined
}

export const systems = ['debian', 'ubuntu', 'alpine', 'almalinux', 'rocky', 'fedora', 'centos', 'windows']

const shapes: readonly (readonly [EntityKind, RegExp])[] = [
  ['url', /^https?:\/\/\S+$/i],
  ['iso', /^\S+\.iso$/i],
  ['address', /^\d{1,3}(?:\.\d{1,3}){3}(?::\d{1,5}|\/\d{1,3})?$/],
  // IPv6 has a double colon or eight groups, which tells it from a time and a MAC address.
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

/** Alone, these are articles. */
const articles = ['a', 'an', 'one', 'half', 'un', 'una', 'media']

/** Most words cannot, and skip the many patterns of `findQuantity`. */
const mayBeginQuantity = (word: string): boolean =>
  numbersByWord.has(word) || /\d|^(?:at|desde)\b/.test(word) || timeWordStart.test(word)

/**
 * The size, duration, time or number at the start of these words, and how many words it has.
 * @param words in lower case and without accents
 */
export function findQuantity(words: readonly string[]): { thing: Entity; length: number } | undefined {
  const [first = '', second = '', third = ''] = words
  if (first === 'half' && second === 'an' && third === 'hour')
    return { thing: { kind: 'duration', value: '30m' }, length: 3 }

  const addition = second === 'more' && /^\d+$/.test(first) ? parseQuantity(`+${first} ${third}`) : undefined
  if (addition?.kind === 'size') return { thing: addition, length: 3 }

  if (!mayBeginQuantity(first)) return undefined

  const hour = findFullHour(words)
  if (hour) return hour

  const amount = numbersByWord.get(first) ?? first
  // In "a second disk", the second word is no unit.
  const withUnit =
    !/^se[cg]/.test(second) && /^\+?[\d.,]+$/.test(amount) && /^[a-z]+$/.test(second)
      ? parseQuantity(`${amount} ${second}`)
      : undefined
  if (withUnit) return { thing: withUnit, length: 2 }

  const alone = articles.includes(first) ? undefined : parseQuantity(amount)
  return alone && { thing: alone, length: 1 }
}

/** "at 3", "a las 7" and "desde las 8" are times of day. With "am" or "pm" behind it, the number is read as any other with a unit. */
function findFullHour(words: readonly string[]): { thing: Entity; length: number } | undefined {
  const [expression, hour] =
    /^(?:at|(?:a|desde) las?) ([01]?\d|2[0-3])(?! [ap]m\b|\S)/.exec(words.slice(0, 4).join(' ')) ?? []
  if (expression === undefined) return undefined
  return { thing: { kind: 'time', value: normalizeTimes(`${hour}:00`) }, length: expression.split(' ').length }
}

/** Weekdays and noon. Other words skip the many patterns for times. */
const timeWordStart = /^(?:mon|tue|wed|thu|fri|sat|sun|noon|lun|mar|mie|jue|vie|sab|dom|medio)/

/** `22:00`, `10.30`, `10 pm` and `22h`. */
const clockPattern = /\d(?:[:.]| ?(?:[ap]\.? ?m|h))/

function parseQuantity(text: string): Entity | undefined {
  if (/^\d{1,9}$/.test(text)) return { kind: 'number', value: text }

  const cores = /^(\d{1,3})(?:v?cpus?|cores?|nucleos?|c)$/.exec(text)
  if (cores) return { kind: 'cores', value: cores[1]! }

  // `30m` is a time in a sentence, and `512m` a size.
  const isMinutes = /^\d{1,2} ?m$/.test(text)
  const bytes = isMinutes || !/[a-z]$/.test(text) ? undefined : parseSize(text.replace(/^\+/, ''), 'G')
  if (bytes !== undefined) return { kind: 'size', value: (text.startsWith('+') ? '+' : '') + writeSize(bytes) }

  const durationMs = parseDurationMs(text)
  if (durationMs !== undefined) return { kind: 'duration', value: writeDuration(durationMs) }

  if (!clockPattern.test(text) && !timeWordStart.test(text)) return undefined

  const time = normalizeTimes(text)
  return /^\d\d:\d\d$/.test(time) || weekdays.includes(time) ? { kind: 'time', value: time } : undefined
}

function writeDuration(durationMs: number): string {
  const minutes = Math.round(durationMs / 60_000)
  if (minutes % 1440 === 0) return `${minutes / 1440}d`
  return minutes % 60 === 0 ? `${minutes / 60}h` : `${minutes}m`
}
