/**
 * Works out what the sizes and numbers in a free-text request measure, and whether they are totals or increments.
 *
 * In "4G ram 40G disk", the first size is memory and the second is a disk. In "add 4G to web", the size is `+4G`. The
 * `label…` functions modify the words in place, mainly their `thing` (the value that a word denotes, and its kind).
 */

import { parseSize, writeSize } from '../../core/values/size.ts'
import type { Entity } from './entities.ts'
import { hasTerm, isWordOf } from './lexicon.ts'
import type { Word } from './words.ts'

/** A memory size without a unit is in gigabytes up to this number, and in megabytes above it. */
const maxBareGigabytes = 255

/** Pairs sizes and numbers with labels such as "cores", "ram" or "disk", and sets their kind accordingly. */
export function labelQuantities(words: readonly Word[]): void {
  labelVersions(words)
  labelLongAges(words)

  // The number in "windows 11" is a version, unless "cores" follows it.
  const isVersion = (index: number): boolean =>
    words[index - 1]?.thing?.kind === 'system' &&
    words[index - 1]!.clause === words[index]!.clause &&
    words[index + 1]?.term !== 'cores'
  const isKind = (word: Word, kind: Entity['kind']): boolean =>
    word.thing?.kind === kind && !(kind === 'number' && isVersion(words.indexOf(word)))

  // Pair each "cores" with the nearest number, or with "one" or "single" directly before it.
  for (const label of words.filter(({ term }) => term === 'cores')) {
    const count = findNearest(words, label, (word) => isKind(word, 'number'))
    const wordBefore = words[words.indexOf(label) - 1]
    if (wordBefore && /^(?:one|single|un)$/i.test(wordBefore.text))
      Object.assign(wordBefore, { term: 'value', thing: { kind: 'cores', value: '1' } })
    else if (count?.thing) count.thing = { kind: 'cores', value: count.thing.value }
  }

  // In "the last 100 lines" and "100 de disco", the number isn't a VMID.
  for (const [index, word] of words.entries()) {
    const isCount =
      words[index + 1]?.term === 'line' || (words[index + 1]?.text === 'de' && words[index + 2]?.term === 'disk')
    if (isCount && /^\d+$/.test(word.text)) word.thing = { kind: 'number', value: word.text }
  }

  // Find the memory and disk labels. One that we corrected from a typo only counts within two words of a value.
  const labels = words.filter(
    ({ term, isCorrected }, index) =>
      hasTerm({ term }, 'memory', 'disk') &&
      (!isCorrected || words.slice(Math.max(0, index - 2), index + 3).some(({ thing }) => thing)),
  )
  const sizes = words.filter((word) => isKind(word, 'size'))

  for (const [index, label] of labels.entries()) {
    // If there are as many labels as sizes, pair them in order. Otherwise, use the size or bare number nearest to the
    // label.
    const isBare = (word: Word): boolean =>
      isKind(word, 'number') &&
      (label.term === 'memory' || (word.clause === label.clause && word.endIndex < label.endIndex))
    const amount =
      labels.length === sizes.length
        ? sizes[index]
        : findNearest(words, label, (word) => isKind(word, 'size') || isBare(word))
    if (!amount?.thing) continue

    // "Add 10G to the disk" asks for more space, while "add a 10G disk" asks for another disk.
    const between = words.slice(words.indexOf(amount), words.indexOf(label))
    const kind = label.term === 'memory' ? 'memory' : 'disk'
    if (kind === 'disk' && between.some(({ term }) => term === 'to')) label.term = 'space'

    const { value } = amount.thing
    // A number without a unit is in gigabytes for a disk. For memory, its unit depends on how large it is.
    const bareSize = kind === 'disk' ? `${value}G` : toMemorySize(Number(value))
    amount.thing = { kind, value: isKind(amount, 'size') ? value : bareSize }
  }

  labelLargeAddition(words)
}

