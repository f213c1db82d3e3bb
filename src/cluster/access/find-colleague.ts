/**
 * Works out which person somebody means in a command such as `team add @ana operator`.
 *
 * People are named by a mention (`<@U123>` in Slack, `<@123>` in Discord), by an identity such as `web:ana`, or by a
 * plain name. One person can have accounts on several platforms. The answer decides who gets a role, so only whole
 * names match, and a name that fits several accounts is refused instead of guessed.
 */
import { identity, name as personName } from '../../config/people-kinds.ts'
import type { Target } from '../../core/message.ts'
import { type Grant, type Identity, type Person, type Role, roles } from '../../core/roles.ts'
import type { Services } from '../../core/services.ts'
import { personError } from './team-errors.ts'
import { isSamePerson } from './team-record.ts'

/** An account in Slack or Discord. The first name is the user name. */
export interface ChatAccount {
  id: string
  names: string[]
}

/** The account and the person that a typed word refers to. */
export interface Colleague {
  account: Identity
  /** There is no person if neither quorum.yaml nor the chat has given this account a name. */
  person: Person | undefined
  /** The name that a mention carried. */
  label?: string | undefined
}

const maxShownInputLength = 80
const maxSuggestedNameLength = 50

type Directory = Pick<Services, 'access' | 'searchAccounts'>

const slackMention = /^<@([UW][A-Z0-9]+)(?:\|([^<>]*))?>$/
const discordMention = /^<@!?(\d{1,20})>$/
const groupMention = /^(?:<@&|<!|@(?:everyone|here|channel)$|(?:slack|discord|web):(?:\*|group:|role:))/

/**
 * Reads a mention, an identity such as `web:ana`, or a name. A name is a person of the team, else an account on the platform
 * where it was typed.
 * @throws UserError `is-a-group`, `unknown-person`, `ambiguous-person`
 */
export async function findColleague(typed: string, channel: Target, directory: Directory): Promise<Colleague> {
  const { access } = directory
  const shownInput = typed.slice(0, maxShownInputLength)
  if (groupMention.test(typed)) throw personError('is-a-group', { given: shownInput })

  const mentioned = parseAccount(typed)
  if (mentioned) return { ...mentioned, person: access.person(mentioned.account) }

  const name = typed.replace(/^@/, '')
  const platform = channel.split(':')[0]!
  const person =
    access.people.find((member) => member.name === name) ??
    access.people.find((member) => isSamePerson(member.name, name))
  // Somebody who has only a push contact has no account.
  const firstAccount = person?.ids[0]
  const teamMatch = firstAccount === undefined ? undefined : { account: firstAccount, person }
  // A Slack app that does not escape commands sends a mention as `@ana`, who need not be the ana of quorum.yaml.
  const isMention = typed.startsWith('@') && platform !== 'web'
  if (teamMatch && !isMention) return teamMatch

  const [account, ...others] = await findAccountsNamed(name, platform, directory)
  if (others.length > 0)
    throw personError('ambiguous-person', { given: shownInput, accounts: [account, ...others].join(', ') })
  if (account) return { account, person: access.person(account), label: name }
  if (teamMatch) return teamMatch
  throw personError('unknown-person', { given: shownInput })
}

function parseAccount(typed: string): Omit<Colleague, 'person'> | undefined {
  const slack = slackMention.exec(typed)
  if (slack) return { account: `slack:${slack[1]}`, label: slack[2] }

  const discord = discordMention.exec(typed)
  if (discord) return { account: `discord:${discord[1]}` }

  return identity.safeParse(typed).success ? { account: typed } : undefined
}

/** Only a whole name counts, since the answer decides who gets a role. */
async function findAccountsNamed(name: string, platform: string, { searchAccounts }: Directory): Promise<Identity[]> {
  if (platform === 'web') return identity.safeParse(`web:${name}`).success ? [`web:${name}`] : []

  const candidates = await searchAccounts(platform, name)
  const matches = candidates.filter(
    ({ id, names }) => id === name || names.some((accountName) => isSamePerson(accountName, name)),
  )
  return [...new Set(matches.map(({ id }) => `${platform}:${id}`))]
}

/** A name for an account that has none: the one that its platform shows, else the account itself. */
export async function suggestName({ account, label }: Colleague, { searchAccounts }: Directory): Promise<string> {
  const [platform = '', id = ''] = account.split(':')
  let displayName = platform === 'web' ? id : label
  if (!displayName) {
    const candidates = await searchAccounts(platform, id)
    displayName = candidates.find((candidate) => candidate.id === id)?.names[0]
  }

  const words = displayName
    ?.normalize('NFC')
    .slice(0, maxSuggestedNameLength)
    .match(/[\p{L}\p{N}]+(?:[_-][\p{L}\p{N}]+)*/gu)
  return words?.join('.') ?? account
}

export const isPersonName = (text: string): boolean => personName.safeParse(text).success

export const nameOfColleague = ({ account, person }: Colleague): string => person?.name ?? account

/** The grants that reach any of these accounts, also through groups. */
export async function grantsOfAccounts(accounts: readonly Identity[], { access }: Directory): Promise<Grant[]> {
  const grants = await Promise.all(accounts.map((account) => access.grantsOf(account)))
  return [...new Set(grants.flat())]
}

export const highestRole = (grants: readonly Grant[]): Role | undefined =>
  roles.findLast((role) => grants.some((grant) => grant.role === role))
