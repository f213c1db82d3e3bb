/** The step of `quorum setup` that chooses the chat, and connects Quorum's own web chat if that is the choice. */
import { identity, target } from '../../config/people-kinds.ts'
import { CliError } from '../cli-error.ts'
import { type ChatAnswers, readNameOrId } from './chat-answers.ts'
import { askForPeople } from './colleagues.ts'
import { type Platform, platforms, type SetupContext } from './context.ts'

/** The SDK of a platform takes long to load, so only the chosen one is imported. */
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
  const isComplete = configured && channels.length > 0 && !flags.admin && !flags.colleague && !flags.channel
  const first = isComplete ? 'keep' : (configured ?? 'slack')

  const labels = { keep: translate('chatKeep'), slack: 'Slack', discord: 'Discord', web: translate('chatWeb') }
  const others = platforms.filter((platform) => platform !== first).map((value) => ({ value, label: labels[value] }))
  return dialog.choose(translate('chat'), [{ value: first, label: labels[first] }, ...others])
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
