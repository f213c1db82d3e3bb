/**
 * The `quorum setup` wizard, which connects Quorum to a Proxmox cluster and a chat platform, and writes `quorum.yaml`
 * and the environment files with its secrets. It has two phases:
 *
 * 1. `askForPlan` asks all questions and verifies each answer. It changes nothing, apart from posting a test message.
 * 2. After one confirmation, `applyPlan` creates Quorum's account on Proxmox and saves the files. If that fails, we
 *    undo the changes on Proxmox, and the error lists shell commands for any that we couldn't undo. Once the
 *    files are saved, we revoke the tokens that they no longer name.
 *
 * The wizard can be run again to add a cluster or replace a token. It preserves the rest of the files.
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
import { askForAccess, findValidTokens, requireReadAccess, type TokenSource, type Tokens } from './proxmox-access.ts'
import { provideAccount, readNeededPrivileges } from './proxmox-account.ts'
import { listReplacedTokens, type ReplacedToken, revokeReplacedTokens } from './replaced-tokens.ts'
import { Rollback } from './rollback.ts'
import { saveDraft } from './save.ts'
import { askForScreens, provideScreens } from './screens.ts'
import { textsIn, type WizardTranslate } from './texts.ts'
import { chooseTrust, confirmCertificate } from './trust.ts'

/** All of the user's verified answers, which haven't been applied yet. */
interface Plan {
  context: SetupContext
  cluster: ClusterNodes
  node: TrustedNode
  access: TokenSource
  replacedTokens: ReplacedToken[]
  /** Whether to grant the privilege that lets Quorum show VM screens in the chat. */
  wantsScreens: boolean
  chat: ChatAnswers | 'keep'
  draft: ConfigDraft
}

const stopSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/**
 * Runs the wizard.
 *
 * @throws CliError that says which changes remain, if any
 */
export async function runSetup(flags: SetupFlags, dialog: Dialog, shellEnv: Env): Promise<void> {
  const translate = textsIn(flags.language)
  const context = { flags, dialog, translate, installation: readInstallation(shellEnv, translate) }
  const plan = await askForPlan(context).catch((error) => Promise.reject(describeFailure(error, [], translate)))

  // Ignore stop signals from here on. Stopping now could leave tokens on Proxmox whose secrets aren't saved anywhere.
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
  // Add `QUORUM_KEY`, the key that signs Quorum's stored data, if the installation still needs one.
  draftKey(draft, context)

  const cluster = await askForNodes(context)
  const node = await confirmCertificate(cluster.online[0], cluster, context)
  const validTokens = await findValidTokens(node, cluster, context)
  const access = await askForAccess(node, validTokens, context)
  await requireSupportedVersion(node, access.auth, context)
  draftCluster(draft, cluster, await chooseTrust(cluster, node, access.auth, context), context)

  const chat = await askForChat(context)
  if (chat !== 'keep') draftChat(draft, chat, cluster.name, context)
  // A new configuration gets default settings. In an existing one, we only change `solo` (how an admin confirms a risky
  // change when nobody else can approve it) if the flag asks for it.
  if (installation.configText.trim() === '') draftFirstSettings(draft, await askForSolo(chat, context), context)
  else if (flags.solo) draft.set(['approvals', 'solo'], flags.solo)

  const wantsScreens = await askForScreens(node, access, context)

  const replacedTokens = listReplacedTokens(cluster, access, validTokens, context)
  const revokedIds = replacedTokens.filter(({ isOurs }) => isOurs).map(({ id }) => id)
  if (revokedIds.length > 0) dialog.info(translate('tokensToRevoke', { tokens: revokedIds.join(', ') }))

  await dialog.confirmChanges(translate(access.method === 'login' ? 'confirmAccountAndFiles' : 'confirmFiles'))
  return { context, cluster, node, access, replacedTokens, wantsScreens, chat, draft }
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

function applyPlan({ context, cluster, node, access, replacedTokens, wantsScreens, draft }: Plan): Promise<void> {
  const { dialog, translate, installation } = context
  return withSetupClient(node, access.auth, async (client) => {
    const rollback = new Rollback()
    let tokens: Tokens
    try {
      tokens = access.method === 'login' ? await provideAccount(client, access.validTokens, rollback) : access.tokens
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

    await revokeReplacedTokens(replacedTokens, tokens, client, context)
  })
}

/**
 * Warns if the token is missing privileges that commands need. This isn't an error, since it may be limited on purpose.
 */
async function warnOfMissingPrivileges(
  node: TrustedNode,
  token: ApiToken,
  { dialog, translate }: SetupContext,
): Promise<void> {
  const [needed, permissions] = await withSetupClient(node, { token }, (client) =>
    Promise.all([readNeededPrivileges(client), client.permissions()]),
  )

  // `permissions` is keyed by path and then by privilege. A privilege on any path counts.
  const granted = new Set(Object.values(permissions).flatMap(Object.keys))
  const missing = needed.filter((privilege) => !granted.has(privilege)).join(', ')
  if (missing) dialog.warn(translate('privilegesMissing', { token: token.id, missing }))
}

/**
 * Warns if the token can't read the nodes' system logs. We can only add that privilege after a login, and a saved or
 * pasted token is usable without it.
 */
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
  const changesNote = remainingLines.length === 0 ? translate('nothingChanged') : translate('notUndone')
  return new CliError([cause, changesNote, ...remainingLines].join('\n'), { cause: error })
}

/** Prints where the files were saved, warns about shell variables that override them, and says what to do next. */
function reportResult({ context: { dialog, translate, installation }, chat, draft }: Plan): void {
  const { configPath, envFiles, shellEnv } = installation
  dialog.success(translate('saved', { configPath, envPath: envFiles.map(({ path }) => path).join(', ') }))

  for (const [name, value] of Object.entries(draft.variables)) {
    // Skip `QUORUM_KEY`, because the shell's key is the one that we saved, although perhaps in another encoding.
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
