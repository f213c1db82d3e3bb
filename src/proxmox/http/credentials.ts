import { z } from 'zod'
import { Secret } from '../../core/secret.ts'
import { BadReply, type Method, PveError, TfaRequired } from '../errors/errors.ts'
import { Flag, parseReply } from '../replies/parse.ts'
import type { Reply } from '../replies/reply.ts'

/** An API token, or an account and its password for the few calls that Proxmox refuses to tokens. */
export type Auth =
  | { token: { id: string; secret: Secret | string } }
  | { root: { password: Secret | string; user?: string | undefined } }

/** Authenticates the requests of one client. */
export interface Credentials {
  readonly identity: { user: string; tokenid?: string }
  /** Logs in if necessary. Fails as `Login` does, or with `TfaRequired`. */
  session(): Promise<Session>
  /** Called when Proxmox has refused the session. True if `session()` can return another one. */
  discard(session: Session): boolean
  /** Removes our secrets from a text of Proxmox. */
  redact(text: string): string
}

/** A token, or the ticket of a login. */
export interface Session {
  headers(method: Method): Record<string, string>
}

/** Posts to /access/ticket. */
export type Login = (params: { username: string; password: string }) => Promise<Reply>

export function createCredentials(auth: Auth, login: Login, now: () => number): Credentials {
  return 'token' in auth ? tokenCredentials(auth.token) : ticketCredentials(auth.root, login, now)
}

function tokenCredentials(token: { id: string; secret: Secret | string }): Credentials {
  // The name of a user can be an e-mail address: the realm follows the last @.
  const [, user, tokenid] = /^([^\s!]+@[^\s!@]+)!([^\s!=]+)$/.exec(token.id) ?? []
  if (user === undefined || tokenid === undefined) {
    throw new TypeError('a token id is user@realm!name, such as quorum@pve!bot')
  }

  const secret = Secret.of(token.secret)
  const session: Session = { headers: () => ({ authorization: `PVEAPIToken=${token.id}=${secret.reveal()}` }) }
  return {
    identity: { user, tokenid },
    session: async () => session,
    discard: () => false,
    redact: (text) => removeSecrets(text, [secret.reveal()]),
  }
}

/** A shorter secret, such as `root`, is also a common word: if it were missing in the text, everybody could guess it. */
const minRemovedLength = 8

export const removeSecrets = (text: string, secrets: readonly string[]): string =>
  secrets
    .filter((secret) => secret.length >= minRemovedLength)
    .reduce((rest, secret) => rest.replaceAll(secret, '[secret]'), text)

/** A ticket is valid for two hours, or until the cluster changes its key. It is renewed after one hour. */
const ticketValidMs = 2 * 60 * 60_000
const renewAfterMs = ticketValidMs / 2

export const TicketReply = z.object({
  ticket: z.string().min(1),
  CSRFPreventionToken: z.string().optional(),
  NeedTFA: Flag,
})

interface Ticket extends Session {
  text: Secret
  csrf: Secret
  issuedAtMs: number
}

function ticketCredentials(
  account: { password: Secret | string; user?: string | undefined },
  login: Login,
  now: () => number,
): Credentials {
  const user = account.user ?? 'root@pam'
  const password = Secret.of(account.password)
  let current: Ticket | undefined
  let pendingLogin: Promise<Ticket> | undefined

  async function logIn(): Promise<Ticket> {
    if (current === undefined || now() - current.issuedAtMs >= ticketValidMs) return requestTicket(password)
    try {
      return await requestTicket(current.text)
    } catch (error) {
      // The cluster may have changed its key.
      if (error instanceof PveError && error.status === 401) return requestTicket(password)
      throw error
    }
  }

  /** @param proof the password, or a ticket that is still valid */
  async function requestTicket(proof: Secret): Promise<Ticket> {
    const issuedAtMs = now()
    const reply = await login({ username: user, password: proof.reveal() })
    const { ticket, NeedTFA, CSRFPreventionToken } = parseReply(TicketReply, reply)
    if (NeedTFA || ticket.startsWith('PVE:!tfa!')) throw new TfaRequired(user)
    if (!CSRFPreventionToken) throw new BadReply(reply, 'missing', 'data.CSRFPreventionToken')
    return createTicket(ticket, CSRFPreventionToken, issuedAtMs)
  }

  return {
    identity: { user },
    async session() {
      if (current !== undefined && now() - current.issuedAtMs < renewAfterMs) return current

      pendingLogin ??= logIn().finally(() => {
        pendingLogin = undefined
      })
      current = await pendingLogin
      return current
    },
    discard(session) {
      if (session === current) current = undefined
      return true
    },
    redact(text) {
      const secrets = current ? [password, current.text, current.csrf] : [password]
      const revealed = secrets.map((secret) => secret.reveal())
      return removeSecrets(text, revealed)
    },
  }
}

function createTicket(ticket: string, csrfToken: string, issuedAtMs: number): Ticket {
  const text = new Secret(ticket)
  const csrf = new Secret(csrfToken)
  return {
    text,
    csrf,
    issuedAtMs,
    headers(method) {
      const cookie = `PVEAuthCookie=${encodeURIComponent(text.reveal())}`
      if (method === 'GET') return { cookie }
      return { cookie, CSRFPreventionToken: csrf.reveal() }
    },
  }
}
