/** The Discord requests that `quorum setup` and `team add` use to find servers, channels and users. */
import { type APIGuildMember, ChannelType, Routes } from 'discord.js'
import { type BotAuth, createRest, readServers } from './permissions.ts'

/** A server, channel or member, with the names that Discord shows for it. */
interface Named {
  id: string
  names: string[]
}

export async function listServers(access: BotAuth): Promise<Named[]> {
  const servers = await readServers(access)
  return servers.map(({ id, name }) => ({ id, names: [name] }))
}

export async function listTextChannels(access: BotAuth, serverId: string): Promise<Named[]> {
  const channels = (await createRest(access).get(Routes.guildChannels(serverId))) as {
    id: string
    name: string
    type: ChannelType
  }[]
  return channels
    .filter(({ type }) => type === ChannelType.GuildText || type === ChannelType.GuildAnnouncement)
    .map(({ id, name }) => ({ id, names: [name] }))
}

/**
 * Finds the member with this ID, or those whose name starts with this text. Unlike listing all members, this needs no
 * privileged intent.
 */
export async function searchMembers(access: BotAuth, serverId: string, nameOrId: string): Promise<Named[]> {
  const rest = createRest(access)
  if (/^\d{17,20}$/.test(nameOrId)) {
    return toPeople([(await rest.get(Routes.guildMember(serverId, nameOrId))) as APIGuildMember])
  }

  const query = new URLSearchParams({ query: nameOrId, limit: '100' })
  return toPeople((await rest.get(Routes.guildMembersSearch(serverId), { query })) as APIGuildMember[])
}

const toPeople = (members: APIGuildMember[]): Named[] =>
  members
    .filter(({ user }) => !user.bot)
    .map(({ user, nick }) => ({
      id: user.id,
      names: [user.username, user.global_name, nick].flatMap((name) => name || []),
    }))

export async function postText(access: BotAuth, channelId: string, content: string): Promise<void> {
  await createRest(access).post(Routes.channelMessages(channelId), {
    body: { content, allowed_mentions: { parse: [] } },
  })
}
