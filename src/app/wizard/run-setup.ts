/**
 * `quorum setup` connects a Proxmox cluster and a chat, and writes quorum.yaml and the files with its secrets.
 *
 * It has two phases. The first asks every question and tests each answer, and changes nothing but for a test message.
 * The second, after one confirmation, creates Quorum's account on Proxmox and saves the files. If it fails, the changes
 * on Proxmox are undone, and the error lists the shell lines for any that could not be.
 *
 * It can be run again, to add a cluster or replace a token, and keeps the rest of the files.
 */
import { listLogGrantLines, logPrivilege } from '../../cluster/access/log-access.ts'
import { getPrivilegeCoverage } from '../../cluster/access/rights.ts'
import type { Env } from '../../config.ts'
import { isOld } from '../../features/doctor/cluster-checks.ts'
import type { Auth } from '../../proxmox/http/credentials.ts'
import type { TrustedNode } from '../../proxmox/http/login.ts'
import { type ApiToken, withSetupClient } from '../../proxmox/setup-client.ts'
import { CliError } from '../cli-error.ts'
import { askForChat } from './chat.ts'
import type { ChatAnswers } from './chat-answers.ts'
import { askForSolo } from './colleagues.ts'
import type { SetupContext, SetupFlags } from './context.ts'
import type { Dialog } from './dialog.ts'
import { ConfigDraft } from './draft.ts'
import { draftChat, draftCluster, draftFirstSettings, draftKey, draftTokens } from './draft-sections.ts'
import { readInstallation } from './installation.ts'
import { askForNodes, type ClusterNodes } from './nodes.ts'
import { askForAccess, requireReadAccess, type TokenSource } from './proxmox-access.ts'
import { provideAccount, readNeededPrivileges } from './proxmox-account.ts'
import { Rollback } from './rollback.ts'
import { saveDraft } from './save.ts'
import { askForScreens, provideScreens } from './screens.ts'
import { textsIn, type WizardTranslate } from './texts.ts'
import { chooseTrust, confirmCertificate } from './trust.ts'

/** Holds every answer, each of them tested. Apart from the test message, nothing has been changed for it yet. */
interface Plan {
  context: SetupContext
  cluster: ClusterNodes
  node: TrustedNode
  access: TokenSource
  wantsScreens: boolean
  chat: ChatAnswers | 'keep'
  draft: ConfigDraft
}

const stopSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** @throws CliError that says what is left changed */
export async function runSetup(flags: SetupFlags, dialog: Dialog, shellEnv: Env): Promise<void> {
  const translate = textsIn(flags.language)
  const context = { flags, dialog, translate, installation: readInstallation(shellEnv, translate) }
  const plan = await askForPlan(context).catch((error) => Promise.reject(describeFailure(error, [], translate)))

  // Stopping now would leave tokens whose secrets are saved nowhere.
  const refuseToStop = (): void => dialog.warn(translate('finishing'))
  for (const signal of stopSignals) process.on(signal, refuseToStop)
  try {
    await applyPlan(plan)
  } finally {
    for (const signal of stopSignals) process.off(signal, refuseToStop)
  }

  reportResult(plan)
}

async function askForPlan(context: SetupContext): Promise<Plan> {
  const { flags, dialog, translate, installation } = context
  for (const warning of installation.warnings) dialog.warn(warning)

  const draft = new ConfigDraft(installation)
  draftKey(draft, context)

  const cluster = await askForNodes(context)
  const node = await confirmCertificate(cluster.online[0], cluster, context)
  const access = await askForAccess(node, cluster, context)
  await requireSupportedVersion(node, access.auth, context)
  draftCluster(draft, cluster, await chooseTrust(cluster, node, access.auth, context), context)

  const chat = await askForChat(context)
  if (chat !== 'keep') draftChat(draft, chat, cluster.name, context)
  if (installation.configText.trim() === '') draftFirstSettings(draft, await askForSolo(chat, context), context)
  else if (flags.solo) draft.set(['approvals', 'solo'], flags.solo)

  const wantsScreens = await askForScreens(node, access, context)

  await dialog.confirmChanges(translate(access.method === 'login' ? 'confirmAccountAndFiles' : 'confirmFiles'))
  return { context, cluster, node, access, wantsScreens, chat, draft }
}

