/**
 * Acts as a person in Slack or Discord, and puts what Quorum sends to that person into the ledger.
 *
 * All members of a channel read its public cards there. So a public card is judged as the person's only if it replies
 * to them, and otherwise as a viewer's. People must take turns, because every new reply counts as the current person's.
 */
import { isAnswer, orderCardKey, replyCardKey } from '../../../src/core/cards/card-keys.ts'
import { CardStore } from '../../../src/engine/messaging/card-store.ts'
import { buttonsIn } from '../../stand-ins/discord/index.ts'
import type { DiscordMessage } from '../../stand-ins/discord/transcript.ts'
import { type Fields, fields, list, string } from '../../stand-ins/slack/fields.ts'
import { elementsOf } from '../../stand-ins/slack/index.ts'
import type { EphemeralMessage, SlackMessage } from '../../stand-ins/slack/transcript.ts'
import type { Place, Request } from './ledger.ts'
import { direct, type PersonName, type Platform } from './people.ts'
import { channelOf, prefix, type Site } from './site.ts'

export interface ChatButton {
  label: string
  channel: string
  /** The card that has the button. */
  card: unknown
  press(person: PersonName): Promise<unknown>
}

interface ChatMessage {
  /** The message object of the stand-in, which edits change in place. */
  shown: object
  channel: string
  /** The card's key. A private message has none. */
  key: string | undefined
  buttons: ChatButton[]
}

/** What the sweep does in the same way on both platforms. */
export abstract class ChatUsers {
  abstract readonly platform: Platform
  protected readonly site: Site
  protected readonly requestsByKey = new Map<string, Request>()
  readonly #known = new WeakSet<object>()

  constructor(site: Site) {
    this.site = site
  }

  protected abstract send(person: PersonName, channel: string, text: string): Promise<string>
  protected abstract listPublic(): ChatMessage[]
  protected abstract listPrivate(person: PersonName, channel: string): Promise<ChatMessage[]>
  /** Returns the files and dialogs that were sent since the last call. */
  protected abstract takeExtras(person: PersonName): Promise<unknown[]>

  /** Finds out which public messages are replies, on a platform whose messages don't carry their card's key. */
  protected async findReplyKeys(): Promise<void> {}

  protected placeOf(person: PersonName, channel: string): Place {
    return { person, platform: this.platform, channel }
  }

  /** Types the lines, and returns the buttons of the replies. */
  type(person: PersonName, channel: string, lines: readonly Request[]): Promise<ChatButton[]> {
    return this.takeTurn(person, channel, 'a command', async () => {
      for (const line of lines) {
        this.site.ledger.noteTyped(this.placeOf(person, channel), line.text)
        const event = await this.send(person, channel, line.text)
        this.requestsByKey.set(orderCardKey(this.site.store.recordCrypto.name(event)), line)
      }
    })
  }

  async press(person: PersonName, buttons: readonly ChatButton[]): Promise<void> {
    for (const [channel, inChannel] of Map.groupBy(buttons, (button) => button.channel)) {
      await this.takeTurn(person, channel, 'a button', async () => {
        for (const button of inChannel) {
          // A button stands for its command, which the reply may repeat like a typed one. The person can read the card.
          this.site.ledger.noteTyped(this.placeOf(person, channel), JSON.stringify(button.card))
          await button.press(person)
        }
      })
    }
  }

  listPublicButtons(): ChatButton[] {
    return this.listPublic().flatMap(({ buttons }) => buttons)
  }

  /** Judges every public card as read by a viewer, who is the least that a member of the channel may be. */
  judgePublicCards(): void {
    for (const { shown, channel, key = '' } of this.listPublic()) {
      const { topic = 'a card', text = key } = this.requestsByKey.get(key) ?? {}
      this.site.ledger.noteReceived(this.placeOf('viewer', channel), { topic: `public: ${topic}`, text }, shown)
    }
  }

  /** Calls `act`, waits for the replies and judges them. Returns their buttons. */
  protected async takeTurn(
    person: PersonName,
    channel: string,
    what: string,
    act: () => Promise<unknown>,
  ): Promise<ChatButton[]> {
    for (const { shown } of this.listPublic()) this.#known.add(shown)
    await this.takeExtras(person)

    await act()
    await this.site.untilAnswered()
    await this.findReplyKeys()

    const publicReplies = this.listPublic().filter(({ key = '' }) => isAnswer({ key }))
    const candidates = [...publicReplies, ...(await this.listPrivate(person, channel))]
    const replies = candidates.filter(({ shown }) => !this.#known.has(shown))
    const unknownRequest = { topic: `the reply to ${what}`, text: what }
    for (const { shown, key = '', channel: shownIn } of replies) {
      this.#known.add(shown)
      const request = this.requestsByKey.get(key) ?? unknownRequest
      this.site.ledger.noteReceived(this.placeOf(person, shownIn), request, shown)
    }

    const extrasRequest = { topic: `a file or dialog after ${what}`, text: what }
    this.site.ledger.noteReceived(this.placeOf(person, channel), extrasRequest, await this.takeExtras(person))
    return replies.flatMap(({ buttons }) => buttons)
  }
}

const channels = Object.values(channelOf)

export class SlackUsers extends ChatUsers {
  readonly platform = 'slack'
  readonly readDialogIds = new Set<string>()
  #callCount = 0

