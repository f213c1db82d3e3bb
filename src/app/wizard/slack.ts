/** The step of `quorum setup` that connects Slack: the app's tokens, the people and the channel. */
import { manifest, newAppLink } from '../../chat/slack/manifest.ts'
import { inspectTokens } from '../../chat/slack/scopes.ts'
import { listCandidates, postText, type SlackWorkspace } from '../../chat/slack/setup.ts'
import { Secret } from '../../core/secret.ts'
import { CliError } from '../cli-error.ts'
import {
  type ChatAnswers,
  channelQuestion,
  findByNameOrId,
  readApiUrl,
  readNameOrId,
  requireAllGranted,
} from './chat-answers.ts'
import { askForPeople } from './colleagues.ts'
import { readToken, refuseWith, type SetupContext } from './context.ts'
import type { WizardTranslate } from './texts.ts'

/** An app with token rotation has a bot token that expires (`xoxe.xoxb-`) and a refresh token (`xoxe-`). */
const rotatingTokenPrefix = /^xoxe(?:\.xoxb)?-/

export async function askForSlack(context: SetupContext): Promise<ChatAnswers> {
  const { flags, dialog, translate, installation } = context
  const workspace = await askForBotToken(context)
  const secrets = [{ key: 'botToken', variable: 'SLACK_BOT_TOKEN', value: workspace.botToken.reveal() }]

  const saved = installation.config.chat.slack
  const usesSocketMode = flags.slackAppToken || saved?.appToken || !saved?.signingSecret
  if (usesSocketMode) {
    secrets.push({ key: 'appToken', variable: 'SLACK_APP_TOKEN', value: await askForAppToken(workspace, context) })
  }
  dialog.success(translate('slackConnected'))

  const people = await askForPeople('slack', context, async (nameOrId) => {
    const candidates = await listCandidates(workspace, nameOrId).catch(refuseWith(translate, 'memberUnread'))
    return findByNameOrId(nameOrId, candidates, translate)
  })

  dialog.info(translate('slackInvite'))
  const channelId = await dialog.ask(channelQuestion('slack', context), (typed) =>
    postText(workspace, readNameOrId(typed), translate('testMessage')).catch(refuseWith(translate, 'slackPostFailed')),
  )
  dialog.success(translate('testMessageSent'))

  return { platform: 'slack', settings: { apiUrl: workspace.apiUrl }, secrets, ...people, channelId }
}

function askForBotToken({ flags, dialog, translate, installation }: SetupContext): Promise<SlackWorkspace> {
  const saved = installation.config.chat.slack
  const apiUrl = flags.slackApiUrl ? readApiUrl(flags.slackApiUrl, '/api/', translate) : saved?.apiUrl
  const answer = flags.slackBotToken || saved?.botToken?.reveal() || installation.env.SLACK_BOT_TOKEN
  if (!answer) {
    dialog.info(translate('slackCreate'))
    dialog.link(newAppLink(manifest({ socketMode: true })))
  }

  const question = { message: translate('slackBotToken'), flag: '--slack-bot-token (SLACK_BOT_TOKEN)', answer }

  return dialog.askSecret(question, async (pasted) => {
    if (rotatingTokenPrefix.test(readToken(pasted, translate))) throw new CliError(translate('slackTokenRotation'))

    const workspace = { botToken: readSlackToken(pasted, 'xoxb-', translate), apiUrl }
    const scopes = await inspectTokens(workspace).catch(refuseWith(translate, 'chatTokenFailed'))
    if (scopes.expiresInSeconds !== undefined) throw new CliError(translate('slackTokenRotation'))
    requireAllGranted(scopes, 'slackScopesMissing', translate)
    return workspace
  })
}

function askForAppToken(
  workspace: SlackWorkspace,
  { flags, dialog, translate, installation }: SetupContext,
): Promise<string> {
  const answer =
    flags.slackAppToken || installation.config.chat.slack?.appToken?.reveal() || installation.env.SLACK_APP_TOKEN
  const question = { message: translate('slackAppToken'), flag: '--slack-app-token (SLACK_APP_TOKEN)', answer }
  return dialog.askSecret(question, async (pasted) => {
    const appToken = readSlackToken(pasted, 'xapp-', translate)
    const scopes = await inspectTokens({ ...workspace, appToken }).catch(refuseWith(translate, 'chatTokenFailed'))
    requireAllGranted(scopes, 'slackAppScopeMissing', translate)
    return appToken.reveal()
  })
}

function readSlackToken(pasted: string, prefix: string, translate: WizardTranslate): Secret {
  const token = readToken(pasted, translate)
  if (!token.startsWith(prefix)) throw new CliError(translate('slackTokenPrefix', { prefix }))
  return new Secret(token)
}
