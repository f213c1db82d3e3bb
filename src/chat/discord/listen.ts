/**
 * The entry point for everything that people do in Discord. Each "interaction" is a slash command, a request for
 * suggestions, a click or a submitted form. It is refused if it comes from a server that is not configured or from a
 * channel in which the bot cannot answer, and otherwise passed to the handler of its kind.
 */
import { GuildMemberFlags, type Interaction, MessageFlags } from 'discord.js'
import type { CardKeys } from '../../core/cards/card-keys.ts'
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
  /** What a card shows now. */
  card(key: string): Promise<{ message: Message; target?: string } | undefined>
  /** The form for a note on the incident of a card. If this person gets none, the answer to the click says why. */
  note(click: Pick<Click, 'card' | 'identity' | 'target' | 'locales'>): Promise<OpenForm | undefined>
  /** The form that a `formButton` opens. */
  prepareForm(click: Click): Promise<OpenForm | undefined>
  cardKeys: CardKeys
  tokens: InteractionTokens
  membership: DiscordMembership
  /** The servers that are served. With an empty list, any server is. */
  guilds: readonly string[]
  log: Log
}

/** Handles one interaction. Never rejects: errors are logged, and the person is told where that is possible. */
export async function handleInteraction(interaction: Interaction, ports: ListenPorts): Promise<void> {
  try {
    rememberMember(interaction, ports)
    if (!isServed(interaction, ports))
      return await refuse(interaction, translate('otherServer', localesOf(interaction)))

    const obstacle = await findChannelProblem(interaction)
    if (obstacle) await refuse(interaction, obstacle)
    else if (interaction.isAutocomplete()) await completeOption(interaction, ports)
    else if (interaction.isChatInputCommand()) await handleSlashCommand(interaction, ports)
    else if (interaction.isButton()) await handleButton(interaction, ports)
    else if (interaction.isStringSelectMenu()) await handleMoreMenu(interaction, ports)
    else if (interaction.isModalSubmit()) await handleModalSubmit(interaction, ports)
  } catch (error) {
    if (!isAnswered(error)) ports.log.error({ error: (error as Error).message }, 'an interaction from Discord failed')
  }
}

/** An interaction says who its author is, so that Discord need not be asked. */
function rememberMember(interaction: Interaction, { membership }: ListenPorts): void {
  const author = interaction.inCachedGuild() ? interaction.member : interaction.user
  membership.setName(interaction.user.id, author.displayName)
  if (!interaction.inCachedGuild()) return

  const { guildId, member, user } = interaction
  const roles = [...member.roles.cache.keys()].filter((role) => role !== guildId)
  const isGuest = member.flags.has(GuildMemberFlags.IsGuest)
  membership.set(guildId, user.id, { roles, isPending: member.pending, isBot: user.bot, isGuest })
}

/** Direct messages are served too: the same roles decide there. */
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
