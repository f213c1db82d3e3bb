import type { ApiRequestable } from 'proxmox-api'
import type { WebSocket } from 'undici'
import { BadReply, type Call, type Method, OutcomeUnknown, PveError, TfaRequired, Unreachable } from '../errors.ts'
import type { CallOptions } from '../port.ts'
import { type Reply, readAnswer } from './answer.ts'
import { type Auth, type Credentials, createCredentials, removeSecrets, type Session } from './credentials.ts'
import { type Deadline, startDeadline } from './deadline.ts'
import type { Endpoints, Preference } from './endpoints.ts'
import { encodeParams } from './params.ts'
import { escapePath } from './paths.ts'
import { slowLimitMs } from './time-limits.ts'
import type { TlsTrust } from './tls.ts'
import { createTransport, type Outgoing, type Transport } from './transport.ts'

export interface EngineOptions {
  cluster: string
  endpoints: Endpoints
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
    const slowMs = slowLimitMs(call.method, template.slice(apiPath.length))
    const usualMs = call.method === 'GET' ? this.#options.readTimeoutMs : this.#options.writeTimeoutMs
    const target = { call, url: escapePath(path, template), form: encodeParams(params), isSlow: slowMs !== undefined }
    const deadline = startDeadline(options.timeoutMs ?? slowMs ?? usualMs, options.signal)
    try {
      return await this.#send(await this.#session(call, deadline), target, deadline, options)
    } finally {
      deadline.end()
    }
  }

  async openSocket(endpoint: string, pathWithQuery: string): Promise<WebSocket> {
    const session = await this.#credentials.session()
    return this.#transport.openSocket(`${endpoint}${apiPath}${pathWithQuery}`, session.headers('GET'))
  }

  close(): Promise<void> {
    return this.#transport.close()
  }

  async #send(
    session: Session,
    target: Target,
    deadline: Deadline,
    options: RequestOptions,
    isSecondTry = false,
  ): Promise<Reply> {
    const { call } = target
    const outgoing = outgoingFor(target, session.headers(call.method), call.method === 'GET')
    const answer = await this.#transport.send(outgoing, deadline, options)
    // Tickets become invalid when the cluster's key changes. With 401 nothing was changed, so a write may be repeated too.
    if (answer.status === 401 && !isSecondTry && this.#credentials.discard(session)) {
      const next = await this.#session(call, deadline)
      return this.#send(next, target, deadline, options, true)
    }
    try {
      return readAnswer(call, answer, (text) => this.#credentials.redact(text))
    } catch (error) {
      if (!isSecondTry && isTemporary(error) && deadline.remainingMs() > forwardRetryMs) {
        await deadline.race(new Promise((resolve) => setTimeout(resolve, forwardRetryMs).unref()))
        return this.#send(session, target, deadline, options, true)
      }
      if (call.method !== 'GET' && error instanceof BadReply) throw new OutcomeUnknown(call, answer.endpoint, error)
      throw error
    }
  }

  /** Several calls may wait for the same login, so it does not end with the deadline of one of them. */
  async #session(call: Call, deadline: Deadline): Promise<Session> {
    try {
      return await deadline.race(this.#credentials.session())
    } catch (error) {
      if (!deadline.signal.aborted || deadline.isCancelled || error instanceof TfaRequired) throw error
      throw new Unreachable(call, this.#options.cluster, [], error)
    }
  }

  async #logIn(params: { username: string; password: string }): Promise<Reply> {
    const call: Call = { method: 'POST', path: '/access/ticket' }
    const target = { call, url: `${apiPath}${call.path}`, form: encodeParams(params), isSlow: false }
    const deadline = startDeadline(this.#options.readTimeoutMs)
    try {
      const answer = await this.#transport.send(outgoingFor(target, {}, true), deadline)
      return readAnswer(call, answer, (text) => removeSecrets(text, [params.password]))
    } finally {
      deadline.end()
    }
  }
}

/** A call and its encoded form. */
interface Target {
  call: Call
  /** Escaped, with /api2/json. */
  url: string
  form: string
  isSlow: boolean
}

/** For a moment after a join, other nodes do not trust the certificate of the new one: 596, and nothing was forwarded. */
const isTemporary = (error: unknown): boolean =>
  error instanceof PveError && error.status === 596 && !error.mayHaveTakenEffect

function outgoingFor({ call, url, form, isSlow }: Target, auth: Record<string, string>, repeatable: boolean): Outgoing {
  // Proxmox refuses a body with DELETE (501) and chunked bodies; undici sends the length of a text.
  const isInBody = call.method === 'POST' || call.method === 'PUT'
  const headers = { accept: 'application/json', ...auth }
  if (!isInBody) return { ...call, url: form === '' ? url : `${url}?${form}`, repeatable, isSlow, headers }
  const formHeaders = { ...headers, 'content-type': 'application/x-www-form-urlencoded' }
  return { ...call, url, repeatable, isSlow, headers: formHeaders, body: form }
}
