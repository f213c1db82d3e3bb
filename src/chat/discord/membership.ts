/**
 * Finds out which Discord roles a person has, because Quorum's configuration can grant its own roles to those.
 *
 * For example, a member with the Discord role 9 is in the groups `discord:role:9` and `discord:*`. The latter means
 * every full member, so it excludes guests and people who have not yet accepted the server's rules. Answers are cached
 * for a minute, and each interaction refreshes the entry of its author.
 */
import { type REST, Routes } from 'discord.js'
import type { Log } from '../../core/log.ts'
import type { Identity, Membership } from '../../core/roles.ts'
import { AnswerCache } from '../answer-cache.ts'
import { Code, isCode } from './errors.ts'

export interface ServerMember {
  roles: readonly string[]
  /** Has not accepted the rules of the server yet. */
  isPending: boolean
  isBot: boolean
  /** Was invited to a voice channel only. */
  isGuest: boolean
}

const guestFlag = 1 << 4
const freshMs = 60_000

export interface MembershipOptions {
  rest: Pick<REST, 'get'>
  guilds: readonly string[]
  now: () => number
  log: Pick<Log, 'warn'>
}

/**
 * The groups of a Discord identity in the configured servers, `discord:role:9` and `discord:*`. Members are asked for one at
 * a time, which needs no privileged intent. While Discord cannot be asked, nobody gains a group.
 */
export class DiscordMembership implements Membership {
  readonly #options: MembershipOptions
  readonly #members: AnswerCache<ServerMember | undefined>
  readonly #names = new Map<Identity, string>()

  constructor(options: MembershipOptions) {
    this.#options = options
    const { now, log } = options
    const onError = ({ message }: Error) => log.warn({ error: message }, 'Discord does not say who a member is')
    this.#members = new AnswerCache({ freshMs, now, onError })
  }

  async groupsOf(identity: Identity): Promise<readonly string[]> {
    const user = /^discord:(\d+)$/.exec(identity)?.[1]
    if (user === undefined) return []
    const members = await Promise.all(
      this.#options.guilds.map((guild) => this.#members.get(`${guild} ${user}`, () => this.#fetchMember(guild, user))),
    )
    return [...new Set(members.flatMap((member) => (member ? listGroups(member) : [])))]
  }

  /** Remembers what an interaction says about its author. */
  set(guild: string, user: string, member: ServerMember): void {
    if (this.#options.guilds.includes(guild)) this.#members.set(`${guild} ${user}`, member)
  }

  /** The name that Discord showed in the last interaction of this person. */
  nameOf(identity: Identity): string | undefined {
    return this.#names.get(identity)
  }

  setName(user: string, name: string): void {
    this.#names.set(`discord:${user}`, name)
  }

  async #fetchMember(guild: string, user: string): Promise<ServerMember | undefined> {
    try {
      const member = (await this.#options.rest.get(Routes.guildMember(guild, user))) as {
        roles: string[]
        pending?: boolean
        flags?: number
        user?: { bot?: boolean }
      }
      const { roles, pending = false, flags = 0 } = member
      return { roles, isPending: pending, isBot: member.user?.bot === true, isGuest: (flags & guestFlag) !== 0 }
    } catch (error) {
      if (isCode(error, Code.unknownMember, Code.unknownUser)) return undefined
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
