/**
 * The errors that the Proxmox client throws. Each indicates whether the call may have changed something, and therefore
 * whether it is safe to retry.
 *
 * A write can fail before it is sent (`Unreachable`), be rejected (`PveError`), or be sent without getting a response
 * (`OutcomeUnknown`). Even an error status doesn't always mean that nothing happened, because nodes forward calls to
 * each other and there may be a reverse proxy in front. For example, 595 means that the first node couldn't connect to
 * the second, but 596 can occur after the request has been forwarded.
 */
import { Unavailable } from '../../core/errors.ts'
import { isTimeout, lateAnswer, type Unobserved, unobserved } from '../../core/observed.ts'

export type Method = 'GET' | 'POST' | 'PUT' | 'DELETE'

/** Identifies a request in error messages. It omits the query and body, which may contain secrets. */
export interface Call {
  method: Method
  /** The path relative to `/api2/json`. */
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

/** The contents of an error response from Proxmox. */
interface ErrorResponse {
  /** The origin of the endpoint that responded. */
  endpoint: string
  status: number
  /**
   * The HTTP reason phrase. This is the first line of `text`, or all of it for 401, 595 and 596, which have no body.
   */
  reason: string
  /** Proxmox's message, possibly with several lines. */
  text: string
  /** Maps each invalid parameter to the reason. Empty for other kinds of errors. */
  fields: Readonly<Record<string, string>>
}

/**
 * Thrown when Proxmox responds with an error status. The call is safe to retry unless `mayHaveTakenEffect` is set. The
 * message looks like `POST /nodes/pve1/qemu 400: Parameter verification failed. …`.
 */
export class PveError extends CallFailed implements ErrorResponse {
  override readonly name: string = 'PveError'
  readonly endpoint: string
  readonly status: number
  readonly reason: string
  readonly text: string
  readonly fields: Readonly<Record<string, string>>
  /** Whether this was a write that may have succeeded, with its response lost at a gateway or forwarding node. */
  readonly mayHaveTakenEffect: boolean

  constructor(call: Call, { endpoint, status, reason, text, fields }: ErrorResponse) {
    const fieldErrors = Object.entries(fields).map(([name, why]) => `${name}: ${why.trim()}`)
    super(call, ` ${status}: ${text}${fieldErrors.length > 0 ? ` (${fieldErrors.join('; ')})` : ''}`)

    this.endpoint = endpoint
    this.status = status
    this.reason = reason
    this.text = text
    this.fields = fields
    this.mayHaveTakenEffect = call.method !== 'GET' && mayHaveArrivedWith(status) && !notForwardedPattern.test(reason)
  }

  /** Whether the forwarding node got no response from the target node (`AnyEvent::HTTP` statuses 595 to 599). */
  get nodeUnreachable(): boolean {
    return this.status >= 595 && this.status <= 599
  }

  /** Whether `pveproxy` gave up waiting for the process that is handling the call. That process keeps running. */
  get hasProxyTimedOut(): boolean {
    return this.status === 596 && this.reason.includes('timed out')
  }

