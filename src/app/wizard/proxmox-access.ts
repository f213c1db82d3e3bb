/**
 * The step of `quorum setup` that gets access to Proxmox.
 *
 * Quorum uses two API tokens: `read` for the bot and `act` for workers. The person can log in once, so that the setup
 * creates both later; the password is not saved. Or they paste one token, which then serves as both, or keep the saved
 * tokens if Proxmox still accepts them.
 */
import { Secret } from '../../core/secret.ts'
import { shellOptions } from '../../core/shell.ts'
import { missingAudits } from '../../features/doctor/cluster-checks.ts'
import { PveError } from '../../proxmox/errors/errors.ts'
import type { Auth } from '../../proxmox/http/credentials.ts'
import { sendPassword, sendSecondFactor, type TrustedNode } from '../../proxmox/http/login.ts'
import { type ApiToken, withSetupClient } from '../../proxmox/setup-client.ts'
import { CliError } from '../cli-error.ts'
import { type AccessContext, readToken, refuseWith, type SetupContext } from './context.ts'
import type { ClusterNodes } from './nodes.ts'
import type { TextName, WizardTranslate } from './texts.ts'

/** `USER@REALM!NAME`, such as `quorum@pve!read`. */
const tokenIdPattern = /^[^\s:/!=$]+@[A-Za-z][\w.-]*![A-Za-z][\w.-]+$/

export interface Tokens {
  read: ApiToken
  act: ApiToken
}

/** Where the tokens come from. `auth` serves the requests of the setup itself. */
export type TokenSource =
  | { method: 'login'; auth: Auth; validTokens: Partial<Tokens> }
  | { method: 'token' | 'keep'; auth: Auth; tokens: Tokens }

/** Asks for the credentials and tests them. It changes nothing on Proxmox. */
export async function askForAccess(
  node: TrustedNode,
  cluster: ClusterNodes,
  context: SetupContext,
): Promise<TokenSource> {
  const { flags, dialog, translate } = context
  if (flags.tokenId) return askForToken(node, context)

  const validTokens = await findValidTokens(node, cluster, context)
  if (flags.password) return { method: 'login', auth: await logIn(node, context), validTokens }

  const login = { value: 'login', label: translate('methodLogin', { user: readLoginUser(context) }) } as const
  const token = { value: 'token', label: translate('methodToken') } as const
  const keep = { value: 'keep', label: translate('methodKeep') } as const
  const { read, act } = validTokens
  const method = await dialog.choose<TokenSource['method']>(
    translate('method'),
    read && act ? [keep, login, token] : [login, token],
  )

  if (method === 'keep' && read && act) return { method, auth: { token: read }, tokens: { read, act } }
  if (method === 'token') return askForToken(node, context)
  return { method: 'login', auth: await logIn(node, context), validTokens }
}

async function findValidTokens(
  node: TrustedNode,
  { configured }: ClusterNodes,
  { dialog, translate }: SetupContext,
): Promise<Partial<Tokens>> {
  const valid: Partial<Tokens> = {}
  for (const kind of ['read', 'act'] as const) {
    const token = configured?.tokens[kind]
    if (!token) continue

    try {
      await withSetupClient(node, { token }, (client) => client.version())
      valid[kind] = token
    } catch (error) {
      if (!isUnauthorized(error)) throw error
      dialog.warn(translate('savedTokenRefused', { token: token.id }))
    }
  }
  return valid
}

export function readLoginUser({ flags: { user = 'root' } }: AccessContext): string {
  return user.includes('@') ? user : `${user}@pam`
}

export async function logIn(node: TrustedNode, context: AccessContext): Promise<Auth> {
  const { flags, dialog, translate } = context
  const user = readLoginUser(context)
  const question = {
    message: translate('password', { user }),
    flag: '--password (PVE_ROOT_PASSWORD)',
    answer: flags.password,
  }

  const { password, needsSecondFactor } = await dialog.askSecret(question, async (typed) => {
    const login = await sendPassword(node, user, typed).catch(explainRefusal(translate, 'passwordRefused'))
    return { password: typed, needsSecondFactor: login.needsSecondFactor }
  })
  if (!needsSecondFactor) return { root: { user, password: new Secret(password) } }

  return dialog.askSecret({ message: translate('secondFactor'), flag: '--tfa', answer: flags.tfa }, async (code) => {
    // Each attempt gets a new challenge, because one can expire while the person looks for the code.
    const challenge = await sendPassword(node, user, password)
    const { ticket } = await sendSecondFactor(node, user, challenge.ticket, code).catch(
      explainRefusal(translate, 'secondFactorRefused'),
    )
    return { root: { user, password: ticket } }
  })
}

export async function askForToken(
  node: TrustedNode,
  { flags, dialog, translate }: AccessContext,
): Promise<TokenSource> {
  const id = await dialog.ask(
    { message: translate('tokenId'), flag: '--token-id', answer: flags.tokenId },
    async (typed) => {
      if (!tokenIdPattern.test(typed)) throw new CliError(translate('tokenIdMalformed'))
      return typed
    },
  )

  const question = {
    message: translate('tokenSecret'),
    flag: '--token-secret (PVE_TOKEN_SECRET)',
    answer: flags.tokenSecret,
  }
  return dialog.askSecret(question, async (pasted) => {
    // People also paste the whole header, `PVEAPIToken=ID=SECRET`.
    const secret = readToken(pasted.replace('PVEAPIToken=', '').replace(`${id}=`, ''), translate)
    const token = { id, secret: new Secret(secret) }
    await requireReadAccess(node, { token }, translate)
    return { method: 'token', auth: { token }, tokens: { read: token, act: token } }
  })
}

/** Proxmox answers an account without permissions with empty lists, so a request that succeeds proves too little. */
export async function requireReadAccess(node: TrustedNode, auth: Auth, translate: WizardTranslate): Promise<void> {
  const permissions = await withSetupClient(node, auth, (client) => client.permissions()).catch(
    explainRefusal(translate, 'tokenRefused'),
  )
  if (missingAudits(permissions).length === 0) return

  const id = 'token' in auth ? auth.token.id : (auth.root.user ?? '')
  const [user = ''] = id.split('!')
  const accounts = id === user ? { users: user } : { users: user, tokens: id }
  const line = `pveum acl modify / ${shellOptions({ ...accounts, roles: 'PVEAuditor' })}`
  throw new CliError(translate('tokenCannotRead', { token: id, line }))
}

const isUnauthorized = (error: unknown): boolean => error instanceof PveError && error.status === 401

const explainRefusal =
  (translate: WizardTranslate, unauthorized: TextName<'why'>) =>
  (error: unknown): never =>
    refuseWith(translate, isUnauthorized(error) ? unauthorized : 'proxmoxFailed')(error)
