/**
 * The HTTP layer of the Proxmox client: it encodes a call, authenticates it, limits its time and parses the response.
 * transport.ts chooses the node and sends it.
 *
 * A write must never take effect twice, so this file repeats a call only once, and only after an answer which proves
 * that nothing happened: 401 for a ticket that has become invalid, or 596 from a node that did not trust the
 * certificate of the node to which it should forward the call.
 */
import type { ApiRequestable } from 'proxmox-api'
import type { WebSocket } from 'undici'
import {
  BadReply,
  type Call,
  type Method,
  OutcomeUnknown,
  PveError,
  TfaRequired,
  Unreachable,
} from '../errors/errors.ts'
import type { Reply } from '../replies/reply.ts'
import { readAnswer } from './answer.ts'
import type { CallOptions } from './call-options.ts'
import { type Auth, type Credentials, createCredentials, removeSecrets, type Session } from './credentials.ts'
import { type Deadline, startDeadline } from './deadline.ts'
import type { Endpoints, Preference } from './endpoints.ts'
import type { Sharing } from './heavy-reads.ts'
import { encodeParams } from './params.ts'
import { escapePath } from './paths.ts'
import { findSlowCall, waitLimitsMs } from './time-limits.ts'
import type { TlsTrust } from './tls.ts'
import { createTransport, type OutgoingRequest, type Transport } from './transport.ts'

export interface EngineOptions {
  cluster: string
  endpoints: Endpoints
  /** Replaces the sharing that time-limits.ts gives each heavy read. */
  sharing?: Sharing | undefined
  auth: Auth
  tls: TlsTrust
  now: () => number
  readTimeoutMs: number
  writeTimeoutMs: number
  connectTimeoutMs: number
}

export type RequestOptions = CallOptions & Preference

const apiPath = '/api2/json'
/** Delay before a call is repeated that one node could not forward to another. */
const forwardRetryMs = 1_000

