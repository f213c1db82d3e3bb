/** The step of `quorum setup` that connects Slack: the app's tokens, the people and the channel. */
import { manifest, newAppLink } from '../../chat/slack/manifest.ts'
import { lookAtTokens } from '../../chat/slack/scopes.ts'
import { listCandidates, postText, type SlackWorkspace } from '../../chat/slack/setup.ts'
import { Secret } from '../../core/secret.ts'
import { UserError } from '../user-error.ts'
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
import type { Say } from './texts.ts'

/** An app with token rotation has a bot token that expires (`xoxe.xoxb-`) and a refresh token (`xoxe-`). */
const rotatingTokenPrefix = /^xoxe(?:\.xoxb)?-/

export async function askForSlack(context: SetupContext): Promise<ChatAnswers> {
  const { flags, dialog, say, installation } = context
  const workspace = await askForBotToken(context)
  const secrets = [{ key: 'botToken', variable: 'SLACK_BOT_TOKEN', value: workspace.botToken.reveal() }]

  const saved = installation.config.chat.slack
  const usesSocketMode = flags.slackAppToken || saved?.appToken || !saved?.signingSecret
  if (usesSocketMode) {
    secrets.push({ key: 'appToken', variable: 'SLACK_APP_TOKEN', value: await askForAppToken(workspace, context) })
  }
  dialog.success(say('slackConnected'))

  const people = await askForPeople('slack', context, async (nameOrId) => {
    const candidates = await listCandidates(workspace, nameOrId).catch(refuseWith(say, 'memberUnread'))
    return findByNameOrId(nameOrId, candidates, say)
  })

  dialog.info(say('slackInvite'))
  const channelId = await dialog.ask(channelQuestion('slack', context), (typed) =>
    postText(workspace, readNameOrId(typed), say('testMessage')).catch(refuseWith(say, 'slackPostFailed')),
  )
  dialog.success(say('testMessageSent'))

  return { platform: 'slack', settings: { apiUrl: workspace.apiUrl }, secrets, ...people, channelId }
}

function askForBotToken({ flags, dialog, say, installation }: SetupContext): Promise<SlackWorkspace> {
  const saved = installation.config.chat.slack
  const apiUrl = flags.slackApiUrl ? readApiUrl(flags.slackApiUrl, '/api/', say) : saved?.apiUrl
  const answer = flags.slackBotToken || saved?.botToken?.reveal() || installation.env.SLACK_BOT_TOKEN
  if (!answer) {
    dialog.info(say('slackCreate'))
    dialog.link(newAppLink(manifest({ socketMode: true })))
  }

  const question = { message: say('slackBotToken'), flag: '--slack-bot-token (SLACK_BOT_TOKEN)', answer }

  return dialog.askSecret(question, async (pasted) => {
    if (rotatingTokenPrefix.test(readToken(pasted, say))) throw new UserError(say('slackTokenRotation'))

    const workspace = { botToken: readSlackToken(pasted, 'xoxb-', say), apiUrl }
    const scopes = await lookAtTokens(workspace).catch(refuseWith(say, 'chatTokenFailed'))
    if (scopes.expiresInSeconds !== undefined) throw new UserError(say('slackTokenRotation'))
    requireAllGranted(scopes, 'slackScopesMissing', say)
    return workspace
  })
}

function askForAppToken(
  workspace: SlackWorkspace,
  { flags, dialog, say, installation }: SetupContext,
): Promise<string> {
  const answer =
    flags.slackAppToken || installation.config.chat.slack?.appToken?.reveal() || installation.env.SLACK_APP_TOKEN
  const question = { message: say('slackAppToken'), flag: '--slack-app-token (SLACK_APP_TOKEN)', answer }
  return dialog.askSecret(question, async (pasted) => {
    const appToken = readSlackToken(pasted, 'xapp-', say)
    const scopes = await lookAtTokens({ ...workspace, appToken }).catch(refuseWith(say, 'chatTokenFailed'))
    requireAllGranted(scopes, 'slackAppScopeMissing', say)
    return appToken.reveal()
  })
}

function readSlackToken(pasted: string, prefix: string, say: Say): Secret {
  const token = readToken(pasted, say)
  if (!token.startsWith(prefix)) throw new UserError(say('slackTokenPrefix', { prefix }))
  return new Secret(token)
}
