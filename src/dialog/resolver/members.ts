/** Takes the HA groups, their nodes and the hosts to join out of a sentence. A command's `settle` makes these values exact. */

import type { Inventory } from '../../core/conversation.ts'
import { hasTerm, isWordOf } from './lexicon.ts'
import type { Pattern } from './phrase-index.ts'
import type { WordPool } from './word-pool.ts'
import type { Word } from './words.ts'

/** In "move web from prod to office", the first group only says where the guest is. */
export function takeGroup(pool: WordPool): string | undefined {
  const groups = pool.listEntities(['group'])
  const content = pool.words.filter((word) => !hasTerm(word, 'group', 'ha') && word.text !== 'the')
  const isOrigin = (word: Word): boolean => isWordOf('origin', content[content.indexOf(word) - 1])
  if (groups.length > 1) for (const word of groups.filter(isOrigin)) pool.used.add(word)

  const [group] = pool.listEntities(['group'])
  if (group) return pool.take(group)

  const [none] = pool.listUnused(({ term }) => term === 'nogroup')
  if (none) pool.used.add(none)
  return none && 'none'
}

/** Each node has the sign of the verb before it: `-pve3,+pve1` for "drop pve3 and add pve1". Without signs, they are the whole group. */
export function takeNodesOfGroup({ entry, text }: Pattern, pool: WordPool, inventory: Inventory): string | undefined {
  const nodes = pool.listEntities(['node'])
  if (nodes.length === 0) return takeAllNodes(pool, inventory)

  const isRanked = pool.words.some((word) => hasTerm(word, 'prefer', 'first') || isWordOf('sequence', word))
  const isDifference = pool.words.some((word) => hasTerm(word, 'add', 'join', 'delete', 'takeout', 'replace', 'swap'))
  if (isRanked && !isDifference) return takeRankedNodes(pool)
  if (pool.words.some(({ term }) => term === 'prefer')) return undefined

  const says = (wordClass: 'only' | 'also'): boolean => pool.words.some((word) => isWordOf(wordClass, word))
  const isFollowUp = text === ''
  const isWhole = (entry.path.endsWith(' create') && !isFollowUp) || says('only')

  const findSign = (node: Word, index: number): string => {
    const verb = pool.words.findLast(({ form, endIndex }) => form && endIndex < node.endIndex)
    const isSwap =
      nodes.length === 2 && (hasTerm(verb, 'replace', 'swap') || pool.wordBefore(nodes[1]!)?.text === 'por')
    if (isSwap) return index === 0 ? '-' : '+'
    if (hasTerm(verb, 'delete', 'takeout')) return '-'

    const isAdded = hasTerm(verb, 'add', 'put', 'join', 'give', 'resize') || says('also')
    return !isWhole && (isAdded || (nodes.length === 1 && verb?.term !== 'set' && !isFollowUp)) ? '+' : ''
  }
  return nodes.map((node, index) => findSign(node, index) + pool.take(node)).join()
}

/** "pve3, then pve2 and pve1" is `pve3:2,pve2:1,pve1:1`. A node that is preferred or "first" leads, wherever it stands. */
function takeRankedNodes(pool: WordPool): string {
  const { words } = pool
  const nodes = words.filter(({ thing }) => thing?.kind === 'node')
  const isPreferred = (node: Word): boolean =>
    hasTerm(pool.wordBefore(node), 'prefer', 'first') || hasTerm(words[words.indexOf(node) + 1], 'first')
  for (const word of words) if (word.term === 'prefer' || isWordOf('sequence', word)) pool.used.add(word)

  const priorities = new Map<string, number>()
  let priority = 1
  for (const node of nodes.sort((a, b) => Number(isPreferred(b)) - Number(isPreferred(a))).reverse()) {
    priorities.set(pool.take(node), priority)
    if (pool.wordBefore(node)?.term !== 'and') priority += 1
  }
  const ranked = [...priorities].sort(([, a], [, b]) => b - a)
  return ranked.map((pair) => pair.join(':')).join()
}

/** "All three" and "the missing one" both leave no node out. */
function takeAllNodes(pool: WordPool, { nodes }: Inventory): string | undefined {
  const words = pool.listUnused(
    ({ term, thing, text }) =>
      term === 'all' || /falta|remaining|missing|every/.test(text) || thing?.value === String(nodes.length),
  )
  for (const word of words) pool.take(word, 'node')
  return words.length === 0 ? undefined : nodes.map(({ name }) => name).join()
}

/** Takes "both" or "the rest" for the hosts that wait, and returns whether it did. */
export function takesAllHosts(pool: WordPool, { listed }: Inventory): boolean {
  const [both] = pool.listUnused(({ term }) => term === 'both')
  if (!both || !listed?.host?.length || pool.listEntities(['host']).length > 0) return false

  pool.take(both, 'host')
  return true
}
