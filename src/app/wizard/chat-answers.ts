/** Types and helpers shared by the Slack, Discord and web chat steps of the `quorum setup` wizard. */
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

/** A user, channel or server on a chat platform. The first of `names` is the one to display. */
export interface Named {
  id: string
  names: string[]
}

/** A user who is to be given a role in Quorum. */
export interface Invitee extends Named {
  role: Role
}

/** The result of the chat step. Its tokens, admin and channel have been verified. */
export interface ChatAnswers {
  platform: Platform
  /** The non-secret settings for `chat.PLATFORM` in `quorum.yaml`. Entries without a value aren't written. */
  settings: Record<string, string | string[] | undefined>
  /** The secret settings, each with the environment variable in which it is stored. */
  secrets: { key: string; variable: string; value: string }[]
  admin: Named
  colleagues: Invitee[]
  channelId: string
}

const maxListedMatches = 10
const maxSuggestions = 3

const describeNamed = ({ id, names }: Named): string => `${names[0]} (${id})`

/**
 * Returns the one candidate with this ID or name. Partial names don't match, because the result may become the admin.
 *
 * @throws CliError if several candidates match, or if none does (suggesting similar names)
 */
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

/** Extracts the name or ID from input such as `@ana`, `#ops`, `slack:U123` or a link to a channel. */
export function readNameOrId(typed: string): string {
  // Matches Slack's `https://x.slack.com/archives/C123` and `/client/T1/C123`, and Discord's `/channels/1/2`.
  const idFromLink = /^https:\/\/[^/]+\/(?:archives|(?:client|channels)\/\w+)\/(\w+)/.exec(typed)?.[1]
  return idFromLink ?? typed.replace(/^(?:[@#]|(?:slack|discord|web):)/, '')
}

/** Builds the question about the admin. It suggests an existing admin's account on this platform, if there is one. */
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

/** Builds the question about the alert channel. It suggests one that is already configured, if there is one. */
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

/** Returns the ID part of the first identity on this platform. Skips groups such as `slack:*` and `discord:role:1`. */
const findFirstId = (platform: Platform, identities: string[]): string | undefined =>
  identities.find((identity) => new RegExp(`^${platform}:[^:*]+$`).test(identity))?.split(':')[1]

/**
 * Validates an API URL before we send a token to it. As in the configuration, it must use HTTPS, or HTTP on this
 * machine.
 */
export function readApiUrl(url: string, ending: '/api/' | '/api', translate: WizardTranslate): string {
  const parsed = apiUrl(ending).safeParse(url)
  if (!parsed.success) throw new CliError(translate('apiUrlMalformed', { ending }))
  return parsed.data
}

/** Throws a `CliError` with the text `refusal` if the bot is missing any permission that it needs. */
export function requireAllGranted(
  { held, wanted }: ChatRights,
  refusal: TextName<'missing'>,
  translate: WizardTranslate,
): void {
  const missing = wanted.filter((right) => !held.includes(right)).join(', ')
  if (missing) throw new CliError(translate(refusal, { missing }))
}
