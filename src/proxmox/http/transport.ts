/**
 * Sends an HTTP request to one of a cluster's nodes (an endpoint), and fails over to the others.
 *
 * A read changes nothing, so we try endpoint after endpoint until one responds or the deadline expires. For example,
 * with a 10 s deadline and a first node that hangs, we try the next node after 5 s, and still accept a late response
 * from the first. A read that is known to be slow stays with the endpoint that accepted it, because the other endpoints
 * would only forward it to the same node.
 *
 * A write only fails over if we are sure that it wasn't sent. Once it may have arrived, a failure throws
 * `OutcomeUnknown`, and the caller must check whether the write took effect instead of repeating it.
 */
import { type Dispatcher, WebSocket } from 'undici'
import { LostJob } from '../../core/errors.ts'
import { isTimeout } from '../../core/observed.ts'
import { steadyNow } from '../../core/time.ts'
import {
  type Attempt,
  type Call,
  CertificateMismatch,
  CertificateUntrusted,
  isGatewayStatus,
  OutcomeUnknown,
  Unreachable,
} from '../errors/errors.ts'
import { Agents, maxConnections } from './agents.ts'
import type { ConnectionOptions } from './connections.ts'
import { sendControl } from './control.ts'
import { type Deadline, type Stretch, startDeadline } from './deadline.ts'
import type { Endpoints, Preference } from './endpoints.ts'
import { ExchangeFailed, exchange, type HttpResponse } from './exchange.ts'
import { type OpenRequest, showsPace } from './pace.ts'
import { currentSendCheck } from './send-check.ts'
import { NotConnected } from './tls.ts'

export interface OutgoingRequest extends Call {
  /** The URL path, including the query string. */
  url: string
  headers: Record<string, string>
  body?: string
  /** True for reads and logins, which change nothing and so can safely be sent to several endpoints. */
  repeatable: boolean
  /**
   * True if the request is slow even on a healthy node. One endpoint then gets the whole deadline, and a timeout isn't
   * recorded as a failure of that endpoint.
   */
  isSlow: boolean
  /** True for a slow read that can occupy one of a node's API workers for many seconds. */
  isHeavy: boolean
}

export interface Transport {
  /**
   * Sends a request to the best endpoint and, if that fails, to the next one. A write only fails over if the first
   * endpoint can't have received it.
   *
   * @throws `Unreachable`, `CertificateMismatch`, `CertificateUntrusted`, `OutcomeUnknown`, or the abort reason of the
   *   caller's signal.
   */
  send(outgoing: OutgoingRequest, deadline: Deadline, preference?: Preference): Promise<HttpResponse>
  /** Opens a WebSocket, with the same certificate check as any request. Aborting `signal` destroys the connection. */
  openSocket(url: string, headers: Record<string, string>, signal?: AbortSignal): WebSocket
  close(): Promise<void>
}

/** Statuses that mean that a reverse proxy stopped waiting. The node may still be working on the request. */
const gatewayTimeoutStatuses = [504, 524]

interface TransportOptions extends ConnectionOptions {
  cluster: string
}

/** What all calls of one transport share. */
interface TransportState {
  settings: TransportOptions
  agents: Agents
  /** Aborts when the transport is closed. */
  closing: AbortController
  openCalls: number
}

export function createTransport(settings: TransportOptions): Transport {
  const agents = new Agents(settings)
  const state: TransportState = { settings, agents, closing: new AbortController(), openCalls: 0 }

  return {
    async send(outgoing, deadline, preference) {
      return await new OpenCall(state, outgoing, deadline, preference).send()
    },
    openSocket(url, headers, signal) {
      const dispatcher = signal ? agents.createAbortableAgent(signal) : agents.writeAgent
      return new WebSocket(url, { protocols: ['binary'], headers, dispatcher })
    },
    close() {
      state.closing.abort()
      return agents.destroy()
    },
  }
}

/** One `send` call, across all of its attempts. */
class OpenCall {
  readonly #transport: TransportState
  readonly #outgoing: OutgoingRequest
  readonly #deadline: Deadline
  readonly #endpoints: Endpoints
  /** The node whose response times apply to this call, or `wholeCluster` if the call names or prefers no node. */
  readonly #subject: string
  readonly #isEndpointForced: boolean
  readonly #untriedEndpoints: string[]
  readonly #failedAttempts: Attempt[] = []
  /** The attempts of a read that are still in flight, by their pending response. */
  readonly #openReads = new Map<Promise<HttpResponse>, ReadAttempt>()
  #hasRetried = false

  constructor(transport: TransportState, outgoing: OutgoingRequest, deadline: Deadline, preference?: Preference) {
    this.#transport = transport
    this.#outgoing = outgoing
    this.#deadline = deadline
    this.#endpoints = transport.settings.endpoints
    this.#subject = this.#endpoints.subjectOf(outgoing.path, preference)
    this.#isEndpointForced = preference?.only !== undefined || preference?.onlyNode !== undefined
    this.#untriedEndpoints = this.#endpoints.order(preference)
  }

