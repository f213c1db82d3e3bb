/**
 * The HTTP layer of the Proxmox client, used by the typed proxy of the `proxmox-api` package. It replaces that
 * package's default engine, which retries writes, can't verify private certificates, and has no failover and no timeout
 * for the response body.
 *
 * For each call, we encode it (encoded-call.ts), start a deadline, get a session (an API token or a login ticket), send
 * the request through transport.ts, which picks the node, and parse the response. A "heavy read", which can block one
 * of the node's API workers, goes through a queue first.
 *
 * A write must never take effect twice. So we retry a call at most once, and only if the response proves that nothing
 * happened: 401 for a ticket that is no longer valid, or 596 from a node that couldn't forward the call.
 */

import type { ApiRequestable } from 'proxmox-api'
import type { WebSocket } from 'undici'
import { redact } from '../../core/redact.ts'
import { BadReply, type Call, OutcomeUnknown, TfaRequired, Unreachable } from '../errors/errors.ts'
import type { ApiReply } from '../replies/reply.ts'
import { readAnswer, wasNotForwarded } from './answer.ts'
import type { CallOptions } from './call-options.ts'
import { type Auth, type Credentials, createCredentials, removeSecrets, type Session } from './credentials.ts'
import { type Deadline, startDeadline } from './deadline.ts'
import { apiPath, EncodedCall } from './encoded-call.ts'
import type { Endpoints, Preference } from './endpoints.ts'
import type { HttpResponse } from './exchange.ts'
import type { Sharing } from './heavy-reads.ts'
import { waitLimitsMs } from './time-limits.ts'
import type { TlsTrust } from './tls.ts'
import { createTransport, type Transport } from './transport.ts'

export interface EngineOptions {
  cluster: string
  endpoints: Endpoints
  /**
   * Overrides when callers may share one heavy read. The read-only client sets `running`, which joins a read that is
   * already in flight. That is safe because it has no writes of its own that the response must reflect.
   */
  sharing?: Sharing | undefined
  auth: Auth
  tls: TlsTrust
  now: () => number
  readTimeoutMs: number
  writeTimeoutMs: number
  connectTimeoutMs: number
}

export type RequestOptions = CallOptions & Preference

/**
 * How long to wait before retrying a call that a node couldn't forward. This happens briefly after a node joins the
 * cluster, until the other nodes trust its certificate.
 */
const forwardRetryMs = 1_000

export class Engine {
  readonly #options: EngineOptions
  readonly #transport: Transport
  readonly #credentials: Credentials

  constructor(options: EngineOptions) {
    this.#options = options
    this.#transport = createTransport(options)
    this.#credentials = createCredentials(options.auth, (params) => this.#logIn(params), options.now)
  }

  get identity(): Credentials['identity'] {
    return this.#credentials.identity
  }

  /** Returns an engine for `proxmoxApi()` that uses `options`. Calls resolve to an `ApiReply`, not just its data. */
  with(options: RequestOptions = {}): ApiRequestable {
    return {
      doRequest: async (method, path, template, params) =>
        this.#request(new EncodedCall({ method, path, template, params }), options),
    }
  }

  /** Opens a WebSocket to a node's terminal. */
  async openSocket(endpoint: string, pathWithQuery: string, signal?: AbortSignal): Promise<WebSocket> {
    const session = await this.#credentials.session()
    return this.#transport.openSocket(`${endpoint}${apiPath}${pathWithQuery}`, session.headers('GET'), signal)
  }

  close(): Promise<void> {
    return this.#transport.close()
  }

