/**
 * Recognizes a free-text request to grant or revoke a limited permission, such as "let ana@pve restart web".
 *
 * Such a sentence is easily mistaken for other commands. It has a verb and a guest like `vm reboot web`, or a user and
 * "access" like `team add`, which would grant a role on the whole cluster. So before any commands are matched, we
 * relabel its words in place as a grantee (ana@pve), a scope (web's path) and rights (`power`). Only the phrases of
 * `access grant` and `access revoke` accept those.
 *
 * A word's `term` is its meaning, and its `thing` is the value that it denotes, if any.
 */

import type { Inventory } from '../../core/conversation.ts'
import { type Entity, isSameName } from './entities.ts'
import { hasTerm, isGrammar, isWordOf, type Term } from './lexicon.ts'
import { isUnknown, type Word } from './words.ts'

/** Maps each value of the `may:` argument to the terms that ask for it. */
const termsByRight: Readonly<Record<string, readonly Term[]>> = {
  power: ['start', 'stop', 'shutdown', 'reboot', 'reset', 'kill', 'off', 'suspend', 'resume'],
  console: ['console'],
  snapshot: ['snapshot', 'snapshots', 'rollback'],
  backup: ['backup', 'backups'],
  migrate: ['migrate'],
  configure: ['setup', 'set', 'resize'],
}

const grantingTerms: Term[] = ['give', 'add', 'make', 'need', 'put', 'allow', 'delete', 'revoke', 'takeout']

/** Matches the name of a built-in Proxmox role, such as `PVEVMUser`. */
const proxmoxRolePattern = /^PVE[A-Z][A-Za-z]+$/

/** The word that says where a permission applies, and the ACL path that it stands for. */
interface Scope {
  word: Word
  thing: Entity
}

/** The words that would make up a grant or a revocation, if the sentence is one. */
interface GrantParts {
  verb: Word
  grantee: Word
  scope: Scope | undefined
  /** The words that say what the grantee may do, each with its `may:` value. */
  rights: Map<Word, string>
  /** Words such as "access" or "role". */
  nouns: Word[]
  /** The name of a built-in Proxmox role. */
  role: Word | undefined
}

/**
 * Relabels the words in place if the sentence grants or revokes a limited permission. Otherwise leaves them unchanged.
 */
export function labelGrant(words: readonly Word[], inventory: Inventory): void {
  const parts = findParts(words, inventory)
  if (!parts || asksForGuest(words, parts)) return
  if (isAboutAccess(words, parts) && isLimited(words, parts)) relabelParts(words, parts)
}

/** Returns the possible parts of a grant, or `undefined` if the sentence has no fitting verb or no grantee. */
function findParts(words: readonly Word[], inventory: Inventory): GrantParts | undefined {
  const verb = words.find((word) => isWordOf('permitting', word)) ?? words.find(isGrantingVerb)
  const grantee = verb && findGrantee(words, inventory)
  if (!verb || !grantee) return undefined

  // Ignore everything after "except" or "not" when looking for the scope.
  const exception = words.findIndex((word, index) => word.term === 'not' && index > words.indexOf(verb))
  const scope = findScope(exception === -1 ? words : words.slice(0, exception), grantee, inventory)
  const rights = findRights(words, verb, grantee, scope?.word)
  const nouns = words.filter((word) => isAccessNoun(word) && word !== scope?.word)
  const role = words.find(({ text }) => proxmoxRolePattern.test(text))
  return { verb, grantee, scope, rights, nouns, role }
}

/** Returns whether the sentence asks for a guest, not a permission, like "add a vm for ana with console access". */
function asksForGuest(words: readonly Word[], { verb, grantee }: GrantParts): boolean {
  // The first of these words tells us what the verb applies to: the user, their access or a VM.
  const object = words.find((word) => word === grantee || isAccessNoun(word) || hasTerm(word, 'vm', 'container'))
  return hasTerm(verb, 'add', 'make', 'need') && hasTerm(object, 'vm', 'container')
}

