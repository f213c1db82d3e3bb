/**
 * Checks that the bot can post in the channel of an interaction (a command, click or form) before we accept it.
 *
 * Discord delivers commands even from channels in which the bot isn't allowed to post, so a job could run without being
 * able to show its messages there. Replying to the interaction itself needs no permission, so we can tell the user
 * which permission is missing.
 */
import { ChannelType, type Interaction } from 'discord.js'
import { interpolate } from '../../core/language.ts'
import { withTimeLimit } from '../../core/time-limit.ts'
import { translate } from '../texts.ts'
import { Code, isCode } from './errors.ts'
import { localesOf } from './interaction.ts'

/** Short enough to leave time for looking up a form within the 3 s that Discord waits for a response. */
const fetchTimeoutMs = 900

/** Returns a localized message that says what to fix in the channel, or `undefined` if the bot can post there. */
export async function findChannelProblem(interaction: Interaction): Promise<string | undefined> {
  if (interaction.guildId === null) return undefined

  const locales = localesOf(interaction)
  const access = await loadChannel(interaction)
  // If the bot may view the channel but is still denied access, this is a private thread that it hasn't joined.
  if (access === 'denied' && interaction.appPermissions.has('ViewChannel')) return translate('notInThread', locales)

  const missing = listNeededPermissions(interaction).filter((name) => !interaction.appPermissions.has(name))
  if (missing.length === 0) return undefined
  return interpolate(translate('lacksPermissions', locales), {
    permissions: missing.map((name) => translate(name, locales)).join(', '),
  })
}

function listNeededPermissions(interaction: Interaction): ('ViewChannel' | 'SendMessages' | 'SendMessagesInThreads')[] {
  // A `run.…` button runs a command, whose reply is a new message. Other buttons only change their own card.
  const onlyEditsCard = interaction.isButton() && !interaction.customId.startsWith('run.')
  if (onlyEditsCard) return ['ViewChannel']
  return ['ViewChannel', interaction.channel?.isThread() ? 'SendMessagesInThreads' : 'SendMessages']
}

/**
 * Fetches the channel if it isn't cached, which happens with threads that the gateway hasn't announced, so that we know
 * its parent. Always fetches a private thread, because permissions don't show whether the bot is a member. Returns
 * `denied` if Discord reports that the bot has no access.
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
