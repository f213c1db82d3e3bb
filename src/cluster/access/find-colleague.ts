/**
 * Works out which user a command such as `team add @ana operator` refers to.
 *
 * A user can be specified by a mention (`<@U123>` in Slack, `<@123>` in Discord), by an identity such as `web:ana`, or
 * by a plain name. One person can have accounts on several platforms. The result decides who gets a role, so we only
 * match whole names, and reject a name that matches several accounts rather than guessing.
 */
import { identity, name as personName } from '../../config/people-kinds.ts'
import type { Target } from '../../core/message.ts'
import { type Grant, type Identity, type Person, type Role, roles } from '../../core/roles.ts'
import type { Services } from '../../core/services.ts'
import { personError } from './team-errors.ts'
import { isSamePerson } from './team-record.ts'

/** A Slack or Discord account. The first entry of `names` is the username. */
export interface ChatAccount {
  id: string
  names: string[]
}

/** The account that an argument refers to, and the team member who owns it. */
export interface Colleague {
  account: Identity
  /** `undefined` if the account hasn't been given a name, either in quorum.yaml or in the chat. */
  person: Person | undefined
  /** The name that was used to refer to the account, such as the label of a Slack mention. */
  label?: string | undefined
}

const maxShownInputLength = 80
const maxSuggestedNameLength = 50

type Directory = Pick<Services, 'access' | 'searchAccounts'>

const slackMention = /^<@([UW][A-Z0-9]+)(?:\|([^<>]*))?>$/
const discordMention = /^<@!?(\d{1,20})>$/
/** Matches references to groups, such as `<@&123>`, `<!here>`, `@everyone` or `slack:group:…`. */
const groupMention = /^(?:<@&|<!|@(?:everyone|here|channel)$|(?:slack|discord|web):(?:\*|group:|role:))/

/**
 * Resolves a mention, an identity such as `web:ana`, or a name. A plain name is looked up in the team first, and then
 * among the accounts of the platform on which it was typed.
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
  // Look for a team member with this name, preferring an exact match.
  const person =
    access.people.find((member) => member.name === name) ??
    access.people.find((member) => isSamePerson(member.name, name))
  // A person who only has a contact for push notifications has no account.
  const firstAccount = person?.ids[0]
  const teamMatch = firstAccount === undefined ? undefined : { account: firstAccount, person }
  // If the Slack app doesn't escape commands, a mention arrives as plain `@ana`. That may not be the ana in
  // quorum.yaml, so search the platform first.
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

/** Returns the platform's accounts with this ID or name. Partial matches don't count, since a role is at stake. */
async function findAccountsNamed(name: string, platform: string, { searchAccounts }: Directory): Promise<Identity[]> {
  if (platform === 'web') return identity.safeParse(`web:${name}`).success ? [`web:${name}`] : []

  const candidates = await searchAccounts(platform, name)
  const matches = candidates.filter(
    ({ id, names }) => id === name || names.some((accountName) => isSamePerson(accountName, name)),
  )
  return [...new Set(matches.map(({ id }) => `${platform}:${id}`))]
}

/** Suggests a name for an unnamed account from its display name (`Ana López` becomes `Ana.López`), or else its ID. */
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

/** Returns the grants that apply to any of these accounts, directly or through a group. */
export async function grantsOfAccounts(accounts: readonly Identity[], { access }: Directory): Promise<Grant[]> {
  const grants = await Promise.all(accounts.map((account) => access.grantsOf(account)))
  return [...new Set(grants.flat())]
}

export const highestRole = (grants: readonly Grant[]): Role | undefined =>
  roles.findLast((role) => grants.some((grant) => grant.role === role))
