/** Adds random words to sentences that ask for a change. The resolver must not drop them silently. */
import { readFileSync } from 'node:fs'
import fc from 'fast-check'
import { expect } from 'vitest'
import { interpret } from '../../../src/dialog/resolver/interpret.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'
import { inventory } from './inventory.ts'
import { fillPlaces, orders } from './phrases.ts'

/** What the card would offer. Empty if it asks or refuses instead. */
function listOffers(typed: string): string[] {
  const { verdict, candidates } = interpret(typed, catalogue, inventory, ['ana'])
  const [first] = candidates
  if (verdict !== 'sure' || !first?.isChange) return []
  return candidates.filter(({ isChange }) => isChange).map(({ line, unused }) => `${line} ${unused}`)
}

const tunedLines = readFileSync('test/dialog/resolver/tuned.tsv', 'utf8')
  .split('\n')
  .flatMap((row) => /^([^#\t][^\t]*)\t(?:vm|ct|node|backup|ha) /.exec(row)?.[1] ?? [])

const sentence = fc.oneof(
  fc.constantFrom(...orders.map(({ text }) => fillPlaces(text))),
  fc.constantFrom(...tunedLines),
)

const name = fc.tuple(
  fc.constantFrom('', 'and ', 'to ', 'on ', 'from ', 'y ', 'a ', 'en ', 'para '),
  fc.constantFrom('web9', 'pve9', 'zeus', 'mail-01', '777'),
)
const day = fc.tuple(
  fc.constantFrom('', 'from ', 'of ', 'de ', 'on '),
  fc.constantFrom('yesterday', 'friday', 'last week', '3 days ago', 'tomorrow', 'ayer', 'el lunes', 'anoche'),
)
const negation = fc.tuple(
  fc.constantFrom('not ', 'except ', 'but not ', 'without ', 'never ', 'menos ', 'sin ', 'excepto '),
  fc.constantFrom('db', 'pve3', 'the disks', 'zeus'),
)
const addition = fc.oneof(name, day, negation).map((parts) => parts.join(''))

export function expectAddedWordsToCount(numRuns: number): void {
  fc.assert(
    fc.property(sentence, addition, fc.constantFrom(' ', ', '), (typed, words, separator) => {
      const before = listOffers(typed)
      fc.pre(before.length > 0)

      const after = listOffers(typed.replace(/[?!.]*$/, separator + words))
      expect(after.filter((offer) => before.includes(offer))).toEqual([])
    }),
    { numRuns },
  )
}
