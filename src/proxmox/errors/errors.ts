/**
 * The errors of the Proxmox client. Each says whether the call may have changed something, and so whether it can be
 * repeated.
 *
 * A write can fail before it is sent (`Unreachable`), be refused (`PveError`), or be sent and get no answer
 * (`OutcomeUnknown`). Even an error status does not always mean that nothing happened, because a node forwards a call
 * about another node and a reverse proxy may stand in front. For example, 595 means that the first node could not
 * connect to the second, whereas 596 can come after the request was passed on.
 */
import { Unavailable } from '../../core/errors.ts'
import { isTimeout, lateAnswer, type Unobserved, unobserved } from '../../core/observed.ts'

export type Method = 'GET' | 'POST' | 'PUT' | 'DELETE'

/** A call as errors show it: without query and body, which may contain secrets. */
export interface Call {
  method: Method
  /** Below `/api2/json`. */
  path: string
}

class CallFailed extends Error {
  readonly method: Method
  readonly path: string

  constructor({ method, path }: Call, message: string, cause?: unknown) {
    super(`${method} ${path}${message}`, cause === undefined ? {} : { cause })
    this.method = method
    this.path = path
  }
}

/** What Proxmox said in an answer with an error status. */
interface Refusal {
  /** The origin that answered. */
  endpoint: string
  status: number
  /** The reason phrase of the status line: the first line of `text`, or all of it (401, 595 and 596 have no body). */
  reason: string
  /** Proxmox's message, possibly with several lines. */
  text: string
  /** Invalid parameter → reason; empty for other errors. */
  fields: Readonly<Record<string, string>>
}

/**
 * Proxmox answered with an error status. Safe to retry unless `mayHaveTakenEffect`.
 * `message`: `POST /nodes/pve1/qemu 400: Parameter verification failed. …`
 */
export class PveError extends CallFailed implements Refusal {
  override readonly name: string = 'PveError'
  readonly endpoint: string
  readonly status: number
  readonly reason: string
  readonly text: string
  readonly fields: Readonly<Record<string, string>>
  /** The write may have taken effect: the answer of the responsible node was lost behind a gateway or another node. */
  readonly mayHaveTakenEffect: boolean

  constructor(call: Call, { endpoint, status, reason, text, fields }: Refusal) {
    const fieldErrors = Object.entries(fields).map(([name, why]) => `${name}: ${why.trim()}`)
    super(call, ` ${status}: ${text}${fieldErrors.length > 0 ? ` (${fieldErrors.join('; ')})` : ''}`)

    this.endpoint = endpoint
    this.status = status
    this.reason = reason
    this.text = text
    this.fields = fields
    this.mayHaveTakenEffect = call.method !== 'GET' && mayHaveArrivedWith(status) && !notForwardedPattern.test(reason)
  }

  /** The node that answered had no answer from the node that the call is about (AnyEvent::HTTP's status 595 to 599). */
  get nodeUnreachable(): boolean {
    return this.status >= 595 && this.status <= 599
  }

  /** pveproxy has stopped waiting for the worker that has the call. That worker goes on. */
  get hasProxyTimedOut(): boolean {
    return this.status === 596 && this.reason.includes('timed out')
  }

  /** What `observe` makes of this error. */
  get reading(): Unobserved {
    if (this.hasProxyTimedOut) return lateAnswer
    if (this.nodeUnreachable) return unobserved('no-answer')
    if (this.status !== 403) return unobserved('error', this.text)

    // Proxmox names no privilege where one of several paths would do. All such reads accept this one.
    const [, path = '/', privilege = 'Sys.Audit'] = /\(([^,()]+), ([^()]+)\)/.exec(this.text) ?? []
    return unobserved('privilege', `${privilege} (${path})`)
  }
}

/** A reverse proxy sends these in place of the node's answer (RFC 9110, 15.6). Those from 520 to 530 are Cloudflare's. */
export const isGatewayStatus = (status: number): boolean =>
  (status >= 502 && status <= 504) || (status >= 520 && status <= 530)

/**
 * With these the call may have reached the responsible node: some gateways even send 503 when a connection breaks after the
 * request. 595 is not here: the node could not be connected to.
 */
const mayHaveArrivedWith = (status: number): boolean => isGatewayStatus(status) || (status >= 596 && status <= 599)
/** The first node did not trust the certificate of the second one and sent it nothing. */
const notForwardedPattern = /certificate verify failed/

