/**
 * The step of the `quorum setup` wizard that gets access to Proxmox.
 *
 * Quorum uses two API tokens: `read` for the bot and `act` for the workers. The user has three ways to provide them:
 *
 * - `login`: log in once, so that the wizard can create both tokens later. The password isn't saved.
 * - `token`: paste a single token, which is then used for both.
 * - `keep`: keep the saved tokens, if Proxmox still accepts them.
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

/** Matches a token ID of the form `USER@REALM!NAME`, such as `quorum@pve!read`. */
const tokenIdPattern = /^[^\s:/!=$]+@[A-Za-z][\w.-]*![A-Za-z][\w.-]+$/

export interface Tokens {
  read: ApiToken
  act: ApiToken
}

/** How the tokens will be obtained. `auth` is what the wizard uses for its own requests. */
export type TokenSource =
  | { method: 'login'; auth: Auth; validTokens: Partial<Tokens> }
  | { method: 'token' | 'keep'; auth: Auth; tokens: Tokens }

/** Asks for credentials and verifies them, without changing anything on Proxmox. */
export async function askForAccess(
  node: TrustedNode,
  validTokens: Partial<Tokens>,
  context: SetupContext,
): Promise<TokenSource> {
  const { flags, dialog, translate } = context
  if (flags.tokenId) return askForToken(node, context)
  if (flags.password) return { method: 'login', auth: await logIn(node, context), validTokens }

  const loginChoice = { value: 'login', label: translate('methodLogin', { user: readLoginUser(context) }) } as const
  const tokenChoice = { value: 'token', label: translate('methodToken') } as const
  const keepChoice = { value: 'keep', label: translate('methodKeep') } as const
  const { read, act } = validTokens
  const method = await dialog.choose<TokenSource['method']>(
    translate('method'),
    read && act ? [keepChoice, loginChoice, tokenChoice] : [loginChoice, tokenChoice],
  )

  if (method === 'keep' && read && act) return { method, auth: { token: read }, tokens: { read, act } }
  if (method === 'token') return askForToken(node, context)
  return { method: 'login', auth: await logIn(node, context), validTokens }
}

/** Returns the saved tokens that Proxmox still accepts, and warns about those that it rejects. */
export async function findValidTokens(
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

/** Asks for the password and, if the account needs one, a second factor. Returns credentials for later requests. */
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
    // Request a new challenge for each attempt, because the old one can expire while the user looks for the code.
    const challenge = await sendPassword(node, user, password)
    const { ticket } = await sendSecondFactor(node, user, challenge.ticket, code).catch(
      explainRefusal(translate, 'secondFactorRefused'),
    )
    // Later requests use the resulting ticket in place of the password.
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
    // Accept the whole header value too, which users sometimes paste: `PVEAPIToken=ID=SECRET`.
    const secret = readToken(pasted.replace('PVEAPIToken=', '').replace(`${id}=`, ''), translate)
    const token = { id, secret: new Secret(secret) }
    await requireReadAccess(node, { token }, translate)
    return { method: 'token', auth: { token }, tokens: { read: token, act: token } }
  })
}

/**
 * Throws unless the credentials can read the whole cluster. The error includes the shell command that grants access.
 *
 * We check the permissions explicitly, because Proxmox responds to an account without any with empty lists rather than
 * an error.
 */
export async function requireReadAccess(node: TrustedNode, auth: Auth, translate: WizardTranslate): Promise<void> {
  const permissions = await withSetupClient(node, auth, (client) => client.permissions()).catch(
    explainRefusal(translate, 'tokenRefused'),
  )
  if (missingAudits(permissions).length === 0) return

  const id = 'token' in auth ? auth.token.id : (auth.root.user ?? '')
  const [user = ''] = id.split('!')
  // A token (`user@realm!name`) can't have more privileges than its user, so grant the role to both.
  const accounts = id === user ? { users: user } : { users: user, tokens: id }
  const grantCommand = `pveum acl modify / ${shellOptions({ ...accounts, roles: 'PVEAuditor' })}`
  throw new CliError(translate('tokenCannotRead', { token: id, line: grantCommand }))
}

const isUnauthorized = (error: unknown): boolean => error instanceof PveError && error.status === 401

/** Returns a `catch` handler that throws a `CliError`, with the given text for a 401 and a generic one otherwise. */
const explainRefusal =
  (translate: WizardTranslate, unauthorized: TextName<'why'>) =>
  (error: unknown): never =>
    refuseWith(translate, isUnauthorized(error) ? unauthorized : 'proxmoxFailed')(error)