  protected async send(user: PersonName, channel: string, text: string): Promise<string> {
    const { slack } = this.site
    const place = { user, channel: channel === direct ? await slack.dm(user) : channel }
    const { payload } = await slack.slash('/pve', text, place)
    return `slack:${payload.team_id}:${payload.trigger_id}`
  }

  protected listPublic(): ChatMessage[] {
    return channels.flatMap((channel) => this.#listIn(channel, channel))
  }

  protected async listPrivate(person: PersonName, channel: string): Promise<ChatMessage[]> {
    const { slack } = this.site
    const ephemerals = slack.ephemerals(person).map((message) => this.#describe(message, channel))
    return [...ephemerals, ...this.#listIn(await slack.dm(person), direct)]
  }

  #listIn(id: string, channel: string): ChatMessage[] {
    const messages = this.site.slack.messages(id).flatMap((message) => [message, ...message.replies])
    return messages.map((message) => this.#describe(message, channel))
  }

  #describe(target: SlackMessage | EphemeralMessage, channel: string): ChatMessage {
    const { slack } = this.site
    const key = target.kind === 'message' ? string(fields(target.metadata?.event_payload).key) : undefined
    return {
      shown: target,
      channel,
      key,
      get buttons() {
        // Press a copy, because an earlier press may have taken the button off the card.
        const card = { ...target }
        const buttons = elementsOf(card).filter(({ element }) => element.type === 'button')
        return buttons.map(({ actionId, label }) => ({
          label,
          channel,
          card,
          press: (user: PersonName) => slack.click({ user, target: card, actionId }),
        }))
      },
    }
  }

  protected async takeExtras(person: PersonName): Promise<unknown[]> {
    const { slack } = this.site
    const calls = slack.calls().slice(this.#callCount)
    this.#callCount += calls.length

    const uploads = calls.filter(({ method }) => method === 'files.completeUploadExternal')
    if (uploads.length === 0) return []

    const ids = JSON.stringify(uploads.map(({ args }) => args.files))
    const places = [...channels, ...uploads.map(({ args }) => string(args.channel_id))]
    const messages = places.flatMap((id) => slack.messages(id)).flatMap((message) => [message, ...message.replies])
    const files = messages.flatMap((message) => message.files).filter(({ id }) => ids.includes(string(id)))
    return Promise.all(files.map(async (file) => String(await slack.file(string(file.url_private), person))))
  }

  /** Asks for the options of each list in the person's open dialog. */
  async readOptions(user: PersonName, channel: string): Promise<void> {
    const { slack, ledger } = this.site
    const target = slack.view(user)
    if (!target) return

    const place = this.placeOf(user, channel)
    for (const { element, actionId } of elementsOf(target)) {
      if (!string(element.type).endsWith('external_select')) continue
      const { options } = await slack.suggest({ user, target, actionId, value: '' })
      ledger.noteReceived(place, { topic: 'a Slack option list', text: `${target.title}, ${actionId}` }, options)
    }
  }

  /** Types a command without its arguments, and reads the dialog that opens. */
  async openDialog(user: PersonName, channel: string, line: Request): Promise<void> {
    const { slack, ledger } = this.site
    await this.type(user, channel, [line])

    // Not every command has a dialog. One that opens late is read after the person's next command.
    const view = slack.view(user)
    if (!view || this.readDialogIds.has(view.id)) return

    this.readDialogIds.add(view.id)
    ledger.noteReceived(this.placeOf(user, channel), { topic: 'a Slack dialog', text: view.title }, view.raw)
    await this.readOptions(user, channel)
  }

  async readHome(user: PersonName): Promise<void> {
    const { slack, ledger } = this.site
    await slack.openHome(user)
    const home = await slack.until(() => slack.home(user))
    ledger.noteReceived(this.placeOf(user, direct), { topic: 'the Home tab', text: 'opening it' }, home.raw)
  }
}

/** A slash command as Discord lists it, with its options. */
export interface SlashCommand {
  path: string
  options: Fields[]
}

export class DiscordUsers extends ChatUsers {
  readonly platform = 'discord'
  readonly #keysByMessageId = new Map<string, string>()
  readonly #newInteractionIds: unknown[] = []
  readonly #cards = new CardStore(this.site.store.redis, prefix, this.site.store.recordCrypto)
  #callCount = 0

  protected override async findReplyKeys(): Promise<void> {
    const hashes = this.#newInteractionIds.splice(0).map((id) => this.site.store.recordCrypto.name(`discord:${id}`))
    const keys = hashes.flatMap((hash) => [orderCardKey(hash), replyCardKey(hash)])
    for (const card of await Promise.all(keys.map((key) => this.#cards.get(key)))) {
      // `posted` has the form `CHANNEL/MESSAGE`.
      if (card?.posted) this.#keysByMessageId.set(card.posted.split('/')[1]!, card.key)
    }
  }

  protected async send(user: PersonName, channel: string, line: string): Promise<string> {
    const place = { user, channel: channel === direct ? `dm-${user}` : channel }
    const { payload } = await this.site.discord.slash('pve', { line }, place)
    this.#newInteractionIds.push(payload.id)
    return `discord:${payload.id}`
  }

  protected listPublic(): ChatMessage[] {
    const { discord } = this.site
    const threads = discord.calls('create_thread_from_message').filter(({ outcome }) => outcome === 'ok')
    return channels.flatMap((channel) => {
      const own = threads.filter(({ params }) => params.channel_id === discord.channels[channel])
      const messages = [channel, ...own.map(({ params }) => params.message_id!)].flatMap((id) => discord.messages(id))
      return messages.map((message) => this.#describe(message, channel))
    })
  }

  protected async listPrivate(person: PersonName, channel: string): Promise<ChatMessage[]> {
    const { discord } = this.site
    return [
      ...discord.ephemerals(person).map((message) => this.#describe(message, channel)),
      ...discord.messages(`dm-${person}`).map((message) => this.#describe(message, direct)),
    ]
  }

  #describe(message: DiscordMessage, channel: string): ChatMessage {
    const { discord } = this.site
    const interactionIds = this.#newInteractionIds
    return {
      shown: message,
      channel,
      key: this.#keysByMessageId.get(message.id),
      get buttons() {
        return buttonsIn(message.components).map(({ customId, label }) => ({
          label,
          channel,
          card: message,
          async press(user: PersonName) {
            // An earlier press may have taken the button off the card.
            const isThere = !message.deleted && buttonsIn(message.components).some((now) => now.customId === customId)
            if (!isThere || !customId) return

            const { payload } = await discord.click({ user, message, button: customId })
            interactionIds.push(payload.id)
          },
        }))
      },
    }
  }

  protected async takeExtras(): Promise<unknown[]> {
    const calls = this.site.discord.calls().slice(this.#callCount)
    this.#callCount += calls.length

    // The first response to an interaction is a dialog, a list of completions or a private note.
    const responses = calls.filter(({ operation }) => operation === 'create_interaction_response')
    return [...responses.map(({ body }) => body), ...calls.flatMap(({ files }) => files.map(String))]
  }

  /** Lists the slash commands that the bot has registered. */
  listCommands(): SlashCommand[] {
    const subcommandTypes = [1, 2]
    function listLeaves(command: Fields, path: string): SlashCommand[] {
      const options = list(command.options).map(fields)
      const subcommands = options.filter(({ type }) => subcommandTypes.includes(Number(type)))
      if (subcommands.length === 0) return [{ path, options }]
      return subcommands.flatMap((subcommand) => listLeaves(subcommand, `${path} ${subcommand.name}`))
    }
    const inGuild = this.site.discord.commands().filter(({ guild_id }) => guild_id !== undefined)
    return inGuild.flatMap((command) => listLeaves(command, string(command.name)))
  }

  /** Sends slash commands without their options, which opens their dialogs. */
  async openDialogs(user: PersonName, channel: string, paths: readonly string[]): Promise<void> {
    await this.takeTurn(user, channel, 'a slash command without options', async () => {
      for (const path of paths) await this.site.discord.slash(path, {}, { user, channel })
    })
  }

  /** Asks for the completions of one option, with `values` in those other options that the command has. */
  async complete(user: PersonName, channel: string, command: SlashCommand, focused: string, values: Fields) {
    const { discord, ledger } = this.site
    const filled = Object.entries(values).filter(([name]) => command.options.some((option) => option.name === name))
    const typed = { ...Object.fromEntries(filled), [focused]: '' } as Record<string, string>
    const request = { topic: 'Discord autocomplete', text: `/${command.path} ${JSON.stringify(typed)}` }
    ledger.noteTyped(this.placeOf(user, channel), request.text)

    const { choices } = await discord.autocomplete(command.path, typed, focused, { user, channel })
    ledger.noteReceived(this.placeOf(user, channel), request, choices)
  }
}
