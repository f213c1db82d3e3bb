/**
 * Finds out who a Slack user is: their name and language, and the groups by which Quorum's configuration grants roles.
 *
 * `slack:*` stands for every full member of the workspace, and `slack:group:S1` for a user group. A shared channel can
 * also hold guests and people from other organisations, who must not get a role in either way, so membership is checked
 * first. Groups are cached for two minutes, and the language for an hour.
 */
import type { webApi } from '@slack/bolt'
import type { Log } from '../../core/log.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Identity, Membership } from '../../core/roles.ts'
import { AnswerCache } from '../answer-cache.ts'
import { withTimeLimit } from '../time-limit.ts'
import { classifyFailure } from './failure.ts'
import type { SlackHealth } from './health.ts'

const freshMs = 2 * 60_000
const localeFreshMs = 60 * 60_000
/** Events wait for the locale of their author, and Slack waits for their acknowledgement. */
const localeTimeoutMs = 500

interface Member {
  /** A member of our workspace: no guest, no bot, not deactivated. */
  isFull: boolean
  locale: string | undefined
}

interface Options {
  client: webApi.WebClient
  health: SlackHealth
  /** Which groups the configuration names. */
  names: { members: boolean; groups: boolean }
  now: () => number
  log: Pick<Log, 'warn'>
}

/**
 * The groups of a Slack identity, `slack:group:S1` and `slack:*`. Only full members of the workspace in which the app is
 * installed have any. While Slack cannot be asked, nobody gains a group.
 */
export class SlackMembership implements Membership {
  readonly #options: Options
  readonly #members: AnswerCache<Member | undefined>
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

  async groupsOf(identity: Identity): Promise<readonly string[]> {
    const user = /^slack:([UW][A-Z0-9]+)$/.exec(identity)?.[1]
    const { members, groups } = this.#options.names
    if (user === undefined || !(members || groups)) return []

    const member = await this.#members.get(user, () => this.#fetchMember(user))
    if (!member?.isFull) return []

    const usersByGroup = groups ? await this.#groups.get('all', () => this.#fetchGroups()) : undefined
    const identities = ['slack:*']
    for (const [group, users] of usersByGroup ?? []) {
      if (users.includes(user)) identities.push(`slack:group:${group}`)
    }
    return identities
  }

  /** The name that Slack shows, once Slack has been asked about this person. */
  nameOf(identity: Identity): string | undefined {
    return this.#names.get(identity)
  }

  /** The language tag of a person, such as `es-EC`; empty if Slack does not say it in time. */
  async localesOf(user: string): Promise<string[]> {
    const request = this.#members.get(user, () => this.#fetchMember(user), localeFreshMs)
    const member = await bestEffort(withTimeLimit(localeTimeoutMs, request), 'the default language is used')
    return member?.locale === undefined ? [] : [member.locale]
  }

  /** The ids of our workspace and our bot user. Undefined until Slack has answered once. */
  get self(): { team: string; user: string } | undefined {
    return this.#self
  }

  async askSelf(): Promise<{ team: string; user: string }> {
    if (this.#self) return this.#self

    const { client, health } = this.#options
    const answer = await health.watch('auth.test', undefined, () => client.auth.test())
    const scopes = answer.response_metadata?.scopes
    if (scopes) health.reportMissingScopes(scopes)

    this.#self = { team: answer.team_id!, user: answer.user_id! }
    return this.#self
  }

  async #fetchMember(user: string): Promise<Member | undefined> {
    const { client, health } = this.#options
    try {
      const [{ team }, { user: account }] = await Promise.all([
        this.askSelf(),
        health.watch('users.info', undefined, () => client.users.info({ user, include_locale: true })),
      ])
      if (!account) return undefined

      const name = account.profile?.display_name || account.real_name || account.name
      if (name) this.#names.set(`slack:${user}`, name)

      // On Enterprise Grid a person can be in several workspaces, and `team_id` names at most one of them.
      const isInWorkspace = account.team_id === team || account.enterprise_user?.teams?.includes(team) === true
      const isOutside = !isInWorkspace || account.is_stranger || account.is_restricted || account.is_ultra_restricted
      const isFull = !isOutside && !account.is_bot && !account.deleted && user !== 'USLACKBOT'
      return { isFull, locale: account.locale }
    } catch (error) {
      if (['user_not_found', 'user_not_visible'].includes(classifyFailure(error).code ?? '')) return undefined
      throw error
    }
  }

  /** The members of each user group, by its id. */
  async #fetchGroups(): Promise<ReadonlyMap<string, readonly string[]>> {
    const { client, health } = this.#options
    const { usergroups = [] } = await health.watch('usergroups.list', undefined, () =>
      client.usergroups.list({ include_users: true }),
    )
    return new Map(usergroups.map(({ id, users }) => [id ?? '', users ?? []]))
  }
}
