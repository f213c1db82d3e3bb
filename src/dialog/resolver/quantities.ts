/**
 * Finds what the sizes and numbers of a sentence measure, and whether they are totals or additions.
 *
 * In "4G ram 40G disk", the first size becomes memory and the second a disk. In "add 4G to web", the size is added to
 * the memory that the guest has, because the command takes the total. The functions that label words change them in
 * place.
 */
import { parseSize } from '../../core/values/size.ts'
import { type Entity, type NamedGuest, writeSize } from './entities.ts'
import type { Word } from './words.ts'

/** Without a unit, a number up to this one counts gigabytes of memory, and a larger one megabytes. */
const maxBareGigabytes = 255

/** Gives each size and number the kind of the word that belongs to it. */
export function labelQuantities(words: readonly Word[]): void {
  const isKind = (word: Word, kind: Entity['kind']): boolean => word.thing?.kind === kind

  for (const label of words.filter(({ term }) => term === 'cores')) {
    const count = findNearest(words, label, (word) => isKind(word, 'number'))
    if (count?.thing) count.thing = { kind: 'cores', value: count.thing.value }
  }

  // In "the last 100 lines", the number is no VMID.
  for (const [index, word] of words.entries()) {
    const isLineCount = words[index + 1]?.term === 'line' && /^\d+$/.test(word.text)
    if (isLineCount) word.thing = { kind: 'number', value: word.text }
  }

  const labels = words.filter(({ term }) => term === 'memory' || term === 'disk')
  const sizes = words.filter((word) => isKind(word, 'size'))

  for (const [index, label] of labels.entries()) {
    // With a word for each size, their order decides, whether the words stand before the sizes or after them.
    const size =
      labels.length === sizes.length ? sizes[index] : findNearest(words, label, (word) => isKind(word, 'size'))
    const amount = size ?? findNearest(words, label, (word) => isKind(word, 'number') && label.term === 'memory')
    if (!amount?.thing) continue

    // "Add 10G to the disk" asks for more space, and "add a 10G disk" for another disk.
    const between = words.slice(words.indexOf(amount), words.indexOf(label))
    const kind = label.term === 'memory' ? 'memory' : 'disk'
    if (kind === 'disk' && between.some(({ term }) => term === 'to')) label.term = 'space'

    amount.thing = { kind, value: size ? amount.thing.value : toMemorySize(Number(amount.thing.value)) }
  }

  labelLargeAddition(words)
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

const toMemorySize = (count: number): string => writeSize(count * (count <= maxBareGigabytes ? 1024 ** 3 : 1024 ** 2))

/** Of two words at the same distance, the one before the label: "4 cores 8". */
function findNearest(words: readonly Word[], label: Word, fits: (word: Word) => boolean): Word | undefined {
  const measureDistance = (word: Word): number => Math.abs(words.indexOf(word) - words.indexOf(label))
  return words.filter(fits).sort((a, b) => measureDistance(a) - measureDistance(b))[0]
}

/** Whether a quantity is to be added: "4 more cores", "grow it by 10G", but not "add memory up to 8G". */
export function isAddition(words: readonly Word[], quantity: Word): boolean {
  const before = words[words.indexOf(quantity) - 1]
  if (quantity.thing?.value.startsWith('+') || /^(?:by|en)$/i.test(before?.text ?? '')) return !isReduction(words)

  // In "agrega a web 4gb" the preposition belongs to the guest.
  if (before?.term === 'to') return false

  const isGivenTo = words[words.indexOf(quantity) + 1]?.term === 'to'
  return words.some(({ term }) => ['add', 'more', 'another'].includes(term) || (term === 'resize' && isGivenTo))
}

const isReduction = (words: readonly Word[]): boolean =>
  words.some(({ text }) => /^(?:lower|reduc|decreas|drop|baj|less|menos)/i.test(text))

/** The memory or cores that a guest has after the sentence's change. Commands take the total, so "add 4G" must not set 4G. */
export function computeNewTotal(words: readonly Word[], quantity: Word, guest: NamedGuest): string {
  const { kind, value } = quantity.thing!
  const before = words[words.indexOf(quantity) - 1]?.text ?? ''
  const isSubtraction = isReduction(words) && (/^(?:by|en)$/i.test(before) || words.some(isLess))
  if (!isSubtraction && !isAddition(words, quantity)) return value

  const sign = isSubtraction ? -1 : 1
  if (kind === 'cores') return String(guest.cpus + sign * Number(value))
  return writeSize(guest.maxMemory + sign * (parseSize(value.replace(/^\+/, ''), 'M') ?? 0))
}

const isLess = ({ text }: Word): boolean => /^(?:less|menos)$/i.test(text)
