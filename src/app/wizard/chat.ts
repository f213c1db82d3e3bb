/**
 * The step of the `quorum setup` wizard that chooses a chat platform and runs its setup. The short setup for Quorum's
 * own web chat is here too.
 */
import { identity, target } from '../../config/people-kinds.ts'
import { CliError } from '../cli-error.ts'
import { type ChatAnswers, readNameOrId } from './chat-answers.ts'
import { askForPeople } from './colleagues.ts'
import { type Platform, platforms, type SetupContext } from './context.ts'

/**
 * Returns the answers for the chosen platform, or `keep` if the user keeps the existing chat settings. The platforms'
 * SDKs are slow to load, so we only import the chosen one.
 */
export async function askForChat(context: SetupContext): Promise<ChatAnswers | 'keep'> {
  switch (await choosePlatform(context)) {
    case 'slack':
      return (await import('./slack.ts')).askForSlack(context)
    case 'discord':
      return (await import('./discord.ts')).askForDiscord(context)
    case 'web':
      return askForWebChat(context)
    case 'keep':
      return 'keep'
  }
}

async function choosePlatform({ flags, dialog, translate, installation }: SetupContext): Promise<Platform | 'keep'> {
  if (flags.chat) return flags.chat
  if (flags.slackBotToken || flags.slackAppToken) return 'slack'
  if (flags.discordToken) return 'discord'

  const { chat, channels } = installation.config
  const configured = platforms.find((platform) => chat[platform])
  // Offer to keep the chat settings, as the default, if they are complete and no flag asks for a change.
  const isComplete = configured && channels.length > 0 && !flags.admin && !flags.colleague && !flags.channel
  const defaultChoice = isComplete ? 'keep' : (configured ?? 'slack')

  const labels = { keep: translate('chatKeep'), slack: 'Slack', discord: 'Discord', web: translate('chatWeb') }
  const otherChoices = platforms
    .filter((platform) => platform !== defaultChoice)
    .map((value) => ({ value, label: labels[value] }))
  return dialog.choose(translate('chat'), [{ value: defaultChoice, label: labels[defaultChoice] }, ...otherChoices])
}

async function askForWebChat(context: SetupContext): Promise<ChatAnswers> {
  const { flags, translate } = context
  const channelId = readNameOrId(flags.channel || 'general')
  if (!target.safeParse(`web:${channelId}`).success) throw new CliError(`--channel: ${translate('nameMalformed')}`)

  const people = await askForPeople('web', context, async (name) => {
    if (!identity.safeParse(`web:${name}`).success) throw new CliError(translate('nameMalformed'))
    return { id: name, names: [name] }
  })
  return { platform: 'web', settings: { signIn: 'link' }, secrets: [], ...people, channelId }
}