async function requireSupportedVersion(
  node: TrustedNode,
  auth: Auth,
  { dialog, translate }: SetupContext,
): Promise<void> {
  const version = await withSetupClient(node, auth, (client) => client.version())
  if (isOld(version)) throw new CliError(translate('versionOld', { version: version.version }))
  dialog.success(translate('proxmoxConnected', { version: version.version }))
}

function applyPlan({ context, cluster, node, access, wantsScreens, draft }: Plan): Promise<void> {
  const { dialog, translate, installation } = context
  return withSetupClient(node, access.auth, async (client) => {
    const rollback = new Rollback()
    try {
      const tokens =
        access.method === 'login' ? await provideAccount(client, access.validTokens, rollback) : access.tokens
      await requireReadAccess(node, { token: tokens.read }, translate)
      if (wantsScreens) await provideScreens({ node, access, tokens, client, rollback }, context)
      await warnOfMissingPrivileges(node, tokens.act, context)
      await warnOfUnreadableLogs(node, tokens.read, context)

      draftTokens(draft, cluster, tokens, context)
      saveDraft(draft, installation)
      dialog.success(translate('tokensTested', { tokens: [...new Set([tokens.read.id, tokens.act.id])].join(', ') }))
    } catch (error) {
      throw describeFailure(error, await rollback.undoAll(), translate)
    }
  })
}

/** A token may be limited on purpose, so this does not end the setup. */
async function warnOfMissingPrivileges(
  node: TrustedNode,
  token: ApiToken,
  { dialog, translate }: SetupContext,
): Promise<void> {
  const [needed, permissions] = await withSetupClient(node, { token }, (client) =>
    Promise.all([readNeededPrivileges(client), client.permissions()]),
  )

  const granted = new Set(Object.values(permissions).flatMap(Object.keys))
  const missing = needed.filter((privilege) => !granted.has(privilege)).join(', ')
  if (missing) dialog.warn(translate('privilegesMissing', { token: token.id, missing }))
}

/** Only a login can add the privilege. A saved or pasted token works without it. */
async function warnOfUnreadableLogs(
  node: TrustedNode,
  token: ApiToken,
  { dialog, translate }: SetupContext,
): Promise<void> {
  const [permissions, roles] = await withSetupClient(node, { token }, (client) =>
    Promise.all([client.permissions(), client.accessRoles()]),
  )
  if (getPrivilegeCoverage(permissions, '/nodes/{node}', logPrivilege) === 'everywhere') return

  dialog.warn(translate('logsMissing', { token: token.id, lines: listLogGrantLines(token.id, roles).join('\n') }))
}

function describeFailure(error: unknown, remainingLines: string[], translate: WizardTranslate): CliError {
  const cause = error instanceof Error ? error.message : String(error)
  const state = remainingLines.length === 0 ? translate('nothingChanged') : translate('notUndone')
  return new CliError([cause, state, ...remainingLines].join('\n'), { cause: error })
}

function reportResult({ context: { dialog, translate, installation }, chat, draft }: Plan): void {
  const { configPath, envFiles, shellEnv } = installation
  dialog.success(translate('saved', { configPath, envPath: envFiles.map(({ path }) => path).join(', ') }))

  for (const [name, value] of Object.entries(draft.variables)) {
    // The key of the shell is the one that was saved, though perhaps in another encoding.
    const isShadowed = name !== 'QUORUM_KEY' && (shellEnv[name] ?? value) !== value
    if (isShadowed) dialog.warn(translate('shadowed', { name }))
  }

  if (chat !== 'keep') {
    const signInLines = chat.colleagues.map(({ id }) => `quorum web-login ${id}`).join('\n')
    if (chat.platform === 'web' && signInLines) dialog.info(translate('colleaguesSignIn', { lines: signInLines }))
    dialog.info(translate('teamLater'))
  }

  dialog.finish(chat === 'keep' ? translate('keepNext') : translate(`${chat.platform}Next`, { name: chat.admin.id }))
}
