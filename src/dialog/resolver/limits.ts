/**
 * Handles the restriction ("limit") in a free-text request, which is the part that starts with a word such as "not",
 * "if" or "except". In "stop everything on pve1 except db", the limit is "except db".
 *
 * We can only guess how far such a word reaches. So a request with a limit is never planned directly. Instead, the user
 * gets the command's form, prefilled as far as the meaning is clear.
 */

import { describeArg } from '../../core/values/args.ts'
import { hasTerm, isGrammar, isWordOf } from './lexicon.ts'
import type { MatchContext } from './match.ts'
import { type Candidate, readRequest } from './reading.ts'
import type { Sentence } from './sentence.ts'
import { isName, type Word } from './words.ts'

export const hasLimit = (words: readonly Word[] = []): boolean => words.some((word) => hasTerm(word, 'not', 'if'))

/**
 * Returns the words that belong to a limit. A limit starts at one of the sentence's `doubts` (negations, conditions and
 * exceptions). It ends with its clause unless more names follow ("except db, web"), or at an instruction ("if it is
 * idle stop db").
 */
export function listLimitWords({ words, doubts }: Sentence): Word[] {
  let limitStart: Word | undefined
  return words.filter((word, index) => {
    const before = words[index - 1] ?? word
    // `premise` words are "if", "unless" and the like. `goal` words, such as "so that", continue the limit in a new
    // clause.
    const startsInstruction = isWordOf('premise', limitStart) && word.form === 'imperative' && !isGrammar(before.term)
    if (startsInstruction || (word.clause !== before.clause && !isName(word) && !isWordOf('goal', word)))
      limitStart = undefined
    if (doubts.includes(word)) limitStart = word
    return limitStart !== undefined
  })
}

/**
 * Applies a negation or exception to a candidate command. It turns off a negated flag ("don't start it") and removes
 * excluded guests and nodes from lists. Conditions such as "if …" leave the candidate unchanged.
 */
export function applyLimit(
  candidate: Candidate,
  limit: readonly Word[],
  { catalogue, inventory }: MatchContext,
): Candidate {
  if (limit[0]?.term !== 'not') return candidate

  const { shape } = candidate.entry.command.args
  const values = { ...candidate.request.values }
  const isKept = (name: string): boolean => !limit.some(({ thing }) => (thing?.guest?.name ?? thing?.value) === name)
  // Take the first content word after the negation. In "don't start it", it names the flag `start`.
  const negated = limit.find(({ term }) => !isGrammar(term))?.term ?? ''
  if (negated in shape && describeArg(shape[negated]).kind === 'boolean') values[negated] = 'false'
  // A permission's path can't exclude a guest, so drop it rather than grant access to that guest too.
  if (limit.some(isName)) delete values.path
  if (values.nodes) values.nodes = values.nodes.split(',').filter(isKept).join()
  // Replace "all guests on the node" with an explicit list that omits the excluded ones.
  if ('vmids' in shape && values.node && limit.some(isName)) {
    const kept = inventory.guests.filter(
      ({ node, name, template }) => node === values.node && !template && isKept(name),
    )
    values.vmids = kept.map(({ vmid }) => vmid).join()
    delete values.node
  }
  return readRequest({ ...candidate.request, values }, catalogue, inventory)
}
