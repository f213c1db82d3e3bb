/**
 * Decides what each IP address of a sentence is for. In "with ip 10.0.0.5/24 and gateway 10.0.0.1", the word next to
 * an address names its argument. An address without such a word is the guest's own.
 */

import { describeArg, findArg } from '../../core/values/args.ts'
import { hasTerm, isWordOf } from './lexicon.ts'
import type { Candidate } from './reading.ts'
import type { WordPool } from './word-pool.ts'
import type { Word } from './words.ts'

/** The arguments that take an address only if the sentence labels it. Each is also a class of the vocabulary. */
const labeledArguments = ['gateway', 'dns'] as const

/** Returns the address for the argument `ip`, `gateway` or `dns`, and marks it and its label as used. */
export function takeAddress(argument: string, pool: WordPool): string | undefined {
  for (const address of pool.listEntities(['address'])) {
    const label = findLabel(address, pool.words)
    const labeledFor = labeledArguments.find((name) => isWordOf(name, label)) ?? 'ip'
    if (labeledFor !== argument) continue

    if (label) pool.used.add(label)
    return pool.take(address)
  }
  return undefined
}

/**
 * Returns the kind of the argument that was filled with this address but does not accept it, as `ip` refuses an address
 * without a prefix length. The prefix is never guessed, because a wrong one cuts the guest off from its network.
 */
export function findRefusingArgument(
  { thing }: Word,
  { entry, values }: Pick<Candidate, 'entry' | 'values'>,
): 'address' | 'ip' | undefined {
  if (thing?.kind !== 'address') return undefined

  const name = Object.keys(values).find((key) => values[key] === thing.value)
  const schema = name === undefined ? undefined : findArg(entry.command.args, name)
  if (!schema || schema.safeParse(thing.value).success) return undefined

  const { kind } = describeArg(schema)
  return kind === 'address' || kind === 'ip' ? kind : undefined
}

/** Returns the label before an address ("gateway is 10.0.0.1"), or else the one after it ("10.0.0.1 as gateway"). */
function findLabel(address: Word, words: readonly Word[]): Word | undefined {
  const isLabel = (word: Word | undefined): boolean => labeledArguments.some((name) => isWordOf(name, word))
  const isLink = (word: Word): boolean => hasTerm(word, 'filler', 'to', 'be', 'called') || !!word.thing?.guest
  const index = words.indexOf(address)

  const before = words.slice(0, index).findLast((word) => isLabel(word) || !isLink(word))
  if (isLabel(before)) return before

  const [next, ...rest] = words.slice(index + 1)
  const after = next?.term === 'called' ? rest.find(({ term }) => term !== 'filler') : undefined
  return isLabel(after) ? after : undefined
}
