/**
 * The HTTP layer of the Proxmox client, used by the typed proxy of the `proxmox-api` package. It replaces that
 * package's default engine, which retries writes, can't verify private certificates, and has no failover and no timeout
 * for the response body.
 *
 * For each call, we encode the parameters, start a deadline, get a session (an API token or a login ticket), send the
 * request through transport.ts, which picks the node, and parse the response. A "heavy read", which can block one of
 * the node's API workers, goes through a queue first.
 *
 * A write must never take effect twice. So we retry a call at most once, and only if the response proves that nothing
 * happened: 401 for a ticket that is no longer valid, or 596 from a node that couldn't forward the call.
 */

import type { ApiRequestable } from 'proxmox-api'
import type { WebSocket } from 'undici'
import { redact } from '../../core/redact.ts'
import { listUrlSecrets } from '../../core/url-parts.ts'
import { BadReply, type Call, type Method, OutcomeUnknown, TfaRequired, Unreachable } from '../errors/errors.ts'
import type { ApiReply } from '../replies/reply.ts'
import { readAnswer, wasNotForwarded } from './answer.ts'
import type { CallOptions } from './call-options.ts'
import { type Auth, type Credentials, createCredentials, removeSecrets, type Session } from './credentials.ts'
import { type Deadline, startDeadline } from './deadline.ts'
import type { Endpoints, Preference } from './endpoints.ts'
import type { HttpResponse } from './exchange.ts'
import type { Sharing } from './heavy-reads.ts'
import { encodeParams } from './params.ts'
import { escapePath } from './paths.ts'
import { findSlowCall, waitLimitsMs } from './time-limits.ts'
import type { TlsTrust } from './tls.ts'
import { createTransport, type OutgoingRequest, type Transport } from './transport.ts'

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

interface EncodedCall extends Pick<OutgoingRequest, 'isSlow' | 'isHeavy' | 'repeatable'> {
  call: Call
  /** The escaped path, including the `/api2/json` prefix. */
  url: string
  /** The URL-encoded parameters. */
  form: string
}

const apiPath = '/api2/json'