/** Returns whether the sentence mentions access or a role, gives someone the console, or permits an action. */
function isAboutAccess(words: readonly Word[], { verb, grantee, rights, nouns, role }: GrantParts): boolean {
  if (nouns.length > 0 || role !== undefined) return true
  if (verb.term === 'give' && [...rights.values()].includes('console')) return true

  const isPermitting = isWordOf('permitting', verb) || verb.term === 'allow'
  if (!isPermitting) return false

  // "Let ana know that web is back" isn't a grant, so require the permitted action to follow the user directly.
  const next = words.slice(words.indexOf(grantee) + 1).find((word) => !isLink(word) || isWordOf('using', word))
  return next !== undefined && (rights.has(next) || isWordOf('using', next))
}

/**
 * Returns whether the access is limited to a scope or to certain actions. We leave "give ana read-only access" to
 * `team add`, since a team role can express that.
 */
function isLimited(words: readonly Word[], { grantee, scope, rights }: GrantParts): boolean {
  const hasLimitedRight = [...rights.values()].some((right) => right !== 'see')
  return scope !== undefined || hasLimitedRight || namesUnknownScope(words, grantee)
}

/** Relabels the words of a grant in place, so that they match the phrases of `access grant` or `access revoke`. */
function relabelParts(words: readonly Word[], { verb, grantee, scope, rights, nouns, role }: GrantParts): void {
  // Strip a leading `@` or a possessive from the grantee.
  relabel(grantee, { kind: 'grantee', value: grantee.text.replace(/^@|['’]s$/g, '') })
  if (scope) relabel(scope.word, scope.thing)
  if (role) relabel(role, { kind: 'role', value: role.text })
  for (const [word, value] of rights) relabel(word, { kind: 'right', value })
  for (const word of nouns.filter((noun) => !rights.has(noun))) setTerm(word, 'access')
  for (const word of words.filter((candidate) => isWordOf('using', candidate) || isWordOf('ability', candidate)))
    setTerm(word, 'filler')

  // Move the rights into the grantee's clause, so that "…, so she can restart it" counts as part of the request.
  const rightClauses = [...rights.keys()].map(({ clause }) => clause)
  for (const word of words.filter(({ clause }) => rightClauses.includes(clause))) word.clause = grantee.clause

  const isRevoking = hasTerm(verb, 'delete', 'revoke', 'takeout')
  const isInstruction = verb.form === undefined || verb.form === 'imperative'
  if (isInstruction) Object.assign(verb, { term: isRevoking ? 'revoke' : 'allow', form: 'imperative' })
}

/**
 * Returns whether the sentence mentions a part of the cluster, such as a guest or pool. A team role can't be limited to
 * one.
 */
export const namesPartOfCluster = (words: readonly Word[]): boolean =>
  words.some(({ term, thing }) => {
    const isName = term === 'value' && ['node', 'storage', 'tag', 'scope'].includes(thing?.kind ?? '')
    return isName || thing?.guest !== undefined || hasTerm({ term }, 'pool', 'vm', 'container')
  })

const isGrantingVerb = (word: Word): boolean => hasTerm(word, ...grantingTerms) && !isUnknown(word)

const isAccessNoun = (word: Word): boolean => hasTerm(word, 'access', 'role') || isWordOf('roleName', word)

/** Returns whether a word only connects the parts of the sentence, like those in "to be able to open the". */
const isLink = (word: Word): boolean =>
  hasTerm(word, 'filler', 'to', 'be', 'subject', 'please', 'make', 'run') ||
  ['que', 'para'].includes(word.key) ||
  isWordOf('using', word) ||
  isWordOf('ability', word)

/**
 * Returns the word for a team member or a Proxmox user (`ana@pve`), or else the first unknown word that could be a
 * name.
 */
function findGrantee(words: readonly Word[], inventory: Inventory): Word | undefined {
  const known = words.find(({ text, thing }) => thing?.kind === 'person' || /^[\w.-]+@[\w.!'’-]+$/.test(text))
  if (known) return known

  return words.find((word, index) => {
    const hasOtherUse = isLink(word) || isAccessNoun(word) || findRight(word) || findPool(word, words, inventory)
    if (!isUnknown(word) || word.thing || hasOtherUse || isWordOf('permitting', word)) return false
    if (!/^\p{L}/u.test(word.text) || proxmoxRolePattern.test(word.text)) return false

    // A word after "the" isn't a grantee ("the internet"), unless it is labeled as a group ("the helpdesk group").
    const isLabeled = [words[index - 1], words[index + 1]].some((label) => hasTerm(label, 'group', 'team'))
    return isLabeled || !isWordOf('definite', words[index - 1])
  })
}

/**
 * Returns the pool that a word refers to. Empty pools aren't in the inventory, so they are only recognized next to
 * "pool".
 */
function findPool(word: Word, words: readonly Word[], { listed }: Inventory): string | undefined {
  const index = words.indexOf(word)
  const isLabeled = words[index - 1]?.term === 'pool' || (words[index + 1]?.term === 'pool' && !words[index + 2])
  const listedPool = listed?.pool?.find((name) => isSameName(name, word.text))
  return listedPool ?? (isLabeled && !isGrammar(word.term) ? word.text : undefined)
}

/**
 * Returns the narrowest scope in the sentence (a guest, then a pool, then a node or storage), as a Proxmox ACL path.
 */
function findScope(words: readonly Word[], grantee: Word, inventory: Inventory): Scope | undefined {
  const others = words.filter((word) => word !== grantee)
  const named = others.find(({ thing, term }) => thing?.guest && term === 'value') ?? others.find(isGuest)
  const guest = named?.thing?.guest
  if (named && guest) return { word: named, thing: { kind: 'scope', value: `/vms/${guest.vmid}`, guest } }

  for (const word of others) {
    const pool = findPool(word, words, inventory)
    if (pool !== undefined) return { word, thing: { kind: 'scope', value: `/pool/${pool}` } }
  }

  // A role on a node or storage doesn't apply to the guests on it, so "the vms on pve1" has no path.
  if (words.some((word) => hasTerm(word, 'vm', 'container'))) return undefined
  const word = others.find(({ term, thing }) => term === 'value' && ['node', 'storage'].includes(thing?.kind ?? ''))
  if (!word?.thing) return undefined
  const collection = word.thing.kind === 'node' ? 'nodes' : 'storage'
  return { word, thing: { kind: 'scope', value: `/${collection}/${word.thing.value}` } }
}

const isGuest = ({ thing }: Word): boolean => thing?.guest !== undefined

/** Returns whether the sentence limits the access to something that has no path, such as a mistyped guest. */
function namesUnknownScope(words: readonly Word[], grantee: Word): boolean {
  const isObject = (word: Word, index: number): boolean =>
    word !== grantee && word.clause === grantee.clause && isUnknown(word) && isWordOf('beforeName', words[index - 1])
  return (
    words.some((word, index) => isObject(word, index) && !isAccessNoun(word) && !findRight(word)) ||
    namesPartOfCluster(words)
  )
}

/** Returns the `may:` value that a word asks for, if any. */
function findRight(word: Word): string | undefined {
  if (isWordOf('viewing', word)) return 'see'
  if (word.key === 'power') return 'power'
  if (word.form === 'past' || word.isCorrected) return undefined
  return Object.keys(termsByRight).find((right) => termsByRight[right]!.includes(word.term))
}

/**
 * Returns the words that say what the grantee may do, each with its `may:` value. Skips a verb that starts a second
 * request, like "restart" in "give ana access to db and restart it".
 */
function findRights(words: readonly Word[], verb: Word, grantee: Word, scope: Word | undefined): Map<Word, string> {
  const rights = new Map<Word, string>()
  let previous = verb
  let expectsRight = true

  for (const word of words.slice(words.indexOf(verb) + 1)) {
    // Expect a right after "to", "so that" or "can". Stop expecting one after the scope, or when a new clause does not
    // continue a list of rights.
    const beginsPart = word.term === 'and' || word.clause !== previous.clause
    if (word.term === 'to' || isWordOf('goal', word) || isWordOf('ability', word) || word.key === 'que')
      expectsRight = true
    else if (word === scope || (beginsPart && !rights.has(previous))) expectsRight = false

    const right = word === scope || word === grantee ? undefined : findRight(word)
    if (right !== undefined && expectsRight) rights.set(word, right)
    if (word.term === 'not') break
    if (word.term !== 'and') previous = word
  }

  // Replace `see` if there is another right. Every right includes it, and "see the console" really asks for the
  // console.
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
