/**
 * The HTTP layer of the Proxmox client, behind the typed proxy of the package proxmox-api. That package's own engine
 * retries writes, cannot verify private certificates, and has no failover and no timeout for the body.
 *
 * A call is encoded, gets a deadline and a session (a token or a login ticket), goes to transport.ts, which chooses
 * the node, and has its response parsed. A heavy read, which can block an API worker of its node, is queued first.
 *
 * A write must never take effect twice, so a call is retried at most once, and only if the response proves that nothing
 * happened: 401 for a ticket that has become invalid, or 596 from a node that could not forward the call.
 */
import type { ApiRequestable } from 'proxmox-api'
import type { WebSocket } from 'undici'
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
  /** The read-only client sets `running`: it has no write of its own to see, so it may join any heavy read under way. */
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
  /** The escaped path, with /api2/json. */
  url: string
  /** The URL-encoded parameters. */
  form: string
}

const apiPath = '/api2/json'
/** For a moment after a join, other nodes do not trust the new node's certificate, and cannot forward calls to it. */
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

  /** The engine for one call of `proxmoxApi()`. Its promises resolve to `ApiReply` instead of the data alone. */
  with(options: RequestOptions = {}): ApiRequestable {
    return {
      doRequest: async (method, path, template, params) => this.#request(method, { path, template }, params, options),
    }
  }

  /** Opens the WebSocket of a node's terminal. */
  async openSocket(endpoint: string, pathWithQuery: string, signal?: AbortSignal): Promise<WebSocket> {
    const session = await this.#credentials.session()
    return this.#transport.openSocket(`${endpoint}${apiPath}${pathWithQuery}`, session.headers('GET'), signal)
  }

  close(): Promise<void> {
    return this.#transport.close()
  }

  /** @param template the path with placeholders for its ids, by which time-limits.ts lists the slow calls */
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
      // The transport gives a slow call's whole time to one node, and does not count a timeout against that node.
      isSlow: slowCall !== undefined,
      isHeavy: slowCall?.sharing !== undefined,
      // The transport may resend a repeatable call to another node when its answer is lost.
      repeatable: call.method === 'GET',
    }

    if (slowCall?.sharing) {
      return this.#queueHeavyRead(encodedCall, slowCall.limitMs, this.#options.sharing ?? slowCall.sharing, options)
    }
    const limitMs = options.wait ? waitLimitsMs[options.wait] : (slowCall?.limitMs ?? defaultTimeoutMs)
    return this.#sendWithin(limitMs, encodedCall, options)
  }

  /** Several callers may share one read, so a caller's signal and timeout end only its own wait, never the request. */
  async #queueHeavyRead(
    encodedCall: EncodedCall,
    limitMs: number,
    sharing: Sharing,
    { signal, timeoutMs, wait, ...preference }: RequestOptions,
  ): Promise<ApiReply> {
    const { cluster, endpoints } = this.#options
    const { call, url, form } = encodedCall
    const [, , node = ''] = call.path.split('/')
    const send = (): Promise<ApiReply> => this.#sendWithin(Math.max(limitMs, timeoutMs ?? 0), encodedCall, preference)
    const read = { client: this, url: `${url}?${form}`, send }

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

  /** One deadline covers the login, the request and its retry. */
  async #sendWithin(limitMs: number, encodedCall: EncodedCall, options: RequestOptions): Promise<ApiReply> {
    const { call } = encodedCall
    const deadline = this.#startDeadline(limitMs, call, options)
    const send = async (session: Session): Promise<HttpResponse> => {
      const request = buildRequest(encodedCall, session.headers(call.method))
      const response = await this.#transport.send(request, deadline, options)
      // quorum-check.ts needs to know who answered, because a node without quorum has a stale view of the cluster.
      options.onAnswer?.(response.endpoint)
      return response
    }

    try {
      const session = await this.#awaitSession(call, deadline)
      let response = await send(session)

      // Tickets become invalid when the cluster's key changes. `discard` is true only if a new login could help.
      if (response.status === 401 && this.#credentials.discard(session)) {
        response = await send(await this.#awaitSession(call, deadline))
      } else if (wasNotForwarded(call, response) && deadline.remainingMs() > forwardRetryMs) {
        await deadline.race(new Promise((resolve) => setTimeout(resolve, forwardRetryMs).unref()))
        response = await send(session)
      }
      return this.#parse(call, response)
    } finally {
      deadline.end()
    }
  }

  #parse(call: Call, response: HttpResponse): ApiReply {
    try {
      return readAnswer(call, response, (text) => this.#credentials.redact(text))
    } catch (error) {
      // A write with status 200 and an unreadable body may have taken effect, so its job must not send it again.
      if (call.method !== 'GET' && error instanceof BadReply) throw new OutcomeUnknown(call, response.endpoint, error)
      throw error
    }
  }

  /** A caller's own `timeoutMs` is exact. Any other limit grows while the cluster answers slowly. */
  #startDeadline(limitMs: number, { path }: Call, options: RequestOptions = {}): Deadline {
    if (options.timeoutMs !== undefined) return startDeadline(options.timeoutMs, options.signal)

    const { endpoints } = this.#options
    return startDeadline(limitMs, options.signal, endpoints.pace.stretch('call', endpoints.subjectOf(path, options)))
  }

  /** Calls share one login, so a call's deadline ends only that call's wait, and the login goes on. */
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
      // A login changes nothing, although it is a POST.
      repeatable: true,
    }

    const deadline = this.#startDeadline(this.#options.readTimeoutMs, call)
    try {
      const answer = await this.#transport.send(buildRequest(encodedCall, {}), deadline)
      return readAnswer(call, answer, (text) => removeSecrets(text, [params.password]))
    } finally {
      deadline.end()
    }
  }
}

/** The signal also aborts when the caller cancels, which must not be reported as an unreachable cluster. */
const hasTimedOut = (deadline: Deadline): boolean => deadline.signal.aborted && !deadline.isCancelled

function buildRequest({ call, form, ...encoded }: EncodedCall, authHeaders: Record<string, string>): OutgoingRequest {
  const request: OutgoingRequest = { ...call, ...encoded, headers: { accept: 'application/json', ...authHeaders } }

  // Proxmox refuses a body with DELETE (501) and chunked bodies. For a string, undici sends a Content-Length.
  const takesBody = call.method === 'POST' || call.method === 'PUT'
  if (takesBody) {
    request.headers['content-type'] = 'application/x-www-form-urlencoded'
    request.body = form
  } else if (form !== '') {
    request.url += `?${form}`
  }
  return request
}
