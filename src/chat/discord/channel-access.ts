/**
 * Checks that the bot can answer in the channel of an interaction (a command, a click or a form) before taking it.
 *
 * Discord delivers a command also from a channel in which the bot may not post. The job would then run while its
 * messages could not be shown there. Replying to the interaction itself needs no permission, so the person can be told
 * which one is missing.
 */
import { ChannelType, type Interaction } from 'discord.js'
import { interpolate } from '../../core/language.ts'
import { translate } from '../texts.ts'
import { withTimeLimit } from '../time-limit.ts'
import { Code, isCode } from './errors.ts'
import { localesOf } from './interaction.ts'

/** This leaves time to look up a form within the 3 s that Discord waits. */
const fetchTimeoutMs = 900

/** Returns what must be changed in the channel, in the person's language, or undefined if the bot can post there. */
export async function findChannelProblem(interaction: Interaction): Promise<string | undefined> {
  if (interaction.guildId === null) return undefined

  const locales = localesOf(interaction)
  const access = await loadChannel(interaction)
  if (access === 'denied' && interaction.appPermissions.has('ViewChannel')) return translate('notInThread', locales)

  const missing = listNeededPermissions(interaction).filter((name) => !interaction.appPermissions.has(name))
  if (missing.length === 0) return undefined
  return interpolate(translate('lacksPermissions', locales), {
    permissions: missing.map((name) => translate(name, locales)).join(', '),
  })
}

function listNeededPermissions(interaction: Interaction): ('ViewChannel' | 'SendMessages' | 'SendMessagesInThreads')[] {
  const onlyEditsCard = interaction.isButton() && !interaction.customId.startsWith('run.')
  if (onlyEditsCard) return ['ViewChannel']
  return ['ViewChannel', interaction.channel?.isThread() ? 'SendMessagesInThreads' : 'SendMessages']
}

/**
 * Loads a thread that the gateway has not announced, so that its parent is known. A private thread is asked for each time,
 * since permissions do not tell whether the bot is a member.
 */
async function loadChannel({ channel, channelId, client }: Interaction): Promise<'not-denied' | 'denied'> {
  const isKnownAndPublic = channel && channel.type !== ChannelType.PrivateThread
  if (channelId === null || isKnownAndPublic) return 'not-denied'

  try {
    await withTimeLimit(fetchTimeoutMs, client.channels.fetch(channelId, { force: true }))
    return 'not-denied'
  } catch (error) {
    return isCode(error, Code.missingAccess) ? 'denied' : 'not-denied'
  }
}
