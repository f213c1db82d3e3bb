/**
 * Combines the configuration with the "team": the users and roles that admins add in the chat with `team add`.
 *
 * The team is stored in Redis and extends quorum.yaml. It can change while the process is running, so `withTeam` merges
 * the two on every access. This file also searches Slack and Discord for accounts, so that admins can add a user by
 * name.
 */

import type { ChatAccount } from '../cluster/access/find-colleague.ts'
import type { Team, TeamStore } from '../cluster/access/team.ts'
import type { TeamRecord } from '../cluster/access/team-record.ts'
import type { Config } from '../config.ts'
import type { Log } from '../core/log.ts'
import type { Services } from '../core/services.ts'
import { withTimeLimit } from '../core/time-limit.ts'
import type { RecordCrypto } from '../engine/store/record-crypto.ts'
import type { Redis } from '../engine/store/redis.ts'
import { SealedHash } from '../engine/store/sealed-hash.ts'

const searchTimeoutMs = 5000

export function openTeamStore({
  redis,
  prefix,
  recordCrypto,
}: {
  redis: Redis
  prefix: string
  recordCrypto: RecordCrypto
}): TeamStore {
  // The whole team is a single signed record, stored in the field `team` of a Redis hash.
  const hash = new SealedHash<TeamRecord>({ redis, recordCrypto, key: `${prefix}:team`, kind: 'team', purpose: 'team' })
  return { read: () => hash.get('team'), update: (change) => hash.update('team', change) }
}

/** Returns a configuration whose `people`, `roles` and `oncall` always include the latest changes made in the chat. */
export function withTeam(config: Config, team: Team): Config {
  return {
    ...config,
    get people() {
      return team.people as Config['people']
    },
    get roles() {
      return [...config.roles, ...team.grants] as Config['roles']
    },
    get oncall() {
      return { ...config.oncall, ...team.oncall } as Config['oncall']
    },
  }
}

/** Returns a function that searches Slack or Discord for accounts. It only works in a process with the chat tokens. */
export function createAccountSearch({ chat }: Config, log: Pick<Log, 'warn'>): Services['searchAccounts'] {
  return (platform, nameOrId) =>
    withTimeLimit(searchTimeoutMs, searchAccounts(chat, platform, nameOrId)).catch((error: Error) => {
      log.warn({ platform, error: error.message }, 'an account could not be looked up')
      return []
    })
}

/** Searches one platform. Its SDK is slow to load, so we only import it if the platform is configured. */
async function searchAccounts(
  { slack, discord }: Config['chat'],
  platform: string,
  nameOrId: string,
): Promise<ChatAccount[]> {
  if (platform === 'slack' && slack?.botToken) {
    const { listCandidates } = await import('../chat/slack/setup.ts')
    return listCandidates({ botToken: slack.botToken, apiUrl: slack.apiUrl }, nameOrId)
  }
  if (platform !== 'discord' || !discord?.token) return []

  const { listServers, searchMembers } = await import('../chat/discord/setup.ts')
  const access = { token: discord.token, apiUrl: discord.apiUrl }
  const servers = discord.guilds.length > 0 ? discord.guilds : (await listServers(access)).map(({ id }) => id)

  // Ignore failures, because a server returns an error for the ID of a user who is only a member of another server.
  const results = await Promise.allSettled(servers.map((server) => searchMembers(access, server, nameOrId)))
  return results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
}
