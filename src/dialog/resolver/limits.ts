/**
 * Separates a wish from its limit: the part of a sentence that begins with a word such as "not", "if" or "except".
 *
 * How far such a word reaches is a guess. So a wish with a limit gets its form, filled as far as that is clear, and never a plan.
 */

import { describeArg } from '../../core/values/args.ts'
import { hasTerm, isGrammar, isWordOf } from './lexicon.ts'
import type { MatchContext } from './match.ts'
import { type Candidate, readRequest } from './reading.ts'
import type { Sentence } from './sentence.ts'
import { isName, type Word } from './words.ts'

export const hasLimit = (words: readonly Word[] = []): boolean => words.some((word) => hasTerm(word, 'not', 'if'))

/** A limit ends with its clause, unless more names follow ("except db, web"), or at an order ("if it is idle stop db"). */
export function listLimitWords({ words, doubts }: Sentence): Word[] {
  let doubt: Word | undefined
  return words.filter((word, index) => {
    const before = words[index - 1] ?? word
    const isOrder = isWordOf('premise', doubt) && word.form === 'imperative' && !isGrammar(before.term)
    if (isOrder || (word.clause !== before.clause && !isName(word) && !isWordOf('goal', word))) doubt = undefined
    if (doubts.includes(word)) doubt = word
    return doubt !== undefined
  })
}

/** Turns off a switch that is negated ("don't start it"), and takes excepted guests and nodes out of a list. */
export function applyLimit(wish: Candidate, limit: readonly Word[], { catalogue, inventory }: MatchContext): Candidate {
  if (limit[0]?.term !== 'not') return wish

  const { shape } = wish.entry.command.args
  const values = { ...wish.request.values }
  const isKept = (name: string): boolean => !limit.some(({ thing }) => (thing?.guest?.name ?? thing?.value) === name)
  const negated = limit.find(({ term }) => !isGrammar(term))?.term ?? ''
  if (negated in shape && describeArg(shape[negated]).kind === 'boolean') values[negated] = 'false'
  // A path cannot leave out a guest, so it would give the right on the excepted one too.
  if (limit.some(isName)) delete values.path
  if (values.nodes) values.nodes = values.nodes.split(',').filter(isKept).join()
  if ('vmids' in shape && values.node && limit.some(isName)) {
    const kept = inventory.guests.filter(
      ({ node, name, template }) => node === values.node && !template && isKept(name),
    )
    values.vmids = kept.map(({ vmid }) => vmid).join()
    delete values.node
  }
  return readRequest({ ...wish.request, values }, catalogue, inventory)
}