/** Returns the secrets among a request's URL-encoded parameters: a password, and the secret parts of a URL. */
function listSentSecrets(form: string): string[] {
  const params = new URLSearchParams(form)
  return [...params.getAll('password'), ...params.getAll('url').flatMap(listUrlSecrets)]
}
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
      doRequest: async (method, path, template, params) => this.#request(method, { path, template }, params, options),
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

  /**
   * Encodes a call, picks its timeout, and sends it either directly or through the queue for heavy reads.
   * @param template the path with placeholders instead of IDs, used to look up slow calls in time-limits.ts
   */
  async #request(
    method: string,
    { path, template }: { path: string; template: string },
    params: Readonly<Record<string, unknown>> | undefined,
    options: RequestOptions,
  ): Promise<ApiReply> {
    const call = { method: method.toUpperCase() as Method, path: path.slice(apiPath.length) || '/' }
    const slowCall = findSlowCall(call.method, template.slice(apiPath.length))
    const defaultTimeoutMs = call.method === 'GET' ? this.#options.readTimeoutMs : this.#options.writeTimeoutMs
    const encodedCall: EncodedCall = {
      call,
      url: escapePath(path, template),
      form: encodeParams(params),
      // For a slow call, the transport gives one node the whole timeout, and doesn't treat a timeout as a failure of
      // that node.
      isSlow: slowCall !== undefined,
      isHeavy: slowCall?.sharing !== undefined,
      // The transport may resend a repeatable call to another node if the response is lost.
      repeatable: call.method === 'GET',
    }

    // Only heavy reads have a `sharing` rule.
    if (slowCall?.sharing) {
      return this.#queueHeavyRead(encodedCall, slowCall.limitMs, this.#options.sharing ?? slowCall.sharing, options)
    }
    const limitMs = options.wait ? waitLimitsMs[options.wait] : (slowCall?.limitMs ?? defaultTimeoutMs)
    return this.#sendWithin(limitMs, encodedCall, options)
  }

  /**
   * Sends a heavy read through its node's queue. Several callers may share one request, so a caller's signal and
   * timeout only end that caller's wait and never abort the request.
   */
  async #queueHeavyRead(
    encodedCall: EncodedCall,
    limitMs: number,
    sharing: Sharing,
    { signal, timeoutMs, wait, ...preference }: RequestOptions,
  ): Promise<ApiReply> {
    const { cluster, endpoints } = this.#options
    const { call, url, form } = encodedCall
    // The path has the form `/nodes/NODE/…`.
    const [, , node = ''] = call.path.split('/')
    const send = (): Promise<ApiReply> => this.#sendWithin(Math.max(limitMs, timeoutMs ?? 0), encodedCall, preference)
    const read = { client: this, url: `${url}?${form}`, send }

    // This deadline only limits how long the caller waits. Without one, it waits until the request finishes.
    let deadline: Deadline | undefined
    if (timeoutMs !== undefined) deadline = startDeadline(timeoutMs, signal)
    else if (wait) deadline = endpoints.pace.startSeries(wait, signal)

    try {
      return await endpoints.heavyReads.request(node, read, sharing, deadline?.signal ?? signal)
    } catch (cause) {
      if (!deadline || !hasTimedOut(deadline)) throw cause
      throw new Unreachable(call, cluster, [{ endpoint: endpoints.order(preference)[0]!, cause, timedOut: true }])
    } finally {
      deadline?.end()
    }
  }

  /** Sends a call and parses the response. A single deadline covers the login, the request and its retry. */
  async #sendWithin(limitMs: number, encodedCall: EncodedCall, options: RequestOptions): Promise<ApiReply> {
    const { call } = encodedCall
    const deadline = this.#startDeadline(limitMs, call, options)
    const send = async (session: Session): Promise<HttpResponse> => {
      const request = buildRequest(encodedCall, session.headers(call.method))
      const response = await this.#transport.send(request, deadline, options)
      // Report which endpoint responded. quorum-check.ts needs this, because a node without quorum has a stale view of
      // the cluster.
      options.onAnswer?.(response.endpoint)
      return response
    }

    try {
      const session = await this.#awaitSession(call, deadline)
      let response = await send(session)

      // Log in again after a 401, since tickets become invalid when the cluster's key changes. `discard` only returns
      // true if a new login could help.
      if (response.status === 401 && this.#credentials.discard(session)) {
        response = await send(await this.#awaitSession(call, deadline))
      } else if (wasNotForwarded(call, response) && deadline.remainingMs() > forwardRetryMs) {
        await deadline.race(new Promise((resolve) => setTimeout(resolve, forwardRetryMs).unref()))
        response = await send(session)
      }
      return this.#parse(encodedCall, response)
    } finally {
      deadline.end()
    }
  }

  #parse({ call, form }: EncodedCall, response: HttpResponse): ApiReply {
    // Also remove the exact secrets that we sent. An error may quote only the value of a password, and `redact` can't
    // recognize a password without its `password=`.
    const clean = (text: string): string => redact(removeSecrets(this.#credentials.redact(text), listSentSecrets(form)))
    try {
      return readAnswer(call, response, clean)
    } catch (error) {
      // A write that returned 200 with an unreadable body may have taken effect, so tell the job not to resend it.
      if (call.method !== 'GET' && error instanceof BadReply) throw new OutcomeUnknown(call, response.endpoint, error)
      throw error
    }
  }

  /** Starts a call's deadline. An explicit `timeoutMs` is exact, while `limitMs` is extended if the cluster is slow. */
  #startDeadline(limitMs: number, { path }: Call, options: RequestOptions = {}): Deadline {
    if (options.timeoutMs !== undefined) return startDeadline(options.timeoutMs, options.signal)

    const { endpoints } = this.#options
    return startDeadline(limitMs, options.signal, endpoints.pace.stretch('call', endpoints.subjectOf(path, options)))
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
    const call: Call = { method: 'POST', path: '/access/ticket' }
    const encodedCall: EncodedCall = {
      call,
      url: `${apiPath}${call.path}`,
      form: encodeParams(params),
      isSlow: false,
      isHeavy: false,
      // A login is a POST, but it changes nothing and is safe to resend.
      repeatable: true,
    }

    const deadline = this.#startDeadline(this.#options.readTimeoutMs, call)
    try {
      const response = await this.#transport.send(buildRequest(encodedCall, {}), deadline)
      return readAnswer(call, response, (text) => removeSecrets(text, [params.password]))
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

function buildRequest({ call, form, ...encoded }: EncodedCall, authHeaders: Record<string, string>): OutgoingRequest {
  const request: OutgoingRequest = { ...call, ...encoded, headers: { accept: 'application/json', ...authHeaders } }

  // Only POST and PUT get a body, because Proxmox rejects a DELETE with a body (501). It also rejects chunked bodies,
  // so we pass a string, for which undici sends a `Content-Length`.
  const takesBody = call.method === 'POST' || call.method === 'PUT'
  if (takesBody) {
    request.headers['content-type'] = 'application/x-www-form-urlencoded'
    request.body = form
  } else if (form !== '') {
    request.url += `?${form}`
  }
  return request
}
