/**
 * The step of `quorum setup` that lets Quorum show the screens of VMs.
 *
 * That needs the privilege VM.Console, which also allows typing. So it is given only after a yes, only to the token
 * `act`, and a no never takes it away.
 */
import { describeConsoleGrantTo, hasConsolePrivilege } from '../../cluster/access/console.ts'
import type { TrustedNode } from '../../proxmox/http/login.ts'
import { type ApiToken, type SetupClient, withSetupClient } from '../../proxmox/setup-client.ts'
import { CliError } from '../cli-error.ts'
import type { SetupContext } from './context.ts'
import type { TokenSource, Tokens } from './proxmox-access.ts'
import { provideConsolePrivilege } from './proxmox-account.ts'
import type { Rollback } from './rollback.ts'

/** Asks only if the answer can change something. No comes first, so a setup without questions gives nothing. */
export async function askForScreens(
  node: TrustedNode,
  access: TokenSource,
  { flags, dialog, translate }: SetupContext,
): Promise<boolean> {
  if (flags.screens !== undefined) return flags.screens
  if (access.method !== 'login') return false

  // A token that the bot shares is replaced by two new ones, so its privileges say nothing.
  const { read, act } = access.validTokens
  if (act && act.id !== read?.id && (await canUseConsoles(node, act))) return false

  const answer = await dialog.choose(translate('screens'), [
    { value: 'no', label: translate('screensNo') },
    { value: 'yes', label: translate('screensYes') },
  ])
  return answer === 'yes'
}

interface Account {
  node: TrustedNode
  access: TokenSource
  tokens: Tokens
  client: SetupClient
  rollback: Rollback
}

/** Only a login can add the privilege. @throws CliError if the bot's token has it afterwards */
export async function provideScreens(
  { node, access, tokens: { read, act }, client, rollback }: Account,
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
