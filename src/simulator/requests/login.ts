/**
 * Authenticates callers of the simulated API, by API token, login ticket or password. Based on "User Management" in
 * pve-docs, and on `auth.jsonl.gz` and `err.jsonl.gz` in `test/recordings`.
 *
 * An API token is sent with each request as `Authorization: PVEAPIToken=USER!NAME=SECRET`. Logging in with a password
 * yields a ticket instead, which is a signed cookie that is valid for two hours. With a ticket, every call other than
 * GET also needs a CSRF token.
 *
 * Tickets have Proxmox's format, `PVE:USER:HEXTIME::SIGNATURE`, but are signed with an HMAC using the cluster's
 * `ticketKey` instead of with an RSA key.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { PveFault } from '../base/fault.ts'
import type { User } from '../model/access.ts'
import { type ClusterConfig, getVisibleConfig, type NodeContext, type SimNode } from '../model/model.ts'
import { type Auth, isValid } from './permissions.ts'

const TICKET_LIFETIME_SECONDS = 7200
/** How far the clock of the node that issued a ticket may be ahead of ours. */
const CLOCK_SKEW_SECONDS = 300

const hexTime = (now: number) => Math.floor(now).toString(16).toUpperCase().padStart(8, '0')

function sign(config: ClusterConfig, text: string) {
  return createHmac('sha512', config.ticketKey).update(text).digest('base64')
}

function isSigned(config: ClusterConfig, text: string, signature: string) {
  const expected = Buffer.from(sign(config, text))
  const actual = Buffer.from(signature)
  return expected.length === actual.length && timingSafeEqual(expected, actual)
}

/**
 * Returns whether a hex timestamp is neither expired, in the future, nor older than the key, allowing for clock skew.
 */
function isFresh(config: ClusterConfig, hex: string, now: number) {
  const time = Number.parseInt(hex, 16)
  const age = now - time
  return age > -CLOCK_SKEW_SECONDS && age < TICKET_LIFETIME_SECONDS && time > config.ticketKeySince - CLOCK_SKEW_SECONDS
}

export function makeTicket(config: ClusterConfig, userid: string, now: number): string {
  const plain = `PVE:${userid}:${hexTime(now)}`
  return `${plain}::${sign(config, plain)}`
}

/**
 * Returns the ticket's user ID. Returns `undefined` if the ticket is forged, expired or from another cluster, or if the
 * user is disabled or expired.
 */
export function userOfTicket(config: ClusterConfig, ticket: string, now: number): string | undefined {
  const [, plain = '', userid = '', hex = '', signature = ''] = /^(PVE:(\S+):([0-9A-F]{8}))::(\S+)$/.exec(ticket) ?? []
  if (!isSigned(config, plain, signature) || !isFresh(config, hex, now)) return undefined
  const user = config.access.users.get(userid)
  return user && isValid(user, now) ? userid : undefined
}

/**
 * Builds the partial ticket for a login that still needs its second factor. It lists the available kinds of factor, and
 * can't be used for anything else.
 */
export function makeTfaChallenge(config: ClusterConfig, userid: string, now: number): string {
  const plain = `PVE:!tfa!${encodeURIComponent('{"totp":true}')}:${hexTime(now)}`
  // The user ID is signed but not included, so the challenge is only valid when presented for the same user.
  return `${plain}::${sign(config, `${plain}:${userid}`)}`
}

export function isTfaChallenge(config: ClusterConfig, userid: string, challenge: string, now: number): boolean {
  const [, plain = '', hex = '', signature = ''] = /^(PVE:!tfa!\S+:([0-9A-F]{8}))::(\S+)$/.exec(challenge) ?? []
  return isSigned(config, `${plain}:${userid}`, signature) && isFresh(config, hex, now)
}

export function makeCsrfToken(config: ClusterConfig, userid: string, now: number): string {
  return `${hexTime(now)}:${sign(config, `csrf:${hexTime(now)}:${userid}`)}`
}

function isCsrfToken(config: ClusterConfig, userid: string, token: string, now: number): boolean {
  const [, hex = '', signature = ''] = /^([0-9A-F]{8}):(\S+)$/.exec(token) ?? []
  return isSigned(config, `csrf:${hex}:${userid}`, signature) && isFresh(config, hex, now)
}

/**
 * Checks a password. Those of the `pam` realm are stored on the node, and all others in the cluster's configuration.
 */
export function isPassword(node: SimNode, user: User, password: string): boolean {
  const expected = user.userid.endsWith('@pam') ? node.shadow.get(user.userid) : user.password
  return expected !== undefined && expected === password
}

export interface Credentials {
  authorization?: string | undefined
  cookie?: string | undefined
  csrf?: string | undefined
}

/** Builds a 401 error with an empty body. The reason, such as `No ticket`, is only in the status line. */
const unauthorised = (reason: string) => new PveFault(401, reason, { bare: true })

/** Returns the user or token that the credentials belong to. Throws a 401 if they are missing or invalid. */
export function authenticate({ sim, node }: NodeContext, method: string, credentials: Credentials): Auth {
  const config = getVisibleConfig(node)
  const now = sim.clock.now()

  // Since 9.1.5, and in late 8.4 releases, the message no longer reveals what is wrong with the credentials.
  const loginError = (text: string) => unauthorised(sim.pve.version === '7.2' ? text : 'Authentication failed!')
  if (node.restarting) throw unauthorised('Authentication failed!')

  const token = tokenFrom(credentials.authorization)
  if (token !== undefined) return authenticateToken(config, token, now, loginError)

  const ticket = ticketFrom(credentials.cookie)
  if (ticket === undefined) throw unauthorised('No ticket')
  const userid = userOfTicket(config, ticket, now)
  if (userid === undefined) throw loginError('permission denied - invalid PVE ticket')
  if (method !== 'GET' && !isCsrfToken(config, userid, credentials.csrf ?? '', now)) {
    throw unauthorised('Permission denied - invalid csrf token')
  }
  return { userid }
}

/** Extracts the API token from an `Authorization` header. Proxmox also accepts a space instead of the first `=`. */
export function tokenFrom(authorization: string | undefined): string | undefined {
  return /^PVEAPIToken[= ](.*)$/.exec(authorization ?? '')?.[1]
}

function ticketFrom(cookie: string | undefined): string | undefined {
  const value = /(?:^|;\s*)PVEAuthCookie=([^;]*)/.exec(cookie ?? '')?.[1]
  if (value === undefined || value === '') return undefined
  try {
    return decodeURIComponent(value)
  } catch {
    return value
  }
}

function authenticateToken(
  config: ClusterConfig,
  value: string,
  now: number,
  loginError: (text: string) => PveFault,
): Auth {
  // The value looks like `root@pam!bot=SECRET`.
  const [, userid = '', tokenid = '', secret = ''] = /^([^!]+)!([^=]+)=(.+)$/.exec(value) ?? []

  const user = config.access.users.get(userid)
  if (!user) throw loginError(`no such user ('${userid}')`)
  if (!isValid(user, now)) {
    throw loginError(user.enable ? `user '${userid}' access expired` : `user '${userid}' is disabled`)
  }

  const token = user.tokens.get(tokenid)
  if (!token) throw loginError(`no such token '${tokenid}' for user '${userid}'`)
  if (!isValid(token, now)) throw loginError(`user '${userid}', token '${tokenid}' access expired`)
  if (token.secret !== secret) throw loginError('invalid token value!')
  return { userid, tokenid }
}
