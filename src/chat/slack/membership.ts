/**
 * Looks up a Slack user's name, language and groups. Quorum's configuration grants roles based on those groups.
 *
 * `slack:*` stands for every full member of the workspace, and `slack:group:S1` for a user group. A shared channel can
 * also contain guests and users from other organizations, who must not get a role either way, so we check for full
 * membership first. Groups are cached for two minutes, and the language for an hour.
 */
import type { webApi } from '@slack/bolt'
import type { Log } from '../../core/log.ts'
import { bestEffort } from '../../core/observed.ts'
import { type Groups, type Identity, type Membership, noGroups, unknownGroups } from '../../core/roles.ts'
import { withTimeLimit } from '../../core/time-limit.ts'
import { AnswerCache } from '../answer-cache.ts'
import { classifyFailure } from './failure.ts'
import type { SlackHealth } from './health.ts'

const freshMs = 2 * 60_000
const localeFreshMs = 60 * 60_000
/** Kept short, because we look up the user's locale while Slack is waiting for us to acknowledge their event. */
const localeTimeoutMs = 500

interface Member {
  /** Whether the user belongs to our workspace and isn't a guest, a bot or deactivated. */
  isFull: boolean
  locale: string | undefined
}

const unknownUser: Member = { isFull: false, locale: undefined }

interface Options {
  client: webApi.WebClient
  health: SlackHealth
  /** Whether the configuration refers to workspace members (`slack:*`) and to user groups. */
  names: { members: boolean; groups: boolean }
  now: () => number
  log: Pick<Log, 'warn'>
}

/**
 * Resolves a Slack identity to its groups. Only full members of the workspace in which the app is installed have any.
 * While Slack is unreachable, nobody gains a group.
 */
export class SlackMembership implements Membership {
  readonly #options: Options
  readonly #members: AnswerCache<Member>
  readonly #groups: AnswerCache<ReadonlyMap<string, readonly string[]>>
  readonly #names = new Map<Identity, string>()
  #self: { team: string; user: string } | undefined

  constructor(options: Options) {
    this.#options = options
    const { now, log } = options
    const onError = ({ message }: Error) => log.warn({ error: message }, 'Slack does not say who its members are')
    this.#members = new AnswerCache({ freshMs, now, onError })
    this.#groups = new AnswerCache({ freshMs, now, onError })
  }

  async groupsOf(identity: Identity): Promise<Groups> {
    const user = /^slack:([UW][A-Z0-9]+)$/.exec(identity)?.[1]
    const { members, groups } = this.#options.names
    if (user === undefined || !(members || groups)) return noGroups

    const member = await this.#members.get(user, () => this.#fetchMember(user))
    if (member === undefined) return unknownGroups
    if (!member.isFull) return noGroups

    const ids = ['slack:*']
    if (!groups) return { ids, isComplete: true }

    const usersByGroup = await this.#groups.get('all', () => this.#fetchGroups())
    for (const [group, users] of usersByGroup ?? []) {
      if (users.includes(user)) ids.push(`slack:group:${group}`)
    }
    return { ids, isComplete: usersByGroup !== undefined }
  }

  /** Returns the user's display name, or `undefined` if we haven't looked them up yet. */
  nameOf(identity: Identity): string | undefined {
    return this.#names.get(identity)
  }

  /** Returns the user's language tag, such as `['es-EC']`, or an empty list if Slack doesn't provide it in time. */
  async localesOf(user: string): Promise<string[]> {
    const request = this.#members.get(user, () => this.#fetchMember(user), localeFreshMs)
    const member = await bestEffort(withTimeLimit(localeTimeoutMs, request), 'the default language is used')
    return member?.locale === undefined ? [] : [member.locale]
  }

  /** The IDs of our workspace and our bot user. `undefined` until `askSelf` has succeeded. */
  get self(): { team: string; user: string } | undefined {
    return this.#self
  }

  /** Fetches and caches `self`, and logs any scopes that the token is missing. */
  async askSelf(): Promise<{ team: string; user: string }> {
    if (this.#self) return this.#self

    const { client, health } = this.#options
    const answer = await health.watch('auth.test', undefined, () => client.auth.test())
    const scopes = answer.response_metadata?.scopes
    if (scopes) health.reportMissingScopes(scopes)

    this.#self = { team: answer.team_id!, user: answer.user_id! }
    return this.#self
  }

  async #fetchMember(user: string): Promise<Member> {
    const { client, health } = this.#options
    try {
      const [{ team }, { user: account }] = await Promise.all([
        this.askSelf(),
        health.watch('users.info', undefined, () => client.users.info({ user, include_locale: true })),
      ])
      if (!account) return unknownUser

      const name = account.profile?.display_name || account.real_name || account.name
      if (name) this.#names.set(`slack:${user}`, name)

      // On Enterprise Grid, a user can be in several workspaces, and `team_id` lists at most one of them.
      const isInWorkspace = account.team_id === team || account.enterprise_user?.teams?.includes(team) === true
      // `is_stranger` marks a user from another organization, and the two `restricted` flags mark guests.
      const isOutside = !isInWorkspace || account.is_stranger || account.is_restricted || account.is_ultra_restricted
      const isFull = !isOutside && !account.is_bot && !account.deleted && user !== 'USLACKBOT'
      return { isFull, locale: account.locale }
    } catch (error) {
      if (['user_not_found', 'user_not_visible'].includes(classifyFailure(error).code ?? '')) return unknownUser
      throw error
    }
  }

  /** Fetches the members of each user group, by group ID. */
  async #fetchGroups(): Promise<ReadonlyMap<string, readonly string[]>> {
    const { client, health } = this.#options
    const { usergroups = [] } = await health.watch('usergroups.list', undefined, () =>
      client.usergroups.list({ include_users: true }),
    )
    return new Map(usergroups.map(({ id, users }) => [id ?? '', users ?? []]))
  }
}
