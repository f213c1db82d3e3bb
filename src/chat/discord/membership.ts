/**
 * Looks up a user's Discord roles, because Quorum's configuration can grant Quorum roles based on them.
 *
 * For example, a member with the Discord role 9 is in the groups `discord:role:9` and `discord:*`. The latter means
 * every full member, so it excludes guests and users who haven't accepted the server's rules yet. Results are cached
 * for a minute, and each interaction refreshes the entry of the user who triggered it.
 */
import { type REST, Routes } from 'discord.js'
import type { Log } from '../../core/log.ts'
import { type Groups, type Identity, type Membership, noGroups } from '../../core/roles.ts'
import { AnswerCache } from '../answer-cache.ts'
import { Code, isCode } from './errors.ts'

export interface ServerMember {
  roles: readonly string[]
  /** True if the member hasn't accepted the server's rules yet. */
  isPending: boolean
  isBot: boolean
  /** True if the member was only invited to a voice channel. */
  isGuest: boolean
}

/** The bit in a member's `flags` that marks a guest. */
const guestFlag = 1 << 4
const freshMs = 60_000

export interface MembershipOptions {
  rest: Pick<REST, 'get'>
  guilds: readonly string[]
  now: () => number
  log: Pick<Log, 'warn'>
}

/**
 * Resolves a Discord identity to its groups in the configured servers. We fetch members one at a time, which needs no
 * privileged intent. While Discord is unreachable, nobody gains a group.
 */
export class DiscordMembership implements Membership {
  readonly #options: MembershipOptions
  /** The groups of each user in each server. */
  readonly #groups: AnswerCache<readonly string[]>
  readonly #names = new Map<Identity, string>()

  constructor(options: MembershipOptions) {
    this.#options = options
    const { now, log } = options
    const onError = ({ message }: Error) => log.warn({ error: message }, 'Discord does not say who a member is')
    this.#groups = new AnswerCache({ freshMs, now, onError })
  }

  async groupsOf(identity: Identity): Promise<Groups> {
    const user = /^discord:(\d+)$/.exec(identity)?.[1]
    if (user === undefined) return noGroups

    const idsByServer = await Promise.all(
      this.#options.guilds.map((guild) => this.#groups.get(`${guild} ${user}`, () => this.#fetchGroups(guild, user))),
    )
    const ids = new Set(idsByServer.flatMap((serverIds) => serverIds ?? []))
    return { ids: [...ids], isComplete: !idsByServer.includes(undefined) }
  }

  /** Caches the member details that came with an interaction. */
  set(guild: string, user: string, member: ServerMember): void {
    if (this.#options.guilds.includes(guild)) this.#groups.set(`${guild} ${user}`, listGroups(member))
  }

  /** Returns the display name from the user's last interaction. */
  nameOf(identity: Identity): string | undefined {
    return this.#names.get(identity)
  }

  setName(user: string, name: string): void {
    this.#names.set(`discord:${user}`, name)
  }

  async #fetchGroups(guild: string, user: string): Promise<string[]> {
    try {
      const member = (await this.#options.rest.get(Routes.guildMember(guild, user))) as {
        roles: string[]
        pending?: boolean
        flags?: number
        user?: { bot?: boolean }
      }
      const { roles, pending = false, flags = 0 } = member
      const isGuest = (flags & guestFlag) !== 0
      return listGroups({ roles, isPending: pending, isBot: member.user?.bot === true, isGuest })
    } catch (error) {
      if (isCode(error, Code.unknownMember, Code.unknownUser)) return []
      throw error
    }
  }
}

function listGroups({ roles, isPending, isBot, isGuest }: ServerMember): string[] {
  if (isBot) return []

  const groups = roles.map((role) => `discord:role:${role}`)
  const isFullMember = !isPending && !isGuest
  if (isFullMember) groups.push('discord:*')
  return groups
}