/**
 * Sends the calls of proxmox-api's typed proxy. It replaces the engine of that package, which repeats writes, cannot verify
 * private certificates, and has no failover and no timeout for the body.
 */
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

  /** The engine for one call of `proxmoxApi()`. Its promises resolve to `Reply` instead of the data alone. */
  with(options: RequestOptions = {}): ApiRequestable {
    return {
      doRequest: async (method, path, template, params) => this.#request(method, { path, template }, params, options),
    }
  }

  async #request(
    method: string,
    { path, template }: { path: string; template: string },
    params: Readonly<Record<string, unknown>> | undefined,
    options: RequestOptions,
  ): Promise<Reply> {
    const call = { method: method.toUpperCase() as Method, path: path.slice(apiPath.length) || '/' }
    const slowCall = findSlowCall(call.method, template.slice(apiPath.length))
    const defaultTimeoutMs = call.method === 'GET' ? this.#options.readTimeoutMs : this.#options.writeTimeoutMs
    const encodedCall: EncodedCall = {
      call,
      url: escapePath(path, template),
      form: encodeParams(params),
      isSlow: slowCall !== undefined,
      isHeavy: slowCall?.sharing !== undefined,
      repeatable: call.method === 'GET',
    }

    if (slowCall?.sharing) {
      return this.#queueHeavyRead(encodedCall, slowCall.limitMs, this.#options.sharing ?? slowCall.sharing, options)
    }
    const limitMs = options.wait ? waitLimitsMs[options.wait] : (slowCall?.limitMs ?? defaultTimeoutMs)
    return this.#sendWithin(limitMs, encodedCall, options)
  }

  /** The caller's signal and time limit end only its wait. `limitMs` counts from the moment at which the read is sent. */
  async #queueHeavyRead(
    encodedCall: EncodedCall,
    limitMs: number,
    sharing: Sharing,
    { signal, timeoutMs, wait: kind, ...preference }: RequestOptions,
  ): Promise<Reply> {
    const { cluster, endpoints } = this.#options
    const { heavyReads } = endpoints
    const { call, url, form } = encodedCall
    const [, , node = ''] = call.path.split('/')
    const send = (): Promise<Reply> => this.#sendWithin(Math.max(limitMs, timeoutMs ?? 0), encodedCall, preference)
    const read = { client: this, url: `${url}?${form}`, send }
    const wait =
      timeoutMs === undefined ? kind && endpoints.pace.startSeries(kind, signal) : startDeadline(timeoutMs, signal)
    if (!wait) return heavyReads.request(node, read, sharing, signal)

    try {
      return await heavyReads.request(node, read, sharing, wait.signal)
    } catch (cause) {
      const hasTimedOut = wait.signal.aborted && !wait.isCancelled
      if (!hasTimedOut) throw cause
      throw new Unreachable(call, cluster, [{ endpoint: endpoints.order(preference)[0]!, cause, timedOut: true }])
    } finally {
      wait.end()
    }
  }

  async #sendWithin(limitMs: number, encodedCall: EncodedCall, options: RequestOptions): Promise<Reply> {
    const deadline = this.#startDeadline(limitMs, encodedCall.call, options)
    try {
      const session = await this.#awaitSession(encodedCall.call, deadline)
      return await this.#send(session, encodedCall, deadline, options, 'first')
    } finally {
      deadline.end()
    }
  }

  #startDeadline(limitMs: number, { path }: Call, options: RequestOptions = {}): Deadline {
    if (options.timeoutMs !== undefined) return startDeadline(options.timeoutMs, options.signal)

    const { endpoints } = this.#options
    return startDeadline(limitMs, options.signal, endpoints.pace.stretch('call', endpoints.subjectOf(path, options)))
  }

  async openSocket(endpoint: string, pathWithQuery: string, signal?: AbortSignal): Promise<WebSocket> {
    const session = await this.#credentials.session()
    return this.#transport.openSocket(`${endpoint}${apiPath}${pathWithQuery}`, session.headers('GET'), signal)
  }

  close(): Promise<void> {
    return this.#transport.close()
  }

  async #send(
    session: Session,
    encodedCall: EncodedCall,
    deadline: Deadline,
    options: RequestOptions,
    attempt: 'first' | 'second',
  ): Promise<Reply> {
    const { call } = encodedCall
    const mayRetry = attempt === 'first'
    const answer = await this.#transport.send(
      buildRequest(encodedCall, session.headers(call.method)),
      deadline,
      options,
    )

    options.onAnswer?.(answer.endpoint)

    // Tickets become invalid when the cluster's key changes. With 401 nothing was changed, so a write may be repeated too.
    if (answer.status === 401 && mayRetry && this.#credentials.discard(session)) {
      const newSession = await this.#awaitSession(call, deadline)
      return this.#send(newSession, encodedCall, deadline, options, 'second')
    }

    try {
      return readAnswer(call, answer, (text) => this.#credentials.redact(text))
    } catch (error) {
      if (mayRetry && wasNotForwarded(error) && deadline.remainingMs() > forwardRetryMs) {
        await deadline.race(new Promise((resolve) => setTimeout(resolve, forwardRetryMs).unref()))
        return this.#send(session, encodedCall, deadline, options, 'second')
      }

      const isWrite = call.method !== 'GET'
      if (isWrite && error instanceof BadReply) throw new OutcomeUnknown(call, answer.endpoint, error)
      throw error
    }
  }

  /** Several calls may wait for the same login, so it does not end with the deadline of one of them. */
  async #awaitSession(call: Call, deadline: Deadline): Promise<Session> {
    try {
      return await deadline.race(this.#credentials.session())
    } catch (error) {
      const hasTimedOut = deadline.signal.aborted && !deadline.isCancelled
      if (!hasTimedOut || error instanceof TfaRequired) throw error
      throw new Unreachable(call, this.#options.cluster, [], error)
    }
  }

  async #logIn(params: { username: string; password: string }): Promise<Reply> {
    const call: Call = { method: 'POST', path: '/access/ticket' }
    const encodedCall: EncodedCall = {
      call,
      url: `${apiPath}${call.path}`,
      form: encodeParams(params),
      isSlow: false,
      isHeavy: false,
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

/** A call and its encoded form. */
interface EncodedCall extends Pick<OutgoingRequest, 'isSlow' | 'isHeavy' | 'repeatable'> {
  call: Call
  /** Escaped, with /api2/json. */
  url: string
  form: string
}

/** For a moment after a join, other nodes do not trust the certificate of the new one: 596, and nothing was forwarded. */
const wasNotForwarded = (error: unknown): boolean =>
  error instanceof PveError && error.status === 596 && !error.mayHaveTakenEffect && !error.hasProxyTimedOut

function buildRequest(
  { call, url, form, isSlow, isHeavy, repeatable }: EncodedCall,
  authHeaders: Record<string, string>,
): OutgoingRequest {
  const request: OutgoingRequest = {
    ...call,
    url,
    repeatable,
    isSlow,
    isHeavy,
    headers: { accept: 'application/json', ...authHeaders },
  }

  // Proxmox refuses a body with DELETE (501) and chunked bodies; undici sends the length of a text.
  const takesBody = call.method === 'POST' || call.method === 'PUT'
  if (takesBody) {
    request.headers['content-type'] = 'application/x-www-form-urlencoded'
    request.body = form
  } else if (form !== '') {
    request.url = `${url}?${form}`
  }
  return request
}
