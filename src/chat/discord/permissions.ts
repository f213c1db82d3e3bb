/**
 * Lists the permissions that the bot needs in a Discord server, builds the invite link that requests them, and checks
 * which of them the bot has. Discord encodes a set of permissions as an integer with one bit for each.
 */
import { PermissionFlagsBits, REST, Routes } from 'discord.js'
import type { Secret } from '../../core/secret.ts'

/** The permissions that the bot uses, by the names that Discord shows. */
const usedPermissions = {
  'View Channels': PermissionFlagsBits.ViewChannel,
  'Send Messages': PermissionFlagsBits.SendMessages,
  'Create Public Threads': PermissionFlagsBits.CreatePublicThreads,
  'Send Messages in Threads': PermissionFlagsBits.SendMessagesInThreads,
  'Attach Files': PermissionFlagsBits.AttachFiles,
  'Read Message History': PermissionFlagsBits.ReadMessageHistory,
}

export interface BotAuth {
  token: Secret
  /** Overrides Discord's API URL. Ends in `/api`. */
  apiUrl?: string | undefined
}

export function createRest({ token, apiUrl }: BotAuth): REST {
  const api = apiUrl === undefined ? {} : { api: apiUrl }
  return new REST({ ...api, retries: 0, timeout: 5000 }).setToken(token.reveal())
}

/**
 * Returns the link that adds the bot to a server with the permissions that it needs.
 * @throws DiscordAPIError with `status` 401 if Discord rejects the token
 */
export async function inviteLink(access: BotAuth): Promise<string> {
  const { id } = (await createRest(access).get(Routes.currentApplication())) as { id: string }
  const permissions = Object.values(usedPermissions).reduce((all, bit) => all | bit, 0n)
  return `https://discord.com/oauth2/authorize?client_id=${id}&scope=bot+applications.commands&permissions=${permissions}`
}

export const readServers = async (access: BotAuth) =>
  (await createRest(access).get(Routes.userGuilds())) as { id: string; name: string; permissions: string }[]

export const joinedServers = async (access: BotAuth): Promise<string[]> =>
  (await readServers(access)).map(({ id }) => id)

/** Returns which permissions the bot has in every server that we serve. A channel can still deny some of them. */
export async function inspectPermissions(
  access: BotAuth & { guilds: readonly string[] },
): Promise<{ held: string[]; wanted: string[] }> {
  const servedServers = (await readServers(access)).filter(
    ({ id }) => access.guilds.length === 0 || access.guilds.includes(id),
  )
  if (servedServers.length === 0) throw new Error('the bot is in none of the servers')

  const held = Object.entries(usedPermissions)
    .filter(([, bit]) => servedServers.every(({ permissions }) => hasPermission(BigInt(permissions), bit)))
    .map(([name]) => name)
  return { held, wanted: Object.keys(usedPermissions) }
}

/** An administrator has every permission. */
const hasPermission = (permissions: bigint, bit: bigint): boolean =>
  (permissions & PermissionFlagsBits.Administrator) !== 0n || (permissions & bit) !== 0n
