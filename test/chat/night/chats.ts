import type { SetupFlags } from '../../../src/app/wizard/context.ts'
import { tryReadLine } from '../../../src/orders/read-order.ts'
import { assignArguments } from '../../../src/syntax/parse.ts'
import { buttonsIn, startDiscord, textOf } from '../../stand-ins/discord/index.ts'
import type { DiscordMessage } from '../../stand-ins/discord/transcript.ts'
import { fields, string } from '../../stand-ins/slack/fields.ts'
import { elementsOf } from '../../stand-ins/slack/index.ts'
import type { EphemeralMessage, SlackMessage } from '../../stand-ins/slack/transcript.ts'
import { until } from '../../until.ts'
import { catalogue } from '../discord/fixture.ts'
import { openModal, read, workspace } from '../slack/installation.ts'

/** A message as it stands now. */
export interface Shown {
  id: string
  text: string
  buttons: string[]
  press(user: string, button: string): Promise<unknown>
  /** Types a line in its thread. Discord has threads only in channels. */
  reply(user: string, line: string): Promise<unknown>
  thread(): Shown[]
}

/** What people see and do in Slack or Discord. */
export interface Chat {
  setupFlags: Partial<SetupFlags>
  /** As quorum.yaml names a person, a channel, and the group that has luis in it. */
  identity(user: string): string
  target(channel: string): string
  group: string
  /** How the platform writes a link to a channel. */
  link(channel: string): string
  /** The top-level messages of a channel. */
  channel(name: string): Shown[]
  /** The direct messages of a person with their threads, and what only that person is shown. */
  direct(user: string): Shown[]
  /** Without a channel: in the person's direct messages. */
  type(user: string, line: string, channel?: string): Promise<unknown>
  /** Sends a command without arguments in the direct messages, and fills in the form that opens. */
  fillIn(user: string, command: string, values: Record<string, string>): Promise<void>
  /** The guests that are offered in the direct messages. Slack completes nothing while a command is typed. */
  completeGuest?(user: string): Promise<unknown[]>
  violations: readonly string[]
  close(): Promise<void>
}

const names = ['ana', 'luis', 'eva', 'mallory']
const channels = [{ name: 'ops' }, { name: 'branch' }, { name: 'random' }]
const onSetup = { admin: 'ana', channel: 'ops' }

export async function openSlack(): Promise<Chat> {
  const users = names.map((name) => ({ name, locale: 'en-US' }))
  const slack = await workspace({ users, channels, usergroups: [{ id: 'SNIGHT', handle: 'night', users: ['luis'] }] })
  const directChannels = new Map(await Promise.all(names.map(async (name) => [name, await slack.dm(name)] as const)))

  function show(message: SlackMessage | EphemeralMessage): Shown {
    const { channel, ts } = message
    return {
      id: `${message.kind} ${ts}`,
      text: `${message.text}\n${read(message)}`,
      buttons: elementsOf(message).map(({ element }) => string(fields(element.text).text)),
      press: (user, actionId) => slack.click({ user, target: message, actionId }),
      reply(user, text) {
        if (!channel.startsWith('D')) return slack.mention({ user, channel, text, threadTs: ts })
        return slack.event({
          type: 'message',
          channel_type: 'im',
          channel,
          user: slack.users[user],
          text,
          thread_ts: ts,
        })
      },
      thread: () => (message.kind === 'message' ? message.replies.map(show) : []),
    }
  }

  return {
    setupFlags: { ...onSetup, slackApiUrl: slack.apiUrl, slackBotToken: slack.botToken, slackAppToken: slack.appToken },
    identity: (user) => `slack:${slack.users[user]}`,
    target: (channel) => `slack:${slack.channels[channel]}`,
    group: 'slack:group:SNIGHT',
    link: (channel) => `<#${slack.channels[channel]}>`,
    channel: (name) => slack.messages(name).map(show),
    direct(user) {
      const messages = slack.messages(directChannels.get(user)!).flatMap((message) => [message, ...message.replies])
      return [...messages, ...slack.ephemerals(user)].map(show)
    },
    type: (user, text, channel) =>
      channel ? slack.slash('/pve', text, { user, channel }) : slack.directMessage({ user, text }),
    async fillIn(user, command, values) {
      await openModal(slack, command, { user, channel: directChannels.get(user)! })
      await slack.submit({ user, values })
    },
    violations: slack.violations,
    close: slack.close,
  }
}

export async function openDiscord(): Promise<Chat> {
  const users = names.map((name) => ({ name, roles: name === 'luis' ? ['night'] : [] }))
  const discord = await startDiscord({ users, channels, roles: ['night'] })
  for (const name of names) discord.openDirectMessages(name)

  const hasThread = ({ id }: DiscordMessage): boolean =>
    discord
      .calls('create_thread_from_message')
      .some(({ params, outcome }) => params.message_id === id && outcome === 'ok')

  function isRegistered(path: string): boolean {
    const [name, subcommand] = path.split(' ')
    const command = discord.commands().find((one) => one.name === name)
    return (
      command !== undefined &&
      (subcommand === undefined || JSON.stringify(command.options).includes(`"name":"${subcommand}"`))
    )
  }

  async function slash(user: string, line: string, channel: string): Promise<unknown> {
    await discord.until(() => isRegistered('pve'))
    const exact = tryReadLine(line, catalogue)
    // A new installation registers only the daily commands.
    if (!exact || !isRegistered(exact.entry.path)) return discord.slash('pve', { line }, { user, channel })

    const { entry, rest } = exact
    const { values, cluster } = assignArguments(rest, entry.command)
    return discord.slash(entry.path, cluster === undefined ? values : { ...values, cluster }, { user, channel })
  }

  const show = (message: DiscordMessage): Shown => ({
    id: message.id,
    text: textOf(message).replace(/[\\\u200b]/g, ''),
    buttons: buttonsIn(message.components).map(({ label }) => label),
    press: (user, button) => discord.click({ user, message, button }),
    reply: (user, line) => slash(user, line, message.id),
    thread: () => (hasThread(message) ? discord.messages(message.id).map(show) : []),
  })

  return {
    setupFlags: { ...onSetup, chat: 'discord', discordApiUrl: discord.apiUrl, discordToken: discord.token },
    identity: (user) => `discord:${discord.users[user]}`,
    target: (channel) => `discord:${discord.channels[channel]}`,
    group: `discord:role:${discord.roles.night}`,
    link: (channel) => `<#${discord.channels[channel]}>`,
    channel: (name) => discord.messages(name).map(show),
    direct: (user) => [...discord.messages(`dm-${user}`), ...discord.ephemerals(user)].map(show),
    type: (user, line, channel) => slash(user, line, channel ?? `dm-${user}`),
    async fillIn(user, command, values) {
      // The picker of a new installation lacks most commands, and `/pve` answers with a card whose button opens the form.
      const hasForm = ({ components }: DiscordMessage) =>
        buttonsIn(components).some(({ customId }) => customId.startsWith('form.submit:'))
      await discord.slash('pve', { line: command }, { user, channel: `dm-${user}` })
      const message = await until(() => discord.messages(`dm-${user}`).find(hasForm), 'the card of the form')
      await discord.click({ user, message, button: 'form.submit:' })
      await until(() => discord.modal(user), 'the form')
      await discord.submitModal({ user, values })
    },
    async completeGuest(user) {
      const { choices } = await discord.autocomplete('vm start', { guest: '' }, 'guest', {
        user,
        channel: `dm-${user}`,
      })
      return choices.map(({ value }) => value)
    },
    violations: discord.violations,
    close: discord.close,
  }
}
