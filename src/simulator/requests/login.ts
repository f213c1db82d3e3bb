/**
 * Authentication: API tokens, tickets with their CSRF tokens, passwords. Source: pve-docs "User Management" and
 * test/recordings/auth.jsonl.gz, err.jsonl.gz.
 *
 * An API token is sent with each request as `Authorization: PVEAPIToken=USER!NAME=SECRET`. A login with a password
 * gives a ticket instead: a signed cookie that is valid for two hours. With a ticket, every call other than GET also
 * needs the CSRF token.
 *
 * Tickets have Proxmox's format, but are signed with an HMAC of the cluster's `ticketKey` instead of an RSA key.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { PveFault } from '../base/fault.ts'
import type { User } from '../model/access.ts'
import { type ClusterConfig, getVisibleConfig, type NodeContext, type SimNode } from '../model/model.ts'
import { type Auth, isValid } from './permissions.ts'

const TICKET_LIFETIME_SECONDS = 7200
/** How far the clock of the node that made a ticket may be ahead. */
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

function isFresh(config: ClusterConfig, hex: string, now: number) {
  const time = Number.parseInt(hex, 16)
  const age = now - time
  return age > -CLOCK_SKEW_SECONDS && age < TICKET_LIFETIME_SECONDS && time > config.ticketKeySince - CLOCK_SKEW_SECONDS
}

export function makeTicket(config: ClusterConfig, userid: string, now: number): string {
  const plain = `PVE:${userid}:${hexTime(now)}`
  return `${plain}::${sign(config, plain)}`
}

/** The user of a ticket, unless it is forged, too old or of another cluster, or the user is disabled. */
export function userOfTicket(config: ClusterConfig, ticket: string, now: number): string | undefined {
  const [, plain = '', userid = '', hex = '', signature = ''] = /^(PVE:(\S+):([0-9A-F]{8}))::(\S+)$/.exec(ticket) ?? []
  if (!isSigned(config, plain, signature) || !isFresh(config, hex, now)) return undefined
  const user = config.access.users.get(userid)
  return user && isValid(user, now) ? userid : undefined
}

/** The ticket of a login that still lacks its second factor. It names the kinds of factors, and opens nothing else. */
export function makeTfaChallenge(config: ClusterConfig, userid: string, now: number): string {
  const plain = `PVE:!tfa!${encodeURIComponent('{"totp":true}')}:${hexTime(now)}`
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

/** Passwords of the realm pam are on the node, the others in the cluster's configuration. */
export function isPassword(node: SimNode, user: User, password: string): boolean {
  const expected = user.userid.endsWith('@pam') ? node.shadow.get(user.userid) : user.password
  return expected !== undefined && expected === password
}

export interface Credentials {
  authorization?: string | undefined
  cookie?: string | undefined
  csrf?: string | undefined
}

/** `No ticket`, `Authentication failed!`…: the reason phrase alone, the body is empty. */
const unauthorised = (reason: string) => new PveFault(401, reason, { bare: true })

/** Throws 401. */
export function authenticate({ sim, node }: NodeContext, method: string, credentials: Credentials): Auth {
  const config = getVisibleConfig(node)
  const now = sim.clock.now()

  // Since 9.1.5, and in late releases of 8.4, the text does not say what is wrong with the login.
  const refuse = (text: string) => unauthorised(sim.pve.version === '7.2' ? text : 'Authentication failed!')
  if (node.restarting) throw unauthorised('Authentication failed!')

  const token = tokenFrom(credentials.authorization)
  if (token !== undefined) return authenticateToken(config, token, now, refuse)

  const ticket = ticketFrom(credentials.cookie)
  if (ticket === undefined) throw unauthorised('No ticket')
  const userid = userOfTicket(config, ticket, now)
  if (userid === undefined) throw refuse('permission denied - invalid PVE ticket')
  if (method !== 'GET' && !isCsrfToken(config, userid, credentials.csrf ?? '', now)) {
    throw unauthorised('Permission denied - invalid csrf token')
  }
  return { userid }
}

/** The token in an Authorization header. Proxmox also accepts a space instead of the first `=`. */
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
  refuse: (text: string) => PveFault,
): Auth {
  const [, userid = '', tokenid = '', secret = ''] = /^([^!]+)!([^=]+)=(.+)$/.exec(value) ?? []

  const user = config.access.users.get(userid)
  if (!user) throw refuse(`no such user ('${userid}')`)
  if (!isValid(user, now)) {
    throw refuse(user.enable ? `user '${userid}' access expired` : `user '${userid}' is disabled`)
  }

  const token = user.tokens.get(tokenid)
  if (!token) throw refuse(`no such token '${tokenid}' for user '${userid}'`)
  if (!isValid(token, now)) throw refuse(`user '${userid}', token '${tokenid}' access expired`)
  if (token.secret !== secret) throw refuse('invalid token value!')
  return { userid, tokenid }
}
