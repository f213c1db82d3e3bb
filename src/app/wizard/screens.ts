/**
 * The step of the `quorum setup` wizard that lets Quorum show VM screens in the chat.
 *
 * This needs the `VM.Console` privilege, which also allows typing into the VM. So we only grant it if the user
 * explicitly agrees, and only to the workers' `act` token, never to the bot's `read` token. Answering no doesn't revoke
 * it.
 */
import { describeConsoleGrantTo, hasConsolePrivilege } from '../../cluster/access/console.ts'
import type { TrustedNode } from '../../proxmox/http/login.ts'
import { type ApiToken, type SetupClient, withSetupClient } from '../../proxmox/setup-client.ts'
import { CliError } from '../cli-error.ts'
import type { SetupContext } from './context.ts'
import type { TokenSource, Tokens } from './proxmox-access.ts'
import { provideConsolePrivilege } from './proxmox-account.ts'
import type { Rollback } from './rollback.ts'

/**
 * Returns whether to enable screens. We only ask if the answer could change anything. "No" is the first choice, so a
 * non-interactive setup grants nothing by default.
 */
export async function askForScreens(
  node: TrustedNode,
  access: TokenSource,
  { flags, dialog, translate }: SetupContext,
): Promise<boolean> {
  if (flags.screens !== undefined) return flags.screens
  if (access.method !== 'login') return false

  // Don't ask if `act` has the privilege already, unless it is also the `read` token. Such a shared token is about to
  // be replaced by two new ones.
  const { read, act } = access.validTokens
  if (act && act.id !== read?.id && (await canUseConsoles(node, act))) return false

  const answer = await dialog.choose(translate('screens'), [
    { value: 'no', label: translate('screensNo') },
    { value: 'yes', label: translate('screensYes') },
  ])
  return answer === 'yes'
}

interface ScreenSetup {
  node: TrustedNode
  access: TokenSource
  tokens: Tokens
  client: SetupClient
  rollback: Rollback
}

/**
 * Grants the privilege if the user logged in, which is the only case in which we can, and reports whether screens now
 * work.
 *
 * @throws CliError if the bot's `read` token ends up with the privilege too
 */
export async function provideScreens(
  { node, access, tokens: { read, act }, client, rollback }: ScreenSetup,
  { dialog, translate }: SetupContext,
): Promise<void> {
  if (access.method === 'login') {
    await provideConsolePrivilege(client, rollback)
    if (await canUseConsoles(node, read)) throw new CliError(translate('screensReachBot', { token: read.id }))
  }

  const token = act.id
  if (await canUseConsoles(node, act)) dialog.success(translate('screensOn', { token }))
  else if (token === read.id) dialog.warn(translate('screensNeedTwoTokens', { token }))
  else dialog.warn(translate('screensNeedLogin', { token, lines: describeConsoleGrantTo(token) }))
}

const canUseConsoles = async (node: TrustedNode, token: ApiToken): Promise<boolean> =>
  hasConsolePrivilege(await withSetupClient(node, { token }, (client) => client.permissions()))
