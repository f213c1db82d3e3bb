/**
 * The step of the `quorum setup` wizard that revokes the Proxmox tokens that it replaces. A token whose secret was lost
 * would otherwise keep working for anyone who finds the secret.
 *
 * We only consider the tokens that this installation's `quorum.yaml` named for the cluster. Other installations use the
 * same names, such as `quorum@pve!act`, so we leave a token alone and only warn if it may belong to one of them.
 */
import { dirname } from 'node:path'
import { z } from 'zod'
import { fillReferences } from '../../config/references.ts'
import { readSource } from '../../config/source.ts'
import { observe } from '../../core/observed.ts'
import { shellLine } from '../../core/shell.ts'
import type { SetupClient } from '../../proxmox/setup-client.ts'
import type { SetupContext } from './context.ts'
import type { ClusterNodes } from './nodes.ts'
import type { TokenSource, Tokens } from './proxmox-access.ts'
import { findReusableToken } from './proxmox-account.ts'

export interface ReplacedToken {
  id: string
  /** `false` if the token with this ID on Proxmox may be another installation's. */
  isOurs: boolean
}

const tokenKinds = ['read', 'act'] as const

/** A token in `quorum.yaml`, whatever its secret. */
const NamedToken = z.object({ id: z.string() }).optional().catch(undefined)
const NamedTokens = z.object({
  token: NamedToken,
  tokens: z.object({ read: NamedToken, act: NamedToken, access: NamedToken }).optional().catch(undefined),
})

/**
 * Returns the tokens that `quorum.yaml` names now, and will no longer name after the setup.
 * @param validTokens the saved tokens that Proxmox accepts
 */
export function listReplacedTokens(
  cluster: ClusterNodes,
  access: TokenSource,
  validTokens: Partial<Tokens>,
  context: SetupContext,
): ReplacedToken[] {
  const { configured, online } = cluster
  if (!configured) return []

  const namedIds = readNamedIds(configured, context)
  // The setup never replaces the token `access`.
  const keptIds = [namedIds.access]
  for (const kind of tokenKinds) {
    const keptToken = access.method === 'login' ? findReusableToken(kind, validTokens) : access.tokens[kind]
    keptIds.push(keptToken?.id)
  }

  // The entry may now point to a different Proxmox cluster. A saved token that works there shows that it doesn't. If no
  // secret is left to try, we go by the address.
  const hasSavedSecret = tokenKinds.some((kind) => configured.tokens[kind] !== undefined)
  const hasValidToken = tokenKinds.some((kind) => validTokens[kind] !== undefined)
  const isSameCluster = hasSavedSecret ? hasValidToken : configured.endpoints.includes(online[0].endpoint)

  const replaced = new Map<string, ReplacedToken>()
  for (const kind of tokenKinds) {
    const id = namedIds[kind]
    if (id === undefined || keptIds.includes(id) || replaced.get(id)?.isOurs) continue

    // If Proxmox refuses the saved secret, our token may have been deleted and its name given to another one.
    const isSecretLost = configured.tokens[kind] === undefined
    replaced.set(id, { id, isOurs: validTokens[kind] !== undefined || (isSecretLost && isSameCluster) })
  }
  return [...replaced.values()]
}

/** Reads the token IDs from the file's text, because the loaded configuration omits a token without its secret. */
function readNamedIds(
  configured: NonNullable<ClusterNodes['configured']>,
  { installation }: SetupContext,
): Record<keyof Tokens | 'access', string | undefined> {
  const { config, configText, configPath, env } = installation
  const file = z.object({ clusters: z.array(NamedTokens) }).safeParse(readSource(configText).source?.data)
  const { token, tokens } = file.data?.clusters[config.clusters.indexOf(configured)] ?? {}

  // An ID can be a reference such as `${PVE_TOKEN_ID}`.
  const resolveId = (named: { id: string } | undefined): string | undefined => {
    const { data, findings } = fillReferences(named?.id, { env, folder: dirname(configPath), role: 'tool' })
    return typeof data === 'string' && findings.length === 0 ? data : undefined
  }
  return {
    read: resolveId(tokens?.read ?? token),
    act: resolveId(tokens?.act ?? token),
    access: resolveId(tokens?.access),
  }
}

/**
 * Revokes the replaced tokens that are ours, and warns about each one that is left. Call it once the new tokens have
 * been tested and saved. It doesn't throw, because the setup has succeeded by then.
 */
export async function revokeReplacedTokens(
  replaced: readonly ReplacedToken[],
  newTokens: Tokens,
  client: SetupClient,
  { dialog, translate }: SetupContext,
): Promise<void> {
  for (const { id, isOurs } of replaced) {
    // A new token has the old one's ID if that had already been deleted.
    if (id === newTokens.read.id || id === newTokens.act.id) continue

    const [user = '', name = ''] = id.split('!')
    if (await isTokenGone(user, name, client)) continue

    const line = shellLine`pveum user token remove ${user} ${name}`
    if (!isOurs) {
      dialog.warn(translate('tokenMayBeForeign', { token: id, line }))
      continue
    }

    // Judge by the list of tokens and not by the response, which can be lost after the token has been deleted.
    await observe(client.deleteToken(user, name))
    if (await isTokenGone(user, name, client)) dialog.success(translate('tokenRevoked', { token: id }))
    else dialog.warn(translate('tokenNotRevoked', { token: id, line }))
  }
}

/** Returns whether Proxmox lists the user without the token. It omits the users that our credentials may not see. */
async function isTokenGone(user: string, name: string, client: SetupClient): Promise<boolean> {
  const users = await observe(client.users())
  return users.isKnown && users.value.some(({ id, tokens }) => id === user && !tokens.includes(name))
}
