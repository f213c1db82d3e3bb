/**
 * Logs a user in to one node interactively, including two-factor authentication, which the regular client can't prompt
 * for.
 *
 * With two-factor authentication, Proxmox responds to the password with a partial ticket (`PVE:!tfa!…`). A second
 * request sends that ticket as the challenge and the code as the password, such as `totp:123456`, and receives the full
 * ticket.
 */
import { z } from 'zod'
import { Secret } from '../../core/secret.ts'
import { steadyNow } from '../../core/time.ts'
import { BadReply, PveError } from '../errors/errors.ts'
import { parseReply } from '../replies/parse.ts'
import { readAnswer } from './answer.ts'
import { removeSecrets, TicketReply } from './credentials.ts'
import { startDeadline } from './deadline.ts'
import { Endpoints } from './endpoints.ts'
import type { HttpResponse } from './exchange.ts'
import { encodeParams } from './params.ts'
import type { TlsTrust } from './tls.ts'
import { createTransport, type OutgoingRequest } from './transport.ts'

/** A node's address and how to verify its certificate. */
export interface TrustedNode {
  endpoint: string
  tls: TlsTrust
}

/**
 * The result of a login. If `needsSecondFactor` is set, `ticket` is the challenge for `sendSecondFactor`. Otherwise it
 * can be used in place of the password for two hours.
 */
export interface LoginResult {
  ticket: Secret
  needsSecondFactor: boolean
}

const loginTimeoutMs = 15_000

/** Sends the first step of the login. Throws a `PveError` with status 401 if the password is wrong. */
export const sendPassword = (node: TrustedNode, username: string, password: string): Promise<LoginResult> =>
  requestTicket(node, { username, password })

/** Sends a TOTP code, recovery key or Yubico OTP. Throws a `PveError` with status 401 if it is wrong. */
export function sendSecondFactor(
  node: TrustedNode,
  username: string,
  challenge: Secret,
  typedCode: string,
): Promise<LoginResult> {
  const code = typedCode.replace(/\s/g, '')
  return requestTicket(node, {
    username,
    password: `${detectFactorKind(code)}:${code}`,
    'tfa-challenge': challenge.reveal(),
  })
}

const RealmTypes = z.array(z.object({ type: z.string() }))

/**
 * Returns whether the server is Proxmox VE. Like the login page, it lists the authentication realms without
 * credentials. Only Proxmox VE has a realm of type `pve`.
 * @throws CertificateMismatch, Unreachable
 */
export async function isProxmoxVe(node: TrustedNode): Promise<boolean> {
  const call = { method: 'GET', path: '/access/domains' } as const
  const answer = await sendWithoutSession(node, { ...call, headers: {}, repeatable: true })

  try {
    const realms = RealmTypes.safeParse(readAnswer(call, answer, (text) => text).data)
    return realms.success && realms.data.some(({ type }) => type === 'pve')
  } catch (error) {
    if (error instanceof PveError || error instanceof BadReply) return false
    throw error
  }
}

function detectFactorKind(code: string): 'totp' | 'recovery' | 'yubico' {
  if (/^\d+$/.test(code)) return 'totp'
  return code.includes('-') ? 'recovery' : 'yubico'
}

async function requestTicket(
  node: TrustedNode,
  params: { username: string; password: string; 'tfa-challenge'?: string },
): Promise<LoginResult> {
  const call = { method: 'POST', path: '/access/ticket' } as const
  const answer = await sendWithoutSession(node, {
    ...call,
    headers: { 'content-type': 'application/x-www-form-urlencoded' },
    // Proxmox VE 7 only uses challenges if `new-format` is set. Later versions ignore the parameter.
    body: encodeParams({ ...params, 'new-format': true }),
    repeatable: false,
  })

  const reply = readAnswer(call, answer, (text) => removeSecrets(text, [params.password]))
  const { ticket, NeedTFA } = parseReply(TicketReply, reply)
  return { ticket: new Secret(ticket), needsSecondFactor: NeedTFA || ticket.startsWith('PVE:!tfa!') }
}

async function sendWithoutSession(
  { endpoint, tls }: TrustedNode,
  request: Omit<OutgoingRequest, 'url' | 'isSlow' | 'isHeavy'>,
): Promise<HttpResponse> {
  const endpoints = new Endpoints([endpoint], steadyNow)
  const transport = createTransport({ cluster: endpoint, endpoints, tls, connectTimeoutMs: loginTimeoutMs })
  const deadline = startDeadline(loginTimeoutMs)
  try {
    return await transport.send(
      { ...request, url: `/api2/json${request.path}`, isSlow: false, isHeavy: false },
      deadline,
    )
  } finally {
    deadline.end()
    await transport.close()
  }
}
