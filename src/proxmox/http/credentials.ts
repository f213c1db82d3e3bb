/**
 * Authenticates requests to Proxmox, with either an API token or a password.
 *
 * A token is just a fixed header. A password is exchanged at `/access/ticket` for a ticket, which we send as a cookie,
 * and a CSRF token, which all methods except `GET` also require. A ticket is valid for two hours, and we renew it by
 * sending it in place of the password. Concurrent calls that need a ticket share one login.
 */
import { z } from 'zod'
import { Secret } from '../../core/secret.ts'
import { BadReply, type Method, PveError, TfaRequired } from '../errors/errors.ts'
import { Flag, parseReply } from '../replies/parse.ts'
import type { ApiReply } from '../replies/reply.ts'

/** An API token, or an account and its password for the few calls that Proxmox doesn't allow for tokens. */
export type Auth =
  | { token: { id: string; secret: Secret | string } }
  | { root: { password: Secret | string; user?: string | undefined } }

/** Authenticates the requests of one client. */
export interface Credentials {
  readonly identity: { user: string; tokenid?: string }
  /** Returns a session, logging in if necessary. Throws the errors of `Login`, or `TfaRequired`. */
  session(): Promise<Session>
  /** Call this when Proxmox has rejected the session. Returns whether `session()` can provide a new one. */
  discard(session: Session): boolean
  /** Removes our secrets from a text that came from Proxmox. */
  redact(text: string): string
}

/** Provides the authentication headers for an API token or a login ticket. */
export interface Session {
  headers(method: Method): Record<string, string>
}

/** Sends the login request, `POST /access/ticket`. */
export type Login = (params: { username: string; password: string }) => Promise<ApiReply>

export function createCredentials(auth: Auth, login: Login, now: () => number): Credentials {
  return 'token' in auth ? createTokenCredentials(auth.token) : createTicketCredentials(auth.root, login, now)
}

function createTokenCredentials(token: { id: string; secret: Secret | string }): Credentials {
  // Split an ID like `quorum@pve!bot`. The user name may be an email address, so the realm follows the last `@`.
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

/**
 * The shortest secret that we redact. A short one such as `root` may also be a common word, and blanking it out of a
 * well-known message would reveal it.
 */
const minRedactedLength = 8

export const removeSecrets = (text: string, secrets: readonly string[]): string =>
  secrets
    .filter((secret) => secret.length >= minRedactedLength)
    .reduce((rest, secret) => rest.replaceAll(secret, '[secret]'), text)

/** How long a ticket is valid, unless the cluster changes its key first. We renew it halfway through. */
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

function createTicketCredentials(
  account: { password: Secret | string; user?: string | undefined },
  login: Login,
  now: () => number,
): Credentials {
  const user = account.user ?? 'root@pam'
  const password = Secret.of(account.password)
  let currentTicket: Ticket | undefined
  let pendingLogin: Promise<Ticket> | undefined

  /** Renews the current ticket if it is still valid, and otherwise logs in with the password. */
  async function logIn(): Promise<Ticket> {
    if (currentTicket === undefined || now() - currentTicket.issuedAtMs >= ticketValidMs) return requestTicket(password)
    try {
      return await requestTicket(currentTicket.text)
    } catch (error) {
      // The ticket was rejected, perhaps because the cluster has changed its key, so fall back to the password.
      if (error instanceof PveError && error.status === 401) return requestTicket(password)
      throw error
    }
  }

  /** @param proof The password, or a ticket that is still valid. */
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
      if (currentTicket !== undefined && now() - currentTicket.issuedAtMs < renewAfterMs) return currentTicket

      pendingLogin ??= logIn().finally(() => {
        pendingLogin = undefined
      })
      currentTicket = await pendingLogin
      return currentTicket
    },
    discard(session) {
      if (session === currentTicket) currentTicket = undefined
      return true
    },
    redact(text) {
      const secrets = currentTicket ? [password, currentTicket.text, currentTicket.csrf] : [password]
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
