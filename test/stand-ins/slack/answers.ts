/**
 * Fills the gaps between Slack's real Web API and the npm package `emulate`, on which the fake Slack server is built:
 *
 * - `argumentFindings` makes the checks that Slack makes before it runs a method.
 * - `completed` adds user details and history filtering to emulate's responses.
 * - `usergroupAnswer` implements the user group methods.
 */
import { type Fields, fields, list, string } from './fields.ts'
import { type MessageProblem, messageProblems } from './message-limits.ts'
import type { Triggers } from './triggers.ts'
import { viewProblems } from './view-limits.ts'
import type { StandInChannel, StandInUser, Workspace } from './workspace.ts'

/** The team ID of users from another workspace, who appear in channels that are shared with ours. */
export const STRANGER_TEAM_ID = 'T0STRANGE'

const isTrue = (value: unknown) => value === true || value === 'true' || value === '1' || value === 1

/** Returns the extra fields of an Enterprise Grid user, who has a list of `teams` instead of a `team_id`. */
function gridFields({ grid }: StandInUser, teamId: string): Fields {
  if (grid === undefined) return {}
  const teams = grid === 'member' ? ['T0SIBLING', teamId] : ['T0SIBLING']
  return { team_id: undefined, teams, enterprise_user: { enterprise_id: 'E0QUORUM0', teams } }
}

/** Adds the details that the test configured, such as guest status and time zone, to a user from emulate. */
function withUserDetails(listed: unknown, workspace: Workspace, includeLocale: boolean): Fields {
  const user = fields(listed)
  const known = workspace.users.get(string(user.name))
  if (!known) return user
  return {
    ...user,
    ...gridFields(known, workspace.teamId),
    is_restricted: (known.isRestricted ?? false) || (known.isUltraRestricted ?? false),
    is_ultra_restricted: known.isUltraRestricted ?? false,
    is_bot: known.isBot ?? false,
    deleted: known.deleted ?? false,
    tz: known.tz ?? 'America/Guayaquil',
    ...(known.isStranger ? { is_stranger: true, team_id: STRANGER_TEAM_ID } : {}),
    ...(includeLocale ? { locale: known.locale ?? 'en-US' } : {}),
  }
}

function withinTimes(args: Fields, message: Fields): boolean {
  const ts = Number(message.ts)
  const inclusive = isTrue(args.inclusive)
  const after = args.oldest === undefined || ts > Number(args.oldest) || (inclusive && ts === Number(args.oldest))
  const before = args.latest === undefined || ts < Number(args.latest) || (inclusive && ts === Number(args.latest))
  return after && before
}

/** Filters a message history by `oldest` and `latest`, which emulate ignores, and removes metadata unless requested. */
function filterHistory(args: Fields, answer: Fields): Fields {
  const messages = list(answer.messages)
    .map(fields)
    .filter((message) => withinTimes(args, message))
    .map(({ metadata, ...message }) => (isTrue(args.include_all_metadata) ? { ...message, metadata } : message))
  return { ...answer, messages }
}

/** Returns emulate's response, adjusted where it differs from Slack's. */
export function completed(method: string, args: Fields, answer: Fields, workspace: Workspace): Fields {
  const includeLocale = isTrue(args.include_locale)
  if (method === 'users.info') return { ...answer, user: withUserDetails(answer.user, workspace, includeLocale) }
  if (method === 'users.list')
    return { ...answer, members: list(answer.members).map((user) => withUserDetails(user, workspace, includeLocale)) }
  if (method === 'conversations.history' || method === 'conversations.replies') return filterHistory(args, answer)
  return answer
}

const POSTING_METHODS = ['chat.postMessage', 'chat.postEphemeral', 'chat.update', 'chat.scheduleMessage']

/**
 * Returns the problems that Slack would find in a call and emulate wouldn't: an invalid view or message, an expired
 * trigger, or posting to a channel that the bot isn't in.
 */
export function argumentFindings(
  method: string,
  args: Fields,
  at: { channel: StandInChannel | undefined; triggers: Triggers; scopes: string[] },
): MessageProblem[] {
  if (method.startsWith('views.')) {
    const found: MessageProblem[] = viewProblems(args.view).map((says) => ({ says, refusal: 'invalid_arguments' }))
    const expired = at.triggers.isExpired(string(args.trigger_id))
    return expired ? [...found, { says: 'the trigger has expired', refusal: 'expired_trigger_id' }] : found
  }
  const found = POSTING_METHODS.includes(method) ? messageProblems(method, args) : []
  if (at.channel?.hasBot !== false || !/^(chat\.post|files\.complete)/.test(method)) return found
  const mayPost = method === 'chat.postMessage' && at.scopes.includes('chat:write.public')
  if (at.channel.isPrivate) return [...found, { says: 'not invited', refusal: 'channel_not_found' }]
  return mayPost ? found : [...found, { says: 'not invited', refusal: 'not_in_channel' }]
}

/** A user group, which emulate doesn't support. Tests may change its members at any time. */
export interface StandInUsergroup {
  id: string
  handle: string
  /** The members' names or IDs. */
  users: string[]
}

export function usergroupAnswer(
  method: string,
  args: Fields,
  groups: StandInUsergroup[],
  idOf: (name: string) => string,
): Fields {
  if (method === 'usergroups.list') {
    const usergroups = groups.map(({ id, handle, users }) => {
      const common = { id, handle, name: handle, is_usergroup: true, date_delete: 0, user_count: users.length }
      return isTrue(args.include_users) ? { ...common, users: users.map(idOf) } : common
    })
    return { ok: true, usergroups }
  }
  const group = groups.find(({ id }) => id === args.usergroup)
  return group ? { ok: true, users: group.users.map(idOf) } : { ok: false, error: 'no_such_subteam' }
}
