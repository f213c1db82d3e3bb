/**
 * The step of the `quorum setup` wizard that connects Slack. It asks for the app's tokens, the admin and colleagues,
 * and the alert channel, and verifies each answer with Slack's API.
 */
import { manifest, newAppLink, usesSocketMode } from '../../chat/slack/manifest.ts'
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

/**
 * Matches the tokens of an app with token rotation, which we don't support: an expiring bot token (`xoxe.xoxb-`) or a
 * refresh token (`xoxe-`).
 */
const rotatingTokenPrefix = /^xoxe(?:\.xoxb)?-/

export async function askForSlack(context: SetupContext): Promise<ChatAnswers> {
  const { dialog, translate } = context
  const workspace = await askForBotToken(context)
  const secrets = [{ key: 'botToken', variable: 'SLACK_BOT_TOKEN', value: workspace.botToken.reveal() }]

  if (needsAppToken(context)) {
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

/** Returns whether we need an app-level token, which Slack's Socket Mode requires. */
function needsAppToken({ flags, installation }: SetupContext): boolean {
  return Boolean(flags.slackAppToken) || usesSocketMode(installation.config.chat.slack)
}

function buildManifest(context: SetupContext): object {
  return manifest({ socketMode: needsAppToken(context), publicUrl: context.installation.config.http?.publicUrl })
}

/**
 * Prints how to create the Slack app. Slack's older dialog reads the manifest from the link, but the newer one may not,
 * so we also print it for pasting.
 */
function explainNewApp(context: SetupContext): void {
  const { dialog, translate } = context
  const appManifest = buildManifest(context)

  dialog.info(translate('slackCreate'))
  dialog.link(newAppLink(appManifest))
  dialog.info(translate('slackManifest'))
  dialog.link(JSON.stringify(appManifest))
  dialog.info(translate('slackInstall'))
}

/**
 * Rejects an app that doesn't match our manifest, and prints the manifest with which to repair it. If the user only
 * fixed the reported `problem`, the app could pass the setup and still have no `/pve` command and no events.
 */
function refuseApp(problem: string, context: SetupContext): never {
  const { dialog, translate } = context
  dialog.info(translate('slackRepair'))
  dialog.link(JSON.stringify(buildManifest(context)))
  throw new CliError(translate('slackApplyManifest', { problem }))
}

function askForBotToken(context: SetupContext): Promise<SlackWorkspace> {
  const { flags, dialog, translate, installation } = context
  const saved = installation.config.chat.slack
  const apiUrl = flags.slackApiUrl ? readApiUrl(flags.slackApiUrl, '/api/', translate) : saved?.apiUrl
  const answer = flags.slackBotToken || saved?.botToken?.reveal() || installation.env.SLACK_BOT_TOKEN
  if (!answer) explainNewApp(context)

  const question = { message: translate('slackBotToken'), flag: '--slack-bot-token (SLACK_BOT_TOKEN)', answer }

  return dialog.askSecret(question, async (pasted) => {
    if (rotatingTokenPrefix.test(readToken(pasted, translate))) throw new CliError(translate('slackTokenRotation'))

    const workspace = { botToken: readSlackToken(pasted, 'xoxb-', translate), apiUrl }
    const scopes = await inspectTokens(workspace).catch(refuseWith(translate, 'chatTokenFailed'))
    if (scopes.expiresInSeconds !== undefined) throw new CliError(translate('slackTokenRotation'))

    // `wanted` lists the OAuth scopes that Quorum needs, and `held` those that the token has.
    const missing = scopes.wanted.filter((scope) => !scopes.held.includes(scope)).join(', ')
    if (missing !== '') refuseApp(translate('slackScopesMissing', { missing }), context)
    return workspace
  })
}

function askForAppToken(workspace: SlackWorkspace, context: SetupContext): Promise<string> {
  const { flags, dialog, translate, installation } = context
  const answer =
    flags.slackAppToken || installation.config.chat.slack?.appToken?.reveal() || installation.env.SLACK_APP_TOKEN
  const question = { message: translate('slackAppToken'), flag: '--slack-app-token (SLACK_APP_TOKEN)', answer }
  return dialog.askSecret(question, async (pasted) => {
    const appToken = readSlackToken(pasted, 'xapp-', translate)
    const scopes = await inspectTokens({ ...workspace, appToken }).catch(refuseWith(translate, 'chatTokenFailed'))
    requireAllGranted(scopes, 'slackAppScopeMissing', translate)
    if (scopes.isSocketModeOff) refuseApp(translate('slackSocketModeOff'), context)
    return appToken.reveal()
  })
}

function readSlackToken(pasted: string, prefix: string, translate: WizardTranslate): Secret {
  const token = readToken(pasted, translate)
  if (!token.startsWith(prefix)) throw new CliError(translate('slackTokenPrefix', { prefix }))
  return new Secret(token)
}