/** A failed attempt at one endpoint. */
export interface Attempt {
  endpoint: string
  cause: unknown
  /** It received the request but did not answer in time. */
  timedOut?: boolean
  /** The time ended on the way to it: in the TLS handshake, in the wait for a free connection, or at a gateway. */
  isLate?: boolean
}

/**
 * No endpoint answered in time to a read, or none could be connected to for a write. So nothing was changed: safe to retry. The
 * code is `proxmox-slow` if the time ended at an endpoint that was reached, else `proxmox-unreachable`.
 */
export class Unreachable extends Unavailable {
  readonly attempts: readonly Attempt[]

  constructor(call: Call, cluster: string, attempts: readonly Attempt[], cause: unknown = attempts.at(-1)?.cause) {
    const isSlow =
      attempts.length === 0 ? isTimeout(cause) : attempts.some(({ timedOut, isLate }) => timedOut || isLate)
    super(isSlow ? 'proxmox-slow' : 'proxmox-unreachable', { service: `Proxmox ${cluster}`, cause })

    const tried = attempts.map((attempt) => `${attempt.endpoint} ${describeCause(attempt.cause)}`)
    this.message = `${call.method} ${call.path}: no endpoint answered: ${tried.join('; ') || describeCause(cause)}`
    this.attempts = attempts
  }
}

/** A write was sent but its answer was lost. Never retry it: first look whether it took effect. */
export class OutcomeUnknown extends CallFailed {
  override readonly name = 'OutcomeUnknown'
  readonly mayHaveTakenEffect = true

  constructor(call: Call, endpoint: string, cause: unknown) {
    super(call, `: sent to ${endpoint}, the answer was lost: ${describeCause(cause)}`, cause)
  }
}

/** The server's certificate is not one of the pinned ones. Nothing was sent. A retry does not help. */
export class CertificateMismatch extends Error {
  override readonly name = 'CertificateMismatch'
  readonly endpoint: string
  readonly expected: readonly string[]
  /** SHA-256, `AB:CD:…`; absent if the server showed none. */
  readonly got: string | undefined

  constructor(endpoint: string, expected: readonly string[], got: string | undefined) {
    super(`${endpoint} showed certificate ${got ?? 'none'}, expected ${expected.join(' or ')}`)
    this.endpoint = endpoint
    this.expected = expected
    this.got = got
  }
}

/** The server's certificate is not trusted. Nothing was sent. A retry does not help. */
export class CertificateUntrusted extends Error {
  override readonly name = 'CertificateUntrusted'
  readonly endpoint: string
  /** The code of OpenSSL or Node: `CERT_HAS_EXPIRED`, `ERR_TLS_CERT_ALTNAME_INVALID`, … */
  readonly code: string

  constructor(endpoint: string, code: string) {
    super(`${endpoint} showed a certificate that is not trusted: ${code}`)
    this.endpoint = endpoint
    this.code = code
  }
}

/** Status 200 with an unexpected body: the login page of a proxy, truncated JSON, an entry of the wrong type. */
export class BadReply extends CallFailed {
  override readonly name = 'BadReply'
  /** The path of the wrong value, such as `data.3.vmid`; absent if the body is not JSON. */
  readonly field: string | undefined

  constructor(call: Call, problem: string, field?: string) {
    super(call, `: ${field === undefined ? '' : `${field}: `}${problem}`)
    this.field = field
  }
}

/** A name, typed or from an answer, that would change the path of a call, such as `..`. Nothing was sent. */
export class InvalidName extends TypeError {}
/** The body begins as JSON and cannot be parsed. Reading again may help. */
export class TruncatedReply extends BadReply {}

/** The account requires a second factor at login, which a program cannot provide. */
export class TfaRequired extends Error {
  override readonly name = 'TfaRequired'
  readonly user: string

  constructor(user: string) {
    super(`${user} has two-factor authentication; use an API token, or an account without a second factor`)
    this.user = user
  }
}

function describeCause(cause: unknown): string {
  if (!(cause instanceof Error)) return String(cause)

  const inner = cause instanceof AggregateError ? cause.errors[0] : undefined
  const { code } = cause as { code?: unknown }
  const text = cause.message || (inner instanceof Error ? inner.message : '') || cause.name
  return typeof code === 'string' && !text.includes(code) ? `${code} ${text}` : text
}

/** Whether a job can go on with its other guests. A time-out that pveproxy reports is that of one node, since the cluster answers. */
export const concernsOneCall = ({ code, cause }: Unavailable): boolean =>
  code === 'proxmox-slow' ? cause instanceof PveError : ['node-unreachable', 'outcome-unknown'].includes(code)
