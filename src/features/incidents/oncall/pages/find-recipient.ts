/**
 * Splits the text of the `page` command into the person to wake and the reason.
 *
 * No delimiter separates them: in `page Ana María the NAS is down`, the longest known name wins. The person can also be
 * a mention, or "on-call" for whoever is on duty, in English or Spanish. An account outside of the team and the
 * rotation can be paged only if it has a role.
 */
import { findColleague, nameOfColleague } from '../../../../cluster/access/find-colleague.ts'
import { isGroup } from '../../../../config/people-kinds.ts'
import { closestMatches } from '../../../../core/closest-matches.ts'
import { UserError } from '../../../../core/errors.ts'
import type { Target } from '../../../../core/message.ts'
import { normalizeWord } from '../../../../core/normalize-word.ts'
import { redact } from '../../../../core/redact.ts'
import type { Identity } from '../../../../core/roles.ts'
import type { Services } from '../../../../core/services.ts'
import { listEscalationOrder } from '../rotation.ts'
import { pageError } from './page-errors.ts'
import { isReachable } from './pages.ts'

const maxQuotedNameLength = 80

export interface Recipient {
  /** A name of `people`, or an account that has none. */
  person: string
  /** What was typed after the name. */
  reason: string
}

/** "avisar a Ana" and "page the on-call" have these words before the name. */
const articlesPattern = /^(?:(?:to|the|al?|la|de)\s+)+/i
const oncallPattern = /^(?:person\s+|persona\s+de\s+)?(?:on[ -]?call(?:\s+person)?|guardia)[,:.]?(?:\s+|$)/i
const maxWordsInName = 4
/** It looks like an account, and in the lab stands for all students. */
const labStudents = 'web:student'

/**
 * A name can have several words, so this takes the person and the text of the command as one.
 * @throws UserError `nobody-on-call`, `unknown-person`, `unknown-person-near`, `has-no-role`, `is-a-group`, `ambiguous-person`
 */
export async function findRecipient(typed: string, channel: Target, services: Services): Promise<Recipient> {
  const withoutArticles = typed.replace(articlesPattern, '')
  const namedRecipient = findNamedPerson(typed, services) ?? findNamedPerson(withoutArticles, services)
  if (namedRecipient) return namedRecipient

  if (oncallPattern.test(withoutArticles)) {
    const [person] = await listOncall(services)
    if (person === undefined) throw pageError('nobody-on-call')
    return { person, reason: withoutArticles.replace(oncallPattern, '') }
  }

  const [word = ''] = /^(?:<[^<>]*>|\S+)/.exec(withoutArticles) ?? []
  const typedName = word.replace(/[,:.]$/, '')

  // The rotation can name somebody who has neither an entry in the team nor a role. Alerts wake them too.
  const isInRotation = (await listOncall(services)).includes(typedName)
  const person = isInRotation ? typedName : await findByAccount(typedName, channel, services)
  return { person, reason: withoutArticles.slice(word.length) }
}

/** The person on call, then those who come after. */
export async function listOncall({ oncall }: Services): Promise<string[]> {
  const swaps = await oncall.swaps()
  return listEscalationOrder(oncall.now(), oncall.plan, swaps)
}

/**
 * Those whom the caller can page: the people on call, the rest of the team, then accounts that have a role and no
 * person.
 */
export async function listColleagues(caller: Identity, services: Services): Promise<string[]> {
  const { access, pages } = services
  const oncall = await listOncall(services)
  const isUnnamedIndividual = (who: string): boolean => !isGroup(who) && who !== labStudents && !access.person(who)
  const roleHolders = access.grants.flatMap(({ who }) => who).filter(isUnnamedIndividual)
  const people = new Set([...oncall, ...access.people.map(({ name }) => name), ...roleHolders])

  return [...people].filter(
    (person) => !access.accountsOf(person).includes(caller) && isReachable(pages.reachOf(person)),
  )
}

/** The longest name of the team with which the words begin. Accents may be left out, unless they tell two people apart. */
function findNamedPerson(typed: string, { access }: Services): Recipient | undefined {
  const words = typed.split(/\s+/)
  for (let count = Math.min(maxWordsInName, words.length); count > 0; count--) {
    const typedName = words
      .slice(0, count)
      .join(' ')
      .replace(/[,:.]$/, '')
    const similar = access.people.filter(({ name }) => simplifyName(name) === simplifyName(typedName))
    const person = similar.length === 1 ? similar[0] : similar.find(({ name }) => name === typedName)
    if (person) return { person: person.name, reason: words.slice(count).join(' ') }
  }
  return undefined
}

const simplifyName = (name: string): string => normalizeWord(name).replace(/['’]|\.$/g, '')

/** Somebody whom the team does not name can be paged only if they have a role, so that nobody wakes a stranger. */
async function findByAccount(word: string, channel: Target, services: Services): Promise<string> {
  const { access } = services
  const colleague = await findColleague(word, channel, services).catch((error) => {
    if (error instanceof UserError && error.code === 'unknown-person') return undefined
    throw error
  })
  if (colleague?.person) return nameOfColleague(colleague)

  // In the web chat every word is an account, so there a word counts only if a role names it.
  const isGuess = colleague?.account.startsWith('web:') && colleague.account !== word
  const isListed = access.grants.some(({ who }) => who.some((account) => account === colleague?.account))
  if (!colleague || (isGuess && !isListed)) {
    const mentioned = findNamedPerson(word.replace(/^@/, ''), services)
    if (mentioned) return mentioned.person
    throw createUnknownPersonError(word, services)
  }

  const grants = await access.grantsOf(colleague.account)
  if (grants.length === 0) throw pageError('has-no-role', { person: access.nameOf(colleague.account) })
  return colleague.account
}

function createUnknownPersonError(word: string, { access }: Services): UserError {
  const typedName = toPlainText(word).slice(0, maxQuotedNameLength)
  const names = access.people.map(({ name }) => name)
  const nearNames = closestMatches(typedName.replace(/^@/, ''), names)
  if (nearNames.length === 0) return pageError('unknown-person', { given: typedName })
  return pageError('unknown-person-near', { given: typedName, names: nearNames.join(', ') })
}

/** One line without secrets, control characters, or the marks that make code, a button or the end of a quotation. */
export function toPlainText(text: string): string {
  const visible = text.replace(/[\p{Cc}\s]+/gu, ' ').replace(/[\p{Cf}\p{Noncharacter_Code_Point}]/gu, '')
  return redact(visible)
    .replaceAll('`', "'")
    .replace(/[«»“”]/g, '"')
    .trim()
}
