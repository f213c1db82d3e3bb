/**
 * A property test for the resolver, which turns free text into commands. We append random words, such as "but not db"
 * or "tomorrow", to a sentence that asks for a change. The resolver must not ignore them and offer the same thing as
 * before.
 */
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import { expect } from 'vitest'
import { interpret } from '../../../src/dialog/resolver/interpret.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'
import { inventory } from './inventory.ts'
import { fillPlaces, orders } from './phrases.ts'

/** Returns the changes that the resolver would offer, each with its unused words. Empty if it would ask or refuse. */
function listOffers(typed: string): string[] {
  const { verdict, candidates } = interpret(typed, catalogue, inventory, ['ana'])
  const [first] = candidates
  if (verdict !== 'sure' || !first?.isChange) return []
  return candidates.filter(({ isChange }) => isChange).map(({ line, unused }) => `${line} ${unused}`)
}

/** The sentences in `tuned.tsv` that are labelled with a `vm`, `ct`, `node`, `backup` or `ha` command. */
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

export async function expectAddedWordsToCount(numRuns: number): Promise<void> {
  await fc.assert(
    fc.property(sentence, addition, fc.constantFrom(' ', ', '), (typed, words, separator) => {
      const before = listOffers(typed)
      fc.pre(before.length > 0)

      const after = listOffers(typed.replace(/[?!.]*$/, separator + words))
      expect(after.filter((offer) => before.includes(offer))).toEqual([])
    }),
    { numRuns },
  )
}
