/**
 * Recognizes a sentence that gives somebody a limited right or takes it away, such as "let ana@pve restart web".
 *
 * Such a sentence has the words of other requests: a verb and a guest, as in `vm reboot web`, or a person and "access",
 * as in `team add`, which gives a role on the whole cluster. So its words are relabeled in place as a grantee, a scope
 * and rights, and only the phrases of `access grant` and `access revoke` have places for those.
 */

import type { Inventory } from '../../core/conversation.ts'
import { type Entity, isSameName } from './entities.ts'
import { hasTerm, isGrammar, isWordOf, type Term } from './lexicon.ts'
import { isUnknown, type Word } from './words.ts'

/** The values of `may:`, each with the terms that ask for it. */
const termsByRight: Readonly<Record<string, readonly Term[]>> = {
  power: ['start', 'stop', 'shutdown', 'reboot', 'reset', 'kill', 'off', 'suspend', 'resume'],
  console: ['console'],
  snapshot: ['snapshot', 'snapshots', 'rollback'],
  backup: ['backup', 'backups'],
  migrate: ['migrate'],
  configure: ['setup', 'set', 'resize'],
}

const grantingTerms: Term[] = ['give', 'add', 'make', 'need', 'put', 'allow', 'delete', 'revoke', 'takeout']

const proxmoxRolePattern = /^PVE[A-Z][A-Za-z]+$/

