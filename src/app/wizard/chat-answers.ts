/** What the steps of `quorum setup` for Slack, Discord and the web chat have in common. */
import { isSamePerson } from '../../cluster/access/team-record.ts'
import { apiUrl } from '../../config/network-kinds.ts'
import type { Config } from '../../config.ts'
import { closestMatches } from '../../core/closest-matches.ts'
import type { Role } from '../../core/roles.ts'
import type { ChatRights } from '../../features/doctor/chat-checks.ts'
import { CliError } from '../cli-error.ts'
import type { Platform, SetupContext } from './context.ts'
import type { Prompt } from './dialog.ts'
import type { TextName, WizardTranslate } from './texts.ts'

/** A person, channel or server of a chat. The first name is the one to show. */
export interface Named {
  id: string
  names: string[]
}

export interface Invitee extends Named {
  role: Role
}

/** A chat whose tokens, admin and channel have been tested. */
export interface ChatAnswers {
  platform: Platform
  /** The keys of `chat.PLATFORM` that are no secret. Those without a value are not written. */
  settings: Record<string, string | string[] | undefined>
  /** The secret keys, each with its variable in quorum.env. */
  secrets: { key: string; variable: string; value: string }[]
  admin: Named
  colleagues: Invitee[]
  channelId: string
}

const maxListedMatches = 10
const maxSuggestions = 3

const describeNamed = ({ id, names }: Named): string => `${names[0]} (${id})`

/** Only a whole name counts, and only if nobody else has it: the answer decides who becomes admin. */
export function findByNameOrId(
  typed: string,
  candidates: Named[],
  translate: WizardTranslate,
  notFoundHint?: string,
): Named {
  const matches = candidates.filter(({ id, names }) => id === typed || names.some((name) => isSamePerson(name, typed)))

  const [match, another] = matches
  if (another)
    throw new CliError(
      translate('ambiguous', { typed, matches: matches.slice(0, maxListedMatches).map(describeNamed).join(', ') }),
    )
  if (match) return match

  const similar = closestMatches(typed, [...new Set(candidates.flatMap(({ names }) => names))], maxSuggestions).join(
    ', ',
  )
  const notFound = translate(similar ? 'notFoundButSimilar' : 'notFound', { typed, similar })
  throw new CliError(notFoundHint ? `${notFound} ${notFoundHint}` : notFound)
}

/** Reads the name or ID in `@ana`, `#ops`, `slack:U123` or the link to a channel. */
export function readNameOrId(typed: string): string {
  const linked = /^https:\/\/[^/]+\/(?:archives|(?:client|channels)\/\w+)\/(\w+)/.exec(typed)?.[1]
  return linked ?? typed.replace(/^(?:[@#]|(?:slack|discord|web):)/, '')
}

export function adminQuestion(platform: Platform, { flags, translate, installation }: SetupContext): Prompt {
  const { people, roles } = installation.config
  const admins = roles.filter(isFullAdminGrant).flatMap(({ who }) => who)
  const accounts = admins.flatMap((who) => people.find(({ name }) => name === who)?.ids ?? who)

  return {
    message: translate(`${platform}Admin`),
    flag: '--admin',
    answer: flags.admin,
    suggestion: findFirstId(platform, accounts),
  }
}

export function channelQuestion(platform: Platform, { flags, translate, installation }: SetupContext): Prompt {
  const targets = installation.config.channels.flatMap(({ post }) => post)
  return {
    message: translate('channel'),
    flag: '--channel',
    answer: flags.channel,
    suggestion: findFirstId(platform, targets),
  }
}

const isFullAdminGrant = ({ role, clusters, channels, pools }: Config['roles'][number]): boolean =>
  role === 'admin' && !clusters && !channels && !pools

/** Skips groups, such as `slack:*` and `discord:role:1`. */
const findFirstId = (platform: Platform, identities: string[]): string | undefined =>
  identities.find((identity) => new RegExp(`^${platform}:[^:*]+$`).test(identity))?.split(':')[1]

/** Applies the rule of the configuration before a token is sent there: https, or http on this machine. */
export function readApiUrl(url: string, ending: '/api/' | '/api', translate: WizardTranslate): string {
  const parsed = apiUrl(ending).safeParse(url)
  if (!parsed.success) throw new CliError(translate('apiUrlMalformed', { ending }))
  return parsed.data
}

export function requireAllGranted(
  { held, wanted }: ChatRights,
  refusal: TextName<'missing'>,
  translate: WizardTranslate,
): void {
  const missing = wanted.filter((right) => !held.includes(right)).join(', ')
  if (missing) throw new CliError(translate(refusal, { missing }))
}
