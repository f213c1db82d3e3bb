/**
 * Finds what the sizes and numbers of a sentence measure, and whether they are totals or additions.
 *
 * In "4G ram 40G disk", the first size becomes memory and the second a disk. In "add 4G to web", the size is `+4G`.
 * The functions that label words change them in place.
 */

import { parseSize, writeSize } from '../../core/values/size.ts'
import type { Entity } from './entities.ts'
import { hasTerm, isWordOf } from './lexicon.ts'
import type { Word } from './words.ts'

/** Without a unit, a number up to this one counts gigabytes of memory, and a larger one megabytes. */
const maxBareGigabytes = 255

/** Gives each size and number the kind of the word that belongs to it. */
export function labelQuantities(words: readonly Word[]): void {
  labelVersions(words)
  labelLongAges(words)

  // The number in "windows 11" is a version, unless a label follows.
  const isVersion = (index: number): boolean =>
    words[index - 1]?.thing?.kind === 'system' &&
    words[index - 1]!.clause === words[index]!.clause &&
    words[index + 1]?.term !== 'cores'
  const isKind = (word: Word, kind: Entity['kind']): boolean =>
    word.thing?.kind === kind && !(kind === 'number' && isVersion(words.indexOf(word)))

  for (const label of words.filter(({ term }) => term === 'cores')) {
    const count = findNearest(words, label, (word) => isKind(word, 'number'))
    const one = words[words.indexOf(label) - 1]
    if (one && /^(?:one|single|un)$/i.test(one.text))
      Object.assign(one, { term: 'value', thing: { kind: 'cores', value: '1' } })
    else if (count?.thing) count.thing = { kind: 'cores', value: count.thing.value }
  }

  // In "the last 100 lines" and "100 de disco", the number is no VMID.
  for (const [index, word] of words.entries()) {
    const isCount =
      words[index + 1]?.term === 'line' || (words[index + 1]?.text === 'de' && words[index + 2]?.term === 'disk')
    if (isCount && /^\d+$/.test(word.text)) word.thing = { kind: 'number', value: word.text }
  }

  const labels = words.filter(
    ({ term, isCorrected }, index) =>
      hasTerm({ term }, 'memory', 'disk') &&
      (!isCorrected || words.slice(Math.max(0, index - 2), index + 3).some(({ thing }) => thing)),
  )
  const sizes = words.filter((word) => isKind(word, 'size'))

  for (const [index, label] of labels.entries()) {
    // With a word for each size, their order decides, whether the words stand before the sizes or after them.
    const isBare = (word: Word): boolean =>
      isKind(word, 'number') &&
      (label.term === 'memory' || (word.clause === label.clause && word.endIndex < label.endIndex))
    const amount =
      labels.length === sizes.length
        ? sizes[index]
        : findNearest(words, label, (word) => isKind(word, 'size') || isBare(word))
    if (!amount?.thing) continue

    // "Add 10G to the disk" asks for more space, and "add a 10G disk" for another disk.
    const between = words.slice(words.indexOf(amount), words.indexOf(label))
    const kind = label.term === 'memory' ? 'memory' : 'disk'
    if (kind === 'disk' && between.some(({ term }) => term === 'to')) label.term = 'space'

    const { value } = amount.thing
    const bareSize = kind === 'disk' ? `${value}G` : toMemorySize(Number(value))
    amount.thing = { kind, value: isKind(amount, 'size') ? value : bareSize }
  }

  labelLargeAddition(words)
}

/** Marks a version such as the one in "ubuntu 22.04" as an unknown word, because it would be read as the time 22:04. */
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
 * Months and years have no fixed length, so they count as durations only in the age of a snapshot, which may be rough.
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

/** From here on, a size of which the sentence does not say what it measures is more likely a disk than memory. */
export const smallestLikelyDiskBytes = 20 * 1024 ** 3

function labelLargeAddition(words: readonly Word[]): void {
  if (!words.some(({ term }) => term === 'add')) return

  for (const word of words) {
    const isLarge = word.thing?.kind === 'size' && parseSize(word.thing.value, 'G')! >= smallestLikelyDiskBytes
    if (word.thing && isLarge) word.thing = { kind: 'disk', value: word.thing.value }
  }
}

export const toMemorySize = (count: number): string =>
  writeSize(count * (count <= maxBareGigabytes ? 1024 ** 3 : 1024 ** 2))

/** Of two words at the same distance, the one before the label: "4 cores 8". */
function findNearest(words: readonly Word[], label: Word, fits: (word: Word) => boolean): Word | undefined {
  const content = words.filter(({ term }) => term !== 'filler')
  const measureDistance = (word: Word): number => Math.abs(content.indexOf(word) - content.indexOf(label))
  return words.filter(fits).sort((a, b) => measureDistance(a) - measureDistance(b))[0]
}

/** Whether a quantity is to be added: "4 more cores", "grow it by 10G", but not "add memory up to 8G". */
function isAddition(words: readonly Word[], quantity: Word): boolean {
  const before = words[words.indexOf(quantity) - 1]
  if (quantity.thing?.value.startsWith('+') || /^(?:by|en)$/i.test(before?.text ?? '')) return !isReduction(words)

  // In "agrega a web 4gb" the preposition belongs to the guest.
  if (before?.term === 'to') return false

  const isGivenTo = words[words.indexOf(quantity) + 1]?.term === 'to'
  return words.some((word) => hasTerm(word, 'add', 'more', 'another') || (word.term === 'resize' && isGivenTo))
}

const isReduction = (words: readonly Word[]): boolean =>
  words.some(({ text }) => /^(?:lower|reduc|decreas|drop|baj|less|menos)/i.test(text))

/** `+4G` for "add 4G", `-4G` for "4G less", and `4G` for a total. */
export function withSign(words: readonly Word[], quantity: Word): string {
  const amount = quantity.thing!.value.replace(/^\+/, '')
  const before = words[words.indexOf(quantity) - 1]?.text ?? ''
  if (isReduction(words) && (/^(?:by|en)$/i.test(before) || words.some((word) => isWordOf('less', word))))
    return `-${amount}`
  return isAddition(words, quantity) ? `+${amount}` : amount
}