  async send(): Promise<HttpResponse> {
    this.#transport.openCalls += 1
    try {
      return await this.#tryEndpoints()
    } finally {
      this.#transport.openCalls -= 1
      for (const { controller } of this.#openReads.values()) controller.abort()
    }
  }

  async #tryEndpoints(): Promise<HttpResponse> {
    while (this.#untriedEndpoints.length > 0) {
      const endpoint = this.#untriedEndpoints.shift()!
      const attemptDeadline = this.#chooseAttemptDeadline()
      try {
        const response = await this.#attempt(endpoint, attemptDeadline)
        const next = this.#handleResponse(endpoint, response)
        if (next === 'accept') return response
        if (next === 'give-up') break
      } catch (error) {
        const next = this.#handleFailure(endpoint, attemptDeadline, error)
        if (next === 'give-up') break
      } finally {
        if (attemptDeadline !== this.#deadline) attemptDeadline.end()
      }
    }
    throw chooseError(this.#outgoing, this.#transport.settings, this.#failedAttempts)
  }

  /** Returns part of the time for a quick read that has other endpoints left to try, and otherwise all of it. */
  #chooseAttemptDeadline(): Deadline {
    const isQuickRead = this.#outgoing.repeatable && !this.#outgoing.isSlow
    if (!isQuickRead || this.#untriedEndpoints.length === 0) return this.#deadline
    // `pace` tracks the cluster's response times and extends our timeouts while the cluster is slow.
    return shortenDeadline(this.#deadline, this.#endpoints.pace.stretch('attempt', this.#subject))
  }

  /** Records what the response says about the endpoint, and decides how the call continues. */
  #handleResponse(endpoint: string, response: HttpResponse): 'accept' | 'try-next' | 'give-up' {
    if (!isGatewayStatus(response.status)) {
      this.#endpoints.noteSimulated(response.isSimulated)
      // Don't make an endpoint the first choice for other calls just because this caller insisted on it.
      if (this.#isEndpointForced) this.#endpoints.recordReachable(response.endpoint)
      else this.#endpoints.recordAnswer(response.endpoint)
      return 'accept'
    }

    // A reverse proxy responded in place of the node, with a status such as 502.
    this.#endpoints.recordFailure(endpoint)
    // The gateway may have forwarded the write, so don't send it to another endpoint.
    if (!this.#outgoing.repeatable) return 'accept'

    const cause = new Error(`HTTP ${response.status} from a gateway`)
    const isLate = gatewayTimeoutStatuses.includes(response.status)
    // The node may still be working on a heavy read, so don't give it the same read through another endpoint.
    const timedOut = this.#outgoing.isHeavy && isLate
    this.#failedAttempts.push({ endpoint, cause, timedOut, isLate })
    return timedOut ? 'give-up' : 'try-next'
  }

  /**
   * Records an attempt that got no response, and decides how the call continues.
   * @throws If the request is a write that may have arrived, or the caller has cancelled the call or lost its job.
   */
  #handleFailure(endpoint: string, attemptDeadline: Deadline, error: unknown): 'try-next' | 'give-up' {
    const { sent, cause } = unwrapFailure(error)
    if (!this.#outgoing.repeatable && sent) throw new OutcomeUnknown(this.#outgoing, endpoint, cause)
    if (cause instanceof LostJob) throw cause
    if (this.#deadline.isCancelled) throw this.#deadline.signal.reason

    // `timedOut` means that the request was sent but not answered in time. `isLate` means that time ran out before we
    // could send it, although the machine didn't ignore our connection. Both point to a slow node, not a dead one.
    const timedOut = sent && attemptDeadline.signal.aborted
    if (!timedOut || !this.#outgoing.isSlow) this.#endpoints.recordFailure(endpoint)
    const isLate = !sent && isTimeout(cause) && !this.#transport.agents.connections.isIgnoredBy(endpoint)
    this.#failedAttempts.push({ endpoint, cause, timedOut, isLate })
    if (this.#deadline.signal.aborted) return 'give-up'

    // The request may have failed only because a reused connection was already dead, so allow one retry per call.
    const isConnectionLost = sent && !attemptDeadline.signal.aborted
    if (isConnectionLost && !this.#hasRetried) {
      this.#hasRetried = true
      this.#untriedEndpoints.push(endpoint)
    }
    return 'try-next'
  }

  /** Sends the request to one endpoint. */
  #attempt(endpoint: string, attemptDeadline: Deadline): Promise<HttpResponse> {
    if (attemptDeadline.signal.aborted) throw new ExchangeFailed(false, attemptDeadline.signal.reason)
    return this.#outgoing.repeatable ? this.#attemptRead(endpoint, attemptDeadline) : this.#attemptWrite(endpoint)
  }

  #attemptWrite(endpoint: string): Promise<HttpResponse> {
    const { writeAgent } = this.#transport.agents
    const options = buildDispatchOptions(this.#outgoing, endpoint)
    return this.#measure(endpoint, exchange(writeAgent, options, this.#deadline.signal, currentSendCheck()))
  }

  /** Settles with this attempt's result, unless an earlier attempt first gets a response that isn't a gateway error. */
  async #attemptRead(endpoint: string, attemptDeadline: Deadline): Promise<HttpResponse> {
    const read = new ReadAttempt()
    const agent = this.#transport.agents.chooseReadAgent(endpoint, this.#outgoing)
    const options = buildDispatchOptions(this.#outgoing, endpoint)
    const response = this.#measure(endpoint, exchange(agent, options, read.controller.signal, read.markSent))

    const lateResponses = [...this.#openReads.keys()].map(waitForLateResponse)
    this.#openReads.set(response, read)
    const ownResponse = response.finally(() => this.#openReads.delete(response))
    try {
      return await attemptDeadline.race(Promise.race([...lateResponses, ownResponse]))
    } catch (error) {
      if (!attemptDeadline.signal.aborted) throw error
      // The attempt timed out. Leave it open for a late response, unless it was never sent or many calls are open:
      // reads that wait for a hung node must not use up the connections to all endpoints.
      const hasManyOpenCalls = this.#transport.openCalls > maxConnections / 2
      if (!read.isSent || hasManyOpenCalls) read.controller.abort(attemptDeadline.signal.reason)
      throw new ExchangeFailed(read.isSent, attemptDeadline.signal.reason)
    }
  }

  /**
   * Waits for the response and reports its duration to `pace`. Error responses aren't recorded, because Proxmox
   * deliberately delays some of them.
   */
  async #measure(endpoint: string, response: Promise<HttpResponse>): Promise<HttpResponse> {
    const { settings, closing } = this.#transport
    const { method, path, isSlow } = this.#outgoing
    // If the response is overdue, `pace` reuses these headers for a "control", a cheap request that tests the speed.
    const { 'content-type': _, ...headers } = this.#outgoing.headers
    const isAuthenticated = 'authorization' in headers || 'cookie' in headers
    const isMeasured = !isSlow && this.#deadline.isPaced && isAuthenticated

    const waitedBeforeAttemptMs = this.#deadline.waitedMs()
    const request: OpenRequest = {
      subject: this.#subject,
      isMeasured,
      endpointCount: this.#endpoints.origins.length,
      sentAtMs: steadyNow(),
      waitedMs: () => this.#deadline.waitedMs() - waitedBeforeAttemptMs,
      sendControl: (subject) => sendControl(settings, { subject, endpoint, headers, signal: closing.signal }),
    }
    const answer = await this.#endpoints.pace.follow(request, response)

    const isSuccessfulGet = method === 'GET' && answer.status === 200
    if (isMeasured && isSuccessfulGet && showsPace(path, request.waitedMs())) {
      this.#endpoints.pace.recordAnswer(this.#subject, request.sentAtMs, request.waitedMs())
    }
    return answer
  }
}

/** A read's attempt at one endpoint. It has its own controller, because it may stay open after it has timed out. */
class ReadAttempt {
  readonly controller = new AbortController()
  isSent = false

  /** Called by `exchange` right before it writes the request. */
  readonly markSent = (): void => {
    this.isSent = true
  }
}

/**
 * Resolves with the response to an earlier attempt. If that attempt fails or gets a gateway error, the promise never
 * settles, so that it can't win the race against the current attempt.
 */
function waitForLateResponse(earlierResponse: Promise<HttpResponse>): Promise<HttpResponse> {
  const never = new Promise<never>(() => {})
  return earlierResponse.then(
    (response) => (isGatewayStatus(response.status) ? never : response),
    () => never,
  )
}

function buildDispatchOptions(
  { url, method, headers, body }: OutgoingRequest,
  endpoint: string,
): Dispatcher.DispatchOptions & { origin: string } {
  return { origin: endpoint, path: url, method, headers, body: body ?? null }
}

/** Enough time for Proxmox to reject a token, which it delays by 3 s. With less, we would only see a timeout. */
const tokenRefusalMs = 4_000

/**
 * Returns the deadline for one attempt while other endpoints remain to be tried. The attempt gets half of the remaining
 * time, but at least `tokenRefusalMs` if more than that is left.
 */
function shortenDeadline(deadline: Deadline, stretch: Stretch): Deadline {
  const remainingMs = deadline.remainingMs()
  const shareMs = remainingMs > tokenRefusalMs ? Math.max(tokenRefusalMs, remainingMs / 2) : remainingMs / 2
  return startDeadline(shareMs, deadline.signal, deadline.isPaced ? stretch : undefined)
}

function unwrapFailure(error: unknown): { sent: boolean; cause: unknown } {
  if (!(error instanceof ExchangeFailed)) throw error
  return { sent: error.sent, cause: error.cause instanceof NotConnected ? error.cause.cause : error.cause }
}

function chooseError(call: Call, { cluster, endpoints }: TransportOptions, attempts: readonly Attempt[]): Error {
  // Prefer a certificate error from a configured endpoint. It's the most useful one, because it won't fix itself.
  const causes = attempts.filter(({ endpoint }) => endpoints.isConfigured(endpoint)).map(({ cause }) => cause)
  const certificateError = causes.find(
    (cause) => cause instanceof CertificateMismatch || cause instanceof CertificateUntrusted,
  )
  return certificateError ?? new Unreachable(call, cluster, attempts)
}
