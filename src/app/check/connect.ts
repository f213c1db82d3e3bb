/**
 * Connects `quorum check` to a single node, using the same steps as `quorum setup`. The certificate is confirmed before
 * any password or token is sent. That node reports on the whole cluster, so we never contact another address.
 */
import { createProxmox } from '../../proxmox/client.ts'
import { readCertificate } from '../../proxmox/http/certificate.ts'
import type { Auth } from '../../proxmox/http/credentials.ts'
import type { TrustedNode } from '../../proxmox/http/login.ts'
import { CliError } from '../cli-error.ts'
import type { AccessContext } from '../wizard/context.ts'
import { connectTimeoutMs, type OnlineNode, readAddress } from '../wizard/nodes.ts'
import { askForToken, logIn, readLoginUser, requireReadAccess } from '../wizard/proxmox-access.ts'
import { confirmCertificate } from '../wizard/trust.ts'

/**
 * Returns a Proxmox client that only has read methods.
 * @throws CliError with the cause and what to do about it
 */
export async function connectReadOnly(
  address: string | undefined,
  context: AccessContext,
): Promise<ReturnType<typeof createProxmox>> {
  const node = await confirmCertificate(await askForNode(address, context), {}, context)
  const auth = await askForAuth(node, context)
  return createProxmox({ cluster: node.endpoint, endpoints: [node.endpoint], tls: node.tls, auth })
}

function askForNode(address: string | undefined, { dialog, translate }: AccessContext): Promise<OnlineNode> {
  return dialog.ask({ message: translate('node'), flag: 'ADDRESS', answer: address }, async (typed) => {
    const endpoint = readAddress(typed.trim(), translate)
    const certificate = await readCertificate(endpoint, connectTimeoutMs)
    if ('why' in certificate) throw new CliError(translate('nodeSilent', { endpoint, why: certificate.why }))
    return { endpoint, certificate }
  })
}

/** Asks for a password or an API token. The user chooses which, unless a command-line flag has already decided it. */
async function askForAuth(node: TrustedNode, context: AccessContext): Promise<Auth> {
  const { flags, dialog, translate } = context
  const choices = [
    { value: 'login', label: translate('methodLogin', { user: readLoginUser(context) }) },
    { value: 'token', label: translate('methodToken') },
  ] as const
  const isChosenByFlags = Boolean(flags.tokenId || flags.password)
  const usesToken = isChosenByFlags ? flags.tokenId : (await dialog.choose(translate('method'), choices)) === 'token'
  if (usesToken) return (await askForToken(node, context)).auth

  const auth = await logIn(node, context)
  await requireReadAccess(node, auth, translate)
  return auth
}
