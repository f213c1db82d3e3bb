/**
 * Lets end-to-end tests run unchanged against a fake Slack and a fake Discord. Each `Chat` has the users `ana`, `luis`,
 * `eva` and `mallory` and three channels, and offers what a user can see and do there.
 */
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

/** A snapshot of a message, and the actions that a user can take on it. */
export interface Shown {
  id: string
  text: string
  buttons: string[]
  press(user: string, button: string): Promise<unknown>
  /** Sends a command in the message's thread. Discord only has threads in channels, not in direct messages. */
  reply(user: string, line: string): Promise<unknown>
  thread(): Shown[]
}

export interface Chat {
  setupFlags: Partial<SetupFlags>
  /** Returns a user's ID as written in quorum.yaml. `target` does the same for a channel. */
  identity(user: string): string
  target(channel: string): string
  /** The ID in quorum.yaml of a user group (or Discord role) that contains `luis`. */
  group: string
  /** Returns the platform's markup for a link to a channel. */
  link(channel: string): string
  /** Returns the top-level messages of a channel. */
  channel(name: string): Shown[]
  /** Returns a user's direct messages, including thread replies, and the messages that only this user can see. */
  direct(user: string): Shown[]
  /** Sends a command in `channel`, or as a direct message if `channel` is omitted. */
  type(user: string, line: string, channel?: string): Promise<unknown>
  /** Sends a command without arguments as a direct message, and submits the form that opens. */
  fillIn(user: string, command: string, values: Record<string, string>): Promise<void>
  /** Returns the guests that autocompletion offers in a direct message. Slack has no autocompletion for commands. */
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
        // In Slack, the IDs of direct message channels start with `D`. Elsewhere the user has to mention the bot.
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
    const command = discord.commands().find((registered) => registered.name === name)
    return (
      command !== undefined &&
      (subcommand === undefined || JSON.stringify(command.options).includes(`"name":"${subcommand}"`))
    )
  }

  /**
   * Sends a command as its own slash command, such as `/vm start`, if it is registered, and otherwise through `/pve`.
   */
  async function slash(user: string, line: string, channel: string): Promise<unknown> {
    await discord.until(() => isRegistered('pve'))
    const exact = tryReadLine(line, catalogue)
    // A new installation only registers the everyday commands.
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
      // A new installation doesn't register most commands, so use `/pve`. It replies with a button that opens the form.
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