/** Marks a version such as the one in "ubuntu 22.04" as an unknown word, so that it isn't taken for the time 22:04. */
function labelVersions(words: readonly Word[]): void {
  for (const [index, word] of words.entries()) {
    const isBesideImage = words[index - 1]?.thing?.kind === 'system' || words[index + 1]?.term === 'iso'
    if (word.thing?.kind !== 'time' || !isBesideImage || !/^\d+\.\d+$/.test(word.text)) continue

    word.term = 'unknown'
    delete word.thing
  }
}

const longUnits = [
  { names: /^(?:months?|mes|meses)$/, days: 30 },
  { names: /^(?:years?|anos?)$/, days: 365 },
]

/**
 * Converts "3 months" or "a year" to a duration in days. These units have no fixed length, so we only accept them for
 * the age of snapshots, where an approximation is fine.
 */
function labelLongAges(words: readonly Word[]): void {
  if (!words.some(({ term }) => term === 'snapshots')) return

  for (const [index, word] of words.entries()) {
    const unit = longUnits.find(({ names }) => names.test(word.key))
    const amount = words[index - 1]
    if (!unit || !amount || (amount.thing?.kind !== 'number' && !isWordOf('indefinite', amount))) continue

    const thing: Entity = { kind: 'duration', value: `${Number(amount.thing?.value ?? 1) * unit.days}d` }
    for (const part of [amount, word]) Object.assign(part, { term: 'value', thing })
    delete word.isCorrected
  }
}

/** An unlabeled size of at least this many bytes is more likely a disk than memory. */
export const smallestLikelyDiskBytes = 20 * 1024 ** 3

/** Treats a large unlabeled size, as in "add 100G", as disk space. */
function labelLargeAddition(words: readonly Word[]): void {
  if (!words.some(({ term }) => term === 'add')) return

  for (const word of words) {
    const isLarge = word.thing?.kind === 'size' && parseSize(word.thing.value, 'G')! >= smallestLikelyDiskBytes
    if (word.thing && isLarge) word.thing = { kind: 'disk', value: word.thing.value }
  }
}

/** Converts a number without a unit to a memory size. For example, 8 becomes `8G` and 512 becomes `512M`. */
export const toMemorySize = (count: number): string =>
  writeSize(count * (count <= maxBareGigabytes ? 1024 ** 3 : 1024 ** 2))

/**
 * Returns the fitting word closest to the label, ignoring fillers. The earlier word wins a tie, so "4 cores 8" gives 4.
 */
function findNearest(words: readonly Word[], label: Word, fits: (word: Word) => boolean): Word | undefined {
  const content = words.filter(({ term }) => term !== 'filler')
  const measureDistance = (word: Word): number => Math.abs(content.indexOf(word) - content.indexOf(label))
  return words.filter(fits).sort((a, b) => measureDistance(a) - measureDistance(b))[0]
}

/**
 * Returns whether a quantity is an increment, as in "4 more cores" or "grow it by 10G" but not "add memory up to 8G".
 */
function isAddition(words: readonly Word[], quantity: Word): boolean {
  const before = words[words.indexOf(quantity) - 1]
  if (quantity.thing?.value.startsWith('+') || /^(?:by|en)$/i.test(before?.text ?? '')) return !isReduction(words)

  // A quantity right after "to" is a total. That doesn't apply to "agrega a web 4gb", where "a" precedes the guest.
  if (before?.term === 'to') return false

  const isGivenTo = words[words.indexOf(quantity) + 1]?.term === 'to'
  return words.some((word) => hasTerm(word, 'add', 'more', 'another') || (word.term === 'resize' && isGivenTo))
}

const isReduction = (words: readonly Word[]): boolean =>
  words.some(({ text }) => /^(?:lower|reduc|decreas|drop|baj|less|menos)/i.test(text))

/** Returns the quantity with its sign: `+4G` for "add 4G", `-4G` for "4G less", and `4G` for a total. */
export function withSign(words: readonly Word[], quantity: Word): string {
  const amount = quantity.thing!.value.replace(/^\+/, '')
  const before = words[words.indexOf(quantity) - 1]?.text ?? ''
  if (isReduction(words) && (/^(?:by|en)$/i.test(before) || words.some((word) => isWordOf('less', word))))
    return `-${amount}`
  return isAddition(words, quantity) ? `+${amount}` : amount
}
