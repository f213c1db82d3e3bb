/**
 * Recognizes a free-text request to run a dead node's guests somewhere else, as in "pve1 is dead, get db running
 * again".
 *
 * Proxmox can't start or migrate a guest while its node is offline, so `vm start` and `vm migrate` would both fail.
 * When we detect such a request, interpret.ts answers with `node recover` instead, which lists the steps that do work.
 */

import { listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { hasTerm, isWordOf } from './lexicon.ts'
import type { MatchContext } from './match.ts'
import type { Word } from './words.ts'

interface DeadNode {
  name: string
  /** Whether the cluster reports the node as offline. If `false`, only the user says that it is down. */
  isOffline: boolean
  /** Whether the sentence mentions the node itself, rather than just one of its guests. */
  isNamed: boolean
}

/**
 * Returns the dead node whose guests the user wants running again, or `undefined` if the sentence doesn't ask for that.
 */
export function findNodeToRecover({ sentence, inventory }: MatchContext): DeadNode | undefined {
  const { words, requested, doubts, isHowTo } = sentence
  const listClause = ({ clause }: Word): Word[] => words.filter((word) => word.clause === clause)

  const asksToRun = (word: Word): boolean => {
    const isNegated = doubts.some(({ clause, endIndex }) => clause === word.clause && endIndex < word.endIndex)
    if (!(requested.has(word) || isHowTo) || isNegated || word.isCorrected) return false
    if (hasTerm(word, 'start', 'migrate', 'recover', 'failover')) return true

    // Verbs such as "get" and "need" are too general, so the rest of the clause must say that the guest should run.
    const following = listClause(word).filter(({ endIndex }) => endIndex > word.endIndex)
    return hasTerm(word, 'get', 'need', 'put', 'run', 'make', 'please') && following.some(saysRunning)
  }
  const isOffline = (node: string): boolean => listAbsentNodes(inventory.nodes).includes(node)
  const isDead = (node: string): boolean =>
    isOffline(node) ||
    words.some((word) => word.thing?.value === node && listClause(word).some(({ term }) => term === 'down'))
  const saysRunning = (word: Word): boolean =>
    hasTerm(word, 'running', 'another') ||
    isWordOf('elsewhere', word) ||
    (word.thing?.kind === 'node' && !isDead(word.thing.value))

  if (!words.some(asksToRun)) return undefined

  // Look for a dead node among those that host the mentioned guests or, without any guests, among the mentioned nodes.
  const guests = words.flatMap(({ thing, term }) => (term === 'value' && thing?.guest ? [thing.guest] : []))
  const speaksOfGuests = guests.length > 0 || words.some((word) => hasTerm(word, 'vm', 'container', 'all'))
  const nodes = words.flatMap(({ thing }) => (thing?.kind === 'node' ? [thing.value] : []))
  const name = (guests.length > 0 ? guests.map(({ node }) => node) : nodes).find(isDead)
  if (!speaksOfGuests || name === undefined) return undefined

  return { name, isOffline: isOffline(name), isNamed: nodes.includes(name) }
}