  /**
   * Describes this error for `observe`, which turns a failed read into an "unknown" result with a reason: no answer, a
   * missing privilege, or another error.
   */
  get reading(): Unobserved {
    if (this.hasProxyTimedOut) return lateAnswer
    if (this.nodeUnreachable) return unobserved('no-answer')
    if (this.status !== 403) return unobserved('error', this.text)

    // Extract the privilege from a message like `Permission check failed (/vms/100, VM.Audit)`. Proxmox omits it if any
    // of several paths would do, but all such reads accept `Sys.Audit` on `/`.
    const [, path = '/', privilege = 'Sys.Audit'] = /\(([^,()]+), ([^()]+)\)/.exec(this.text) ?? []
    return unobserved('privilege', `${privilege} (${path})`)
  }
}

/** Returns whether a status comes from a reverse proxy, not a node (RFC 9110, 15.6). 520 to 530 are Cloudflare's. */
export const isGatewayStatus = (status: number): boolean =>
  (status >= 502 && status <= 504) || (status >= 520 && status <= 530)

/**
 * Returns whether a request may have reached the target node despite this status. Some gateways even send 503 if the
 * connection breaks after the request was sent. 595 is excluded, because it means that no connection was made.
 */
const mayHaveArrivedWith = (status: number): boolean => isGatewayStatus(status) || (status >= 596 && status <= 599)
/** Matches the error for when the forwarding node didn't trust the target's certificate, and so sent it nothing. */
const notForwardedPattern = /certificate verify failed/

/** A failed attempt at one endpoint. */
export interface Attempt {
  endpoint: string
  cause: unknown
  /** Set if the endpoint received the request but didn't respond in time. */
  timedOut?: boolean
  /** Set if time ran out on the way there: in the TLS handshake, waiting for a free connection, or at a gateway. */
  isLate?: boolean
}

/**
 * Thrown when no endpoint responded to a read in time, or we couldn't connect to any for a write. Nothing was changed,
 * so the call is safe to retry. The code is `proxmox-slow` if we reached an endpoint but ran out of time, and
 * `proxmox-unreachable` otherwise.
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

/** Thrown when a write was sent but its response was lost. Don't retry it without checking whether it took effect. */
export class OutcomeUnknown extends CallFailed {
  override readonly name = 'OutcomeUnknown'
  readonly mayHaveTakenEffect = true

  constructor(call: Call, endpoint: string, cause: unknown) {
    super(call, `: sent to ${endpoint}, the answer was lost: ${describeCause(cause)}`, cause)
  }
}

/** Thrown when the server's certificate isn't one of the pinned ones. Nothing was sent, and retrying won't help. */
export class CertificateMismatch extends Error {
  override readonly name = 'CertificateMismatch'
  readonly endpoint: string
  readonly expected: readonly string[]
  /** The SHA-256 fingerprint (`AB:CD:…`) of the server's certificate, or `undefined` if it presented none. */
  readonly got: string | undefined

  constructor(endpoint: string, expected: readonly string[], got: string | undefined) {
    super(`${endpoint} showed certificate ${got ?? 'none'}, expected ${expected.join(' or ')}`)
    this.endpoint = endpoint
    this.expected = expected
    this.got = got
  }
}

/** Thrown when the server's certificate isn't trusted. Nothing was sent, and retrying won't help. */
export class CertificateUntrusted extends Error {
  override readonly name = 'CertificateUntrusted'
  readonly endpoint: string
  /** The error code from OpenSSL or Node, such as `CERT_HAS_EXPIRED` or `ERR_TLS_CERT_ALTNAME_INVALID`. */
  readonly code: string

  constructor(endpoint: string, code: string) {
    super(`${endpoint} showed a certificate that is not trusted: ${code}`)
    this.endpoint = endpoint
    this.code = code
  }
}

/** Thrown for a 200 response with an unexpected body, such as a proxy's login page or a field of the wrong type. */
export class BadReply extends CallFailed {
  override readonly name = 'BadReply'
  /** The path of the invalid value, such as `data.3.vmid`. `undefined` if the body isn't JSON. */
  readonly field: string | undefined

  constructor(call: Call, problem: string, field?: string) {
    super(call, `: ${field === undefined ? '' : `${field}: `}${problem}`)
    this.field = field
  }
}

/** Thrown before sending if a name (from a user or a response) would alter the request path, such as `..`. */
export class InvalidName extends TypeError {}
/** Thrown when the body starts like JSON but can't be parsed. Retrying the read may help. */
export class TruncatedReply extends BadReply {}

/** Thrown when the account requires a second factor to log in, which Quorum can't provide. */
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

/**
 * Returns whether an outage only affects this one call, so that a job can continue with its other guests. That includes
 * `proxmox-slow` if its cause is a `PveError`: then `pveproxy` itself reported the timeout, so the cluster is
 * responding and just one node is slow.
 */
export const concernsOneCall = ({ code, cause }: Unavailable): boolean =>
  code === 'proxmox-slow' ? cause instanceof PveError : ['node-unreachable', 'outcome-unknown'].includes(code)
