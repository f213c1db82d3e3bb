/**
 * The step of the `quorum setup` wizard that connects Discord. It asks for the bot's token, the server, the admin and
 * colleagues, and the alert channel, and verifies each answer with Discord's API.
 */
import { type BotAuth, inspectPermissions, inviteLink } from '../../chat/discord/permissions.ts'
import { listServers, listTextChannels, postText, searchMembers } from '../../chat/discord/setup.ts'
import { Secret } from '../../core/secret.ts'
import {
  type ChatAnswers,
  channelQuestion,
  findByNameOrId,
  type Named,
  readApiUrl,
  readNameOrId,
  requireAllGranted,
} from './chat-answers.ts'
import { askForPeople } from './colleagues.ts'
import { readToken, refuseWith, type SetupContext } from './context.ts'

export async function askForDiscord(context: SetupContext): Promise<ChatAnswers> {
  const { dialog, translate, installation } = context
  const access = await askForToken(context)
  const server = await askForServer(access, context)
  dialog.success(translate('discordConnected', { server: server.names[0] ?? server.id }))

  const people = await askForPeople('discord', context, async (nameOrId) => {
    const members = await searchMembers(access, server.id, nameOrId).catch(refuseWith(translate, 'memberUnread'))
    return findByNameOrId(nameOrId, members, translate)
  })

  const channelId = await dialog.ask(channelQuestion('discord', context), async (typed) => {
    const channels = await listTextChannels(access, server.id).catch(refuseWith(translate, 'discordPostFailed'))
    const { id } = findByNameOrId(readNameOrId(typed), channels, translate, translate('discordChannelHidden'))
    await postText(access, id, translate('testMessage')).catch(refuseWith(translate, 'discordPostFailed'))
    return id
  })
  dialog.success(translate('testMessageSent'))

  const saved = installation.config.chat.discord
  // An empty `guilds` list means all servers. Keep that if it is already configured, and otherwise add this server.
  const servesEveryServer = saved?.token && saved.guilds.length === 0
  const guilds = servesEveryServer ? [] : [...new Set([...(saved?.guilds ?? []), server.id])]

  const secrets = [{ key: 'token', variable: 'DISCORD_TOKEN', value: access.token.reveal() }]
  return { platform: 'discord', settings: { guilds, apiUrl: access.apiUrl }, secrets, ...people, channelId }
}

/** Asks for the bot's token, unless a flag, the configuration or the environment supplies a working one. */
function askForToken({ flags, dialog, translate, installation }: SetupContext): Promise<BotAuth> {
  const saved = installation.config.chat.discord
  const apiUrl = flags.discordApiUrl ? readApiUrl(flags.discordApiUrl, '/api', translate) : saved?.apiUrl
  const answer = flags.discordToken || saved?.token?.reveal() || installation.env.DISCORD_TOKEN
  if (!answer) {
    dialog.info(translate('discordCreate'))
    dialog.link('https://discord.com/developers/applications')
  }

  return dialog.askSecret(
    { message: translate('discordToken'), flag: '--discord-token (DISCORD_TOKEN)', answer },
    async (pasted) => {
      const access = { token: new Secret(readToken(pasted, translate)), apiUrl }
      await listServers(access).catch(refuseWith(translate, 'chatTokenFailed'))
      return access
    },
  )
}

/**
 * Prints the invite link, waits until the bot is in a server, and asks which server to use. Rejects a server in which
 * the bot is missing permissions.
 */
async function askForServer(access: BotAuth, { flags, dialog, translate, installation }: SetupContext): Promise<Named> {
  dialog.info(translate('discordInvite'))
  dialog.link(await inviteLink(access))

  let servers = await listServers(access)
  while (servers.length === 0) {
    await dialog.waitForPerson(translate('discordInvited'), translate('discordNoServer'))
    servers = await listServers(access)
  }

  const names = servers.map((server) => server.names[0])
  const suggestion = servers.length === 1 ? names[0] : installation.config.chat.discord?.guilds[0]
  const message = translate('discordServer', { names: names.join(', ') })
  return dialog.ask({ message, flag: '--discord-server', answer: flags.discordServer, suggestion }, async (typed) => {
    const server = findByNameOrId(typed, await listServers(access), translate)
    requireAllGranted(
      await inspectPermissions({ ...access, guilds: [server.id] }),
      'discordPermissionsMissing',
      translate,
    )
    return server
  })
}
