/**
 * Assigns the IP addresses in a free-text request to a command's arguments. In "with ip 10.0.0.5/24 and gateway
 * 10.0.0.1", the word next to each address says which argument it belongs to. An address without a label is the guest's
 * own (`ip`).
 */

import { describeArg, findArg } from '../../core/values/args.ts'
import { hasTerm, isWordOf } from './lexicon.ts'
import type { Candidate } from './reading.ts'
import type { WordPool } from './word-pool.ts'
import type { Word } from './words.ts'

/** The arguments that only take an address with a label. Each name is also a word class in the vocabulary. */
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
 * Returns the argument's kind if this address was assigned to an argument that rejects it, and otherwise `undefined`.
 * For example, `ip` rejects an address without a prefix length. We never guess the prefix, because a wrong one would
 * cut the guest off from its network.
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
  // Skip the words that may separate a label from its address, as in "set the gateway of web1 to 10.0.0.1".
  const isLink = (word: Word): boolean => hasTerm(word, 'filler', 'to', 'be', 'called') || !!word.thing?.guest
  const index = words.indexOf(address)

  const before = words.slice(0, index).findLast((word) => isLabel(word) || !isLink(word))
  if (isLabel(before)) return before

  const [next, ...rest] = words.slice(index + 1)
  // "As" has the term `called`.
  const after = next?.term === 'called' ? rest.find(({ term }) => term !== 'filler') : undefined
  return isLabel(after) ? after : undefined
}
