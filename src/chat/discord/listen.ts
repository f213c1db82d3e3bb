/**
 * The entry point for everything that users do in Discord. Each "interaction" is a slash command, an autocomplete
 * request, a click or a form submission. We reject it if it comes from a server that isn't configured or from a channel
 * in which the bot can't post, and otherwise pass it to the matching handler.
 */
import { GuildMemberFlags, type Interaction, MessageFlags } from 'discord.js'
import type { CardKeys } from '../../core/cards/card-keys.ts'
import type { Language } from '../../core/language.ts'
import type { Log } from '../../core/log.ts'
import type { Message } from '../../core/message.ts'
import type { OpenForm } from '../../dialog/forms.ts'
import type { Click, TypedLine } from '../../orders/events.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { translate } from '../texts.ts'
import type { ArgumentHelp } from './argument-help.ts'
import { findChannelProblem } from './channel-access.ts'
import { handleButton, handleModalSubmit, handleMoreMenu } from './clicks.ts'
import { completeOption, handleSlashCommand } from './commands.ts'
import { isAnswered, localesOf } from './interaction.ts'
import type { InteractionTokens } from './interaction-tokens.ts'
import type { DiscordMembership } from './membership.ts'

export interface ListenPorts {
  inbox: { said(event: TypedLine): Promise<void>; clicked(event: Click): Promise<void> }
  catalogue: Catalogue
  argumentHelp: ArgumentHelp
  /** Returns a card's current content. */
  card(
    key: string,
  ): Promise<{ message: Message; target?: string; thread?: string; language?: Language | undefined } | undefined>
  /** Returns the form for adding a note to a card's incident. If `undefined`, the reply to the click says why. */
  note(click: Pick<Click, 'card' | 'identity' | 'target' | 'locales'>): Promise<OpenForm | undefined>
  /** Returns the form that a `formButton` opens. */
  prepareForm(click: Click): Promise<OpenForm | undefined>
  /** Returns whether the user may open the form that a card is waiting for. */
  mayOpenForm(caller: Pick<Click, 'card' | 'identity'>): Promise<boolean>
  cardKeys: CardKeys
  tokens: InteractionTokens
  membership: DiscordMembership
  /** The Discord servers that we serve. If empty, we serve any server. */
  guilds: readonly string[]
  log: Log
}

/** Handles one interaction. Never rejects: errors are logged, and reported to the user where possible. */
export async function handleInteraction(interaction: Interaction, ports: ListenPorts): Promise<void> {
  try {
    rememberMember(interaction, ports)
    if (!isServed(interaction, ports))
      return await refuse(interaction, translate('otherServer', localesOf(interaction)))

    const channelProblem = await findChannelProblem(interaction)
    if (channelProblem) await refuse(interaction, channelProblem)
    else if (interaction.isAutocomplete()) await completeOption(interaction, ports)
    else if (interaction.isChatInputCommand()) await handleSlashCommand(interaction, ports)
    else if (interaction.isButton()) await handleButton(interaction, ports)
    else if (interaction.isStringSelectMenu()) await handleMoreMenu(interaction, ports)
    else if (interaction.isModalSubmit()) await handleModalSubmit(interaction, ports)
  } catch (error) {
    if (!isAnswered(error)) ports.log.error({ error: (error as Error).message }, 'an interaction from Discord failed')
  }
}

/** Caches the user's name and roles from the interaction, which saves a request to Discord. */
function rememberMember(interaction: Interaction, { membership }: ListenPorts): void {
  const author = interaction.inCachedGuild() ? interaction.member : interaction.user
  membership.setName(interaction.user.id, author.displayName)
  if (!interaction.inCachedGuild()) return

  const { guildId, member, user } = interaction
  // Leave out `@everyone`, the role that has the same ID as the server.
  const roles = [...member.roles.cache.keys()].filter((role) => role !== guildId)
  const isGuest = member.flags.has(GuildMemberFlags.IsGuest)
  membership.set(guildId, user.id, { roles, isPending: member.pending, isBot: user.bot, isGuest })
}

/** Returns whether we serve the interaction's server. Direct messages are always served, under the same roles. */
const isServed = ({ guildId }: Interaction, { guilds }: ListenPorts): boolean =>
  guilds.length === 0 || guildId === null || guilds.includes(guildId)

async function refuse(interaction: Interaction, reason: string): Promise<void> {
  if (interaction.isAutocomplete()) await interaction.respond([])
  else if (interaction.isRepliable()) {
    await interaction.reply({
      content: `⛔ ${reason}`,
      flags: MessageFlags.Ephemeral,
    })
  }
}