export function labelGrant(words: readonly Word[], inventory: Inventory): void {
  const verb = words.find((word) => isWordOf('permitting', word)) ?? words.find(isGrantingVerb)
  const grantee = verb && findGrantee(words, inventory)
  if (!verb || !grantee) return

  // "Add a vm for ana with console access" asks for a guest.
  const object = words.find((word) => word === grantee || isAccessNoun(word) || hasTerm(word, 'vm', 'container'))
  if (hasTerm(verb, 'add', 'make', 'need') && hasTerm(object, 'vm', 'container')) return

  // What follows "except" is the opposite of a scope.
  const exception = words.findIndex((word, index) => word.term === 'not' && index > words.indexOf(verb))
  const scope = findScope(exception === -1 ? words : words.slice(0, exception), grantee, inventory)
  const rights = findRights(words, verb, grantee, scope?.word)
  const nouns = words.filter((word) => isAccessNoun(word) && word !== scope?.word)
  const role = words.find(({ text }) => proxmoxRolePattern.test(text))

  // "Let ana know that web is back" permits nothing, so what is permitted must follow the person directly.
  const next = words.slice(words.indexOf(grantee) + 1).find((word) => !isLink(word) || isWordOf('using', word))
  const isPermitting = isWordOf('permitting', verb) || verb.term === 'allow'
  const permits = isPermitting && next !== undefined && (rights.has(next) || isWordOf('using', next))
  const givesConsole = verb.term === 'give' && [...rights.values()].includes('console')
  const isAboutAccess = permits || givesConsole || nouns.length > 0 || role !== undefined

  // "Give ana read-only access" names no limit that a role in the team lacks.
  const hasLimitedRight = [...rights.values()].some((right) => right !== 'see')
  const isLimited = scope !== undefined || hasLimitedRight || namesUnknownScope(words, grantee)
  if (!isAboutAccess || !isLimited) return

  relabel(grantee, { kind: 'grantee', value: grantee.text.replace(/^@|['’]s$/g, '') })
  if (scope) relabel(scope.word, scope.thing)
  if (role) relabel(role, { kind: 'role', value: role.text })
  for (const [word, value] of rights) relabel(word, { kind: 'right', value })
  for (const word of nouns.filter((noun) => !rights.has(noun))) setTerm(word, 'access')
  for (const word of words.filter((one) => isWordOf('using', one) || isWordOf('ability', one))) setTerm(word, 'filler')

  // These rights belong to the request, even if they stand in a clause of their own: "…, so she can restart it".
  const rightClauses = [...rights.keys()].map(({ clause }) => clause)
  for (const word of words.filter(({ clause }) => rightClauses.includes(clause))) word.clause = grantee.clause

  const isRevoking = hasTerm(verb, 'delete', 'revoke', 'takeout')
  const isOrder = verb.form === undefined || verb.form === 'imperative'
  if (isOrder) Object.assign(verb, { term: isRevoking ? 'revoke' : 'allow', form: 'imperative' })
}

/** Returns whether the sentence names a part of the cluster, which a role in the team cannot be limited to. */
export const namesPartOfCluster = (words: readonly Word[]): boolean =>
  words.some(({ term, thing }) => {
    const isName = term === 'value' && ['node', 'storage', 'tag', 'scope'].includes(thing?.kind ?? '')
    return isName || thing?.guest !== undefined || hasTerm({ term }, 'pool', 'vm', 'container')
  })

const isGrantingVerb = (word: Word): boolean => hasTerm(word, ...grantingTerms) && !isUnknown(word)

const isAccessNoun = (word: Word): boolean => hasTerm(word, 'access', 'role') || isWordOf('roleName', word)

/** Words that only connect the parts of the sentence, as in "to be able to open the". */
const isLink = (word: Word): boolean =>
  hasTerm(word, 'filler', 'to', 'be', 'subject', 'please', 'make', 'run') ||
  ['que', 'para'].includes(word.key) ||
  isWordOf('using', word) ||
  isWordOf('ability', word)

/** Returns a colleague or a Proxmox user, or else the first unknown word that stands where a person can. */
function findGrantee(words: readonly Word[], inventory: Inventory): Word | undefined {
  const known = words.find(({ text, thing }) => thing?.kind === 'person' || /^[\w.-]+@[\w.!'’-]+$/.test(text))
  if (known) return known

  return words.find((word, index) => {
    const hasOtherUse = isLink(word) || isAccessNoun(word) || findRight(word) || findPool(word, words, inventory)
    if (!isUnknown(word) || word.thing || hasOtherUse || isWordOf('permitting', word)) return false
    if (!/^\p{L}/u.test(word.text) || proxmoxRolePattern.test(word.text)) return false

    // "The internet" is nobody, but "the helpdesk group" is.
    const isLabeled = [words[index - 1], words[index + 1]].some((label) => hasTerm(label, 'group', 'team'))
    return isLabeled || !isWordOf('definite', words[index - 1])
  })
}

/** Returns the name of a pool. The inventory lacks the pools without guests, so those need the word "pool". */
function findPool(word: Word, words: readonly Word[], { listed }: Inventory): string | undefined {
  const index = words.indexOf(word)
  const isLabeled = words[index - 1]?.term === 'pool' || (words[index + 1]?.term === 'pool' && !words[index + 2])
  const listedPool = listed?.pool?.find((name) => isSameName(name, word.text))
  return listedPool ?? (isLabeled && !isGrammar(word.term) ? word.text : undefined)
}

/** Returns the narrowest thing that the sentence names, with its path in Proxmox's access control. */
function findScope(
  words: readonly Word[],
  grantee: Word,
  inventory: Inventory,
): { word: Word; thing: Entity } | undefined {
  const others = words.filter((word) => word !== grantee)
  const named = others.find(({ thing, term }) => thing?.guest && term === 'value') ?? others.find(isGuest)
  const guest = named?.thing?.guest
  if (named && guest) return { word: named, thing: { kind: 'scope', value: `/vms/${guest.vmid}`, guest } }

  for (const word of others) {
    const pool = findPool(word, words, inventory)
    if (pool !== undefined) return { word, thing: { kind: 'scope', value: `/pool/${pool}` } }
  }

  // A role on a node or storage does not reach the guests on it, so "the vms on pve1" has no path.
  if (words.some((word) => hasTerm(word, 'vm', 'container'))) return undefined
  const word = others.find(({ term, thing }) => term === 'value' && ['node', 'storage'].includes(thing?.kind ?? ''))
  if (!word?.thing) return undefined
  const collection = word.thing.kind === 'node' ? 'nodes' : 'storage'
  return { word, thing: { kind: 'scope', value: `/${collection}/${word.thing.value}` } }
}

const isGuest = ({ thing }: Word): boolean => thing?.guest !== undefined

/** Returns whether the access is to something that the cluster has no name for, such as a mistyped guest. */
function namesUnknownScope(words: readonly Word[], grantee: Word): boolean {
  const isObject = (word: Word, index: number): boolean =>
    word !== grantee && word.clause === grantee.clause && isUnknown(word) && isWordOf('beforeName', words[index - 1])
  return (
    words.some((word, index) => isObject(word, index) && !isAccessNoun(word) && !findRight(word)) ||
    namesPartOfCluster(words)
  )
}

function findRight(word: Word): string | undefined {
  if (isWordOf('viewing', word)) return 'see'
  if (word.key === 'power') return 'power'
  if (word.form === 'past' || word.isCorrected) return undefined
  return Object.keys(termsByRight).find((right) => termsByRight[right]!.includes(word.term))
}

/**
 * Returns the words that say what the grantee may do, each with its value for `may:`. A verb that begins a second
 * request is no right: "give ana access to db and restart it".
 */
function findRights(words: readonly Word[], verb: Word, grantee: Word, scope: Word | undefined): Map<Word, string> {
  const rights = new Map<Word, string>()
  let previous = verb
  let mayFollow = true

  for (const word of words.slice(words.indexOf(verb) + 1)) {
    const beginsPart = word.term === 'and' || word.clause !== previous.clause
    if (word.term === 'to' || isWordOf('goal', word) || isWordOf('ability', word) || word.key === 'que')
      mayFollow = true
    else if (word === scope || (beginsPart && !rights.has(previous))) mayFollow = false

    const right = word === scope || word === grantee ? undefined : findRight(word)
    if (right !== undefined && mayFollow) rights.set(word, right)
    if (word.term === 'not') break
    if (word.term !== 'and') previous = word
  }

  // Every other right includes seeing the guest, and "see the console" asks for the console.
  const other = [...rights.values()].find((right) => right !== 'see')
  for (const [word, right] of rights) rights.set(word, right === 'see' ? (other ?? right) : right)
  return rights
}

function relabel(word: Word, thing: Entity): void {
  setTerm(word, 'value')
  word.thing = thing
}

function setTerm(word: Word, term: Term): void {
  word.term = term
  delete word.form
  delete word.isCorrected
}