  /** Sends a call either directly or through the queue for heavy reads. */
  #request(encoded: EncodedCall, options: RequestOptions): Promise<ApiReply> {
    const { slowCall } = encoded
    // Only heavy reads have a `sharing` rule.
    if (slowCall?.sharing) {
      const sharing = this.#options.sharing ?? slowCall.sharing
      return this.#queueHeavyRead(encoded, slowCall.limitMs, sharing, options)
    }
    return this.#sendWithin(this.#chooseLimitMs(encoded, options), encoded, options)
  }

  /** Returns the most specific timeout: the one that the caller named, that of a slow call, or the default. */
  #chooseLimitMs({ slowCall, isRead }: EncodedCall, { wait }: RequestOptions): number {
    if (wait) return waitLimitsMs[wait]
    if (slowCall) return slowCall.limitMs
    return isRead ? this.#options.readTimeoutMs : this.#options.writeTimeoutMs
  }

  /**
   * Sends a heavy read through its node's queue. Several callers may share one request, so a caller's signal and
   * timeout only end that caller's wait and never abort the request.
   */
  async #queueHeavyRead(
    encoded: EncodedCall,
    limitMs: number,
    sharing: Sharing,
    options: RequestOptions,
  ): Promise<ApiReply> {
    const { cluster, endpoints } = this.#options
    const { signal, timeoutMs, wait, ...preference } = options
    // The path has the form `/nodes/NODE/…`.
    const [, , node = ''] = encoded.call.path.split('/')
    const requestLimitMs = Math.max(limitMs, timeoutMs ?? 0)
    const send = () => this.#sendWithin(requestLimitMs, encoded, preference)
    const read = { client: this, url: encoded.urlWithQuery, send }

    const deadline = this.#startCallerDeadline(options)
    try {
      return await endpoints.heavyReads.request(node, read, sharing, deadline?.signal ?? signal)
    } catch (cause) {
      if (!deadline || !hasTimedOut(deadline)) throw cause
      // The request may still be queued, so name the endpoint that it would try first.
      const firstChoice = endpoints.order(preference).slice(0, 1)
      const attempts = firstChoice.map((endpoint) => ({ endpoint, cause, timedOut: true }))
      throw new Unreachable(encoded.call, cluster, attempts, cause)
    } finally {
      deadline?.end()
    }
  }

  /** Limits how long a caller waits for a heavy read. Returns `undefined` if it waits until the request finishes. */
  #startCallerDeadline({ signal, timeoutMs, wait }: RequestOptions): Deadline | undefined {
    if (timeoutMs !== undefined) return startDeadline(timeoutMs, signal)
    return wait ? this.#options.endpoints.pace.startSeries(wait, signal) : undefined
  }

  /** Sends a call and parses the response. A single deadline covers the login, the request and its retry. */
  async #sendWithin(limitMs: number, encoded: EncodedCall, options: RequestOptions): Promise<ApiReply> {
    const deadline = this.#startDeadline(limitMs, encoded.call, options)
    try {
      const response = await this.#sendWithOneRetry(encoded, deadline, options)
      return this.#parse(encoded, response)
    } finally {
      deadline.end()
    }
  }

  /** Sends a call, and sends it once more if the response proves that nothing happened and a retry could help. */
  async #sendWithOneRetry(encoded: EncodedCall, deadline: Deadline, options: RequestOptions): Promise<HttpResponse> {
    const { call } = encoded
    const send = async (session: Session): Promise<HttpResponse> => {
      const request = encoded.toRequest(session.headers(call.method))
      const response = await this.#transport.send(request, deadline, options)
      // Report which endpoint responded. quorum-check.ts needs this, because a node without quorum has a stale view of
      // the cluster.
      options.onAnswer?.(response.endpoint)
      return response
    }

    const session = await this.#awaitSession(call, deadline)
    const response = await send(session)

    // Log in again after a 401, since tickets become invalid when the cluster's key changes. `discard` only returns
    // true if a new login could help.
    if (response.status === 401 && this.#credentials.discard(session)) {
      const newSession = await this.#awaitSession(call, deadline)
      return send(newSession)
    }
    if (wasNotForwarded(call, response) && deadline.remainingMs() > forwardRetryMs) {
      await deadline.race(delay(forwardRetryMs))
      return send(session)
    }
    return response
  }

  #parse(encoded: EncodedCall, response: HttpResponse): ApiReply {
    const { call } = encoded
    const clean = (text: string): string => {
      const withoutCredentials = this.#credentials.redact(text)
      // Also remove the exact secrets that we sent. An error may quote only the value of a password, and `redact` can't
      // recognize a password without its `password=`.
      return redact(removeSecrets(withoutCredentials, encoded.listSecrets()))
    }

    try {
      return readAnswer(call, response, clean)
    } catch (error) {
      // A write that returned 200 with an unreadable body may have taken effect, so tell the job not to resend it.
      if (!encoded.isRead && error instanceof BadReply) throw new OutcomeUnknown(call, response.endpoint, error)
      throw error
    }
  }

  /** Starts a call's deadline. An explicit `timeoutMs` is exact, while `limitMs` is extended if the cluster is slow. */
  #startDeadline(limitMs: number, { path }: Call, options: RequestOptions = {}): Deadline {
    if (options.timeoutMs !== undefined) return startDeadline(options.timeoutMs, options.signal)

    const { endpoints } = this.#options
    const extension = endpoints.pace.stretch('call', endpoints.subjectOf(path, options))
    return startDeadline(limitMs, options.signal, extension)
  }

  /** Waits for a session. Calls share one login, so the login continues even if this call's deadline expires. */
  async #awaitSession(call: Call, deadline: Deadline): Promise<Session> {
    try {
      return await deadline.race(this.#credentials.session())
    } catch (error) {
      if (!hasTimedOut(deadline) || error instanceof TfaRequired) throw error
      throw new Unreachable(call, this.#options.cluster, [], error)
    }
  }

  async #logIn(params: { username: string; password: string }): Promise<ApiReply> {
    const login = EncodedCall.login(params)
    const deadline = this.#startDeadline(this.#options.readTimeoutMs, login.call)
    try {
      const response = await this.#transport.send(login.toRequest({}), deadline)
      return readAnswer(login.call, response, (text) => removeSecrets(text, [params.password]))
    } finally {
      deadline.end()
    }
  }
}

/**
 * Returns whether the deadline expired. Its signal also aborts when the caller cancels, which must not be reported as
 * an unreachable cluster.
 */
const hasTimedOut = (deadline: Deadline): boolean => deadline.signal.aborted && !deadline.isCancelled

/** Resolves after `ms`, without keeping the process alive. */
const delay = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms).unref())
