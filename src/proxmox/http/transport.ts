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
import { Agent, type buildConnector, WebSocket } from 'undici'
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
import { type ConnectionOptions, createConnections } from './connections.ts'
import { sendControl } from './control.ts'
import { type Deadline, type Stretch, startDeadline } from './deadline.ts'
import type { Preference } from './endpoints.ts'
import { ExchangeFailed, exchange, type HttpResponse } from './exchange.ts'
import { type OpenRequest, showsPace, wholeCluster } from './pace.ts'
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

/**
 * How long we keep idle connections. pveproxy (Proxmox's HTTP server) closes them after 5 s, so we close them earlier
 * to avoid sending a request on a connection that is being closed.
 */
const keepAliveMs = 3_000
/**
 * The keep-alive time for heavy reads. On a reused connection, a dead endpoint looks like a slow one, so these reads
 * only reuse a connection that has just delivered a response.
 */
const heavyKeepAliveMs = 1000
const maxConnections = 24
/** Statuses that mean that a reverse proxy stopped waiting. The node may still be working on the request. */
const gatewayTimeoutStatuses = [504, 524]
/** WebSocket limits. pveproxy sends at most 128 KiB per message, so we disconnect rather than buffer far more. */
const webSocket = { maxPayloadSize: 1024 * 1024, maxFragments: 1024 }

interface TransportOptions extends ConnectionOptions {
  cluster: string
}

/** The state of one `send` call, across all of its attempts. */
interface OpenCall {
  outgoing: OutgoingRequest
  deadline: Deadline
  /** The node whose response times apply to this call, or `wholeCluster` if any node can handle it. */
  subject: string
  /** The attempts of a read that are still in flight, each with the controller that aborts it. */
  requests: Map<Promise<HttpResponse>, AbortController>
}

export function createTransport(settings: TransportOptions): Transport {
  const { endpoints, connectTimeoutMs } = settings
  // `pace` tracks the cluster's response times and extends our timeouts while the cluster is slow.
  const { pace } = endpoints
  const closing = new AbortController()
  const connections = createConnections(settings, () =>
    startDeadline(connectTimeoutMs, undefined, pace.stretch('attempt', wholeCluster)),
  )
  const agentOptions = {
    connect: connections.connect,
    connections: maxConnections,
    // Disable undici's timeouts, because a `Deadline` limits the whole request.
    headersTimeout: 0,
    bodyTimeout: 0,
  }
  const keepAliveOptions = (ms: number): Agent.Options => ({ keepAliveTimeout: ms, keepAliveMaxTimeout: ms })
  const readAgent = new Agent({ ...agentOptions, ...keepAliveOptions(keepAliveMs) })
  // Use a new connection for each write (`pipelining: 0` disables keep-alive). If the server closed a reused
  // connection, we couldn't tell whether it had received the write.
  const writeAgent = new Agent({ ...agentOptions, pipelining: 0, webSocket })
  // Heavy reads are already limited per node. Give them their own pool so that they don't block quick reads.
  const heavyAgent = new Agent({ ...agentOptions, ...keepAliveOptions(heavyKeepAliveMs), connections: null })
  // Used while a slow read occupies one of pveproxy's workers: a new connection always goes to a free worker.
  const freshAgent = new Agent({ ...agentOptions, pipelining: 0, connections: null })

  let openCalls = 0

  function dispatch(
    outgoing: OutgoingRequest,
    endpoint: string,
    signal: AbortSignal,
    onSent: () => void,
  ): Promise<HttpResponse> {
    const options = {
      origin: endpoint,
      path: outgoing.url,
      method: outgoing.method,
      headers: outgoing.headers,
      body: outgoing.body ?? null,
    }
    if (!outgoing.repeatable) return exchange(writeAgent, options, signal, currentSendCheck())

    const usualAgent = outgoing.isHeavy ? heavyAgent : readAgent
    return exchange(endpoints.hasBusyProxy(endpoint) ? freshAgent : usualAgent, options, signal, onSent)
  }

  /**
   * Waits for the response and reports its duration to `pace`. Error responses aren't recorded, because Proxmox
   * deliberately delays some of them.
   */
  async function measure(
    { outgoing, deadline, subject }: OpenCall,
    endpoint: string,
    response: Promise<HttpResponse>,
  ): Promise<HttpResponse> {
    const { 'content-type': _, ...headers } = outgoing.headers
    const isAuthenticated = 'authorization' in headers || 'cookie' in headers
    const isMeasured = !outgoing.isSlow && deadline.isPaced && isAuthenticated

    const earlierMs = deadline.waitedMs()
    const request: OpenRequest = {
      subject,
      isMeasured,
      endpointCount: endpoints.origins.length,
      sentAtMs: steadyNow(),
      waitedMs: () => deadline.waitedMs() - earlierMs,
      sendControl: (about) => sendControl(settings, { subject: about, endpoint, headers, signal: closing.signal }),
    }
    const answer = await pace.follow(request, response)
    if (
      isMeasured &&
      outgoing.method === 'GET' &&
      answer.status === 200 &&
      showsPace(outgoing.path, request.waitedMs())
    ) {
      pace.recordAnswer(subject, request.sentAtMs, request.waitedMs())
    }
    return answer
  }

  /** Sends the request to one endpoint. A read also accepts a late response to an earlier attempt. */
  async function attempt(call: OpenCall, endpoint: string, attemptDeadline: Deadline): Promise<HttpResponse> {
    const { outgoing, deadline, requests } = call
    const controller = new AbortController()
    let isSent = false
    const signal = outgoing.repeatable ? controller.signal : deadline.signal
    if (attemptDeadline.signal.aborted) throw new ExchangeFailed(isSent, attemptDeadline.signal.reason)

    const response = measure(
      call,
      endpoint,
      dispatch(outgoing, endpoint, signal, () => {
        isSent = true
      }),
    )
    if (!outgoing.repeatable) return response

    // Settle with this attempt's result, unless an earlier attempt first gets a response that isn't a gateway error.
    const answer = new Promise<HttpResponse>((resolve, reject) => {
      for (const earlierResponse of requests.keys())
        earlierResponse.then(
          (lateResponse) => isGatewayStatus(lateResponse.status) || resolve(lateResponse),
          () => {},
        )
      response.finally(() => requests.delete(response)).then(resolve, reject)
    })
    requests.set(response, controller)
    try {
      return await attemptDeadline.race(answer)
    } catch (error) {
      if (!attemptDeadline.signal.aborted) throw error
      // The attempt timed out. Leave it open for a late response, unless it was never sent or many calls are open:
      // reads that wait for a hung node must not use up the connections to all endpoints.
      if (!isSent || openCalls > maxConnections / 2) controller.abort(attemptDeadline.signal.reason)
      throw new ExchangeFailed(isSent, attemptDeadline.signal.reason)
    }
  }

  async function send(outgoing: OutgoingRequest, deadline: Deadline, preference?: Preference): Promise<HttpResponse> {
    const subject = endpoints.subjectOf(outgoing.path, preference)
    const call: OpenCall = { outgoing, deadline, subject, requests: new Map() }
    openCalls += 1
    try {
      return await tryEndpoints(call, preference)
    } finally {
      openCalls -= 1
      for (const controller of call.requests.values()) controller.abort()
    }
  }

  async function tryEndpoints(call: OpenCall, preference?: Preference): Promise<HttpResponse> {
    const { outgoing, deadline, subject } = call
    const attempts: Attempt[] = []
    const untried = endpoints.order(preference)
    let hasRetried = false

    for (let endpoint = untried.shift(); endpoint !== undefined; endpoint = untried.shift()) {
      const mayShorten = outgoing.repeatable && !outgoing.isSlow && untried.length > 0
      const attemptDeadline = mayShorten ? shortenDeadline(deadline, pace.stretch('attempt', subject)) : deadline
      try {
        const answer = await attempt(call, endpoint, attemptDeadline)
        if (isGatewayStatus(answer.status)) {
          endpoints.recordFailure(endpoint)
          // The gateway may have forwarded the write, so don't send it to another endpoint.
          if (!outgoing.repeatable) return answer

          const isLate = gatewayTimeoutStatuses.includes(answer.status)
          const timedOut = outgoing.isHeavy && isLate
          attempts.push({ endpoint, cause: new Error(`HTTP ${answer.status} from a gateway`), timedOut, isLate })
          if (timedOut) break
          continue
        }

        // Don't make an endpoint the first choice for other calls just because this caller insisted on it.
        const isForcedEndpoint = preference?.only !== undefined || preference?.onlyNode !== undefined
        if (isForcedEndpoint) endpoints.recordReachable(answer.endpoint)
        else endpoints.recordAnswer(answer.endpoint)
        return answer
      } catch (error) {
        const { sent, cause } = unwrapFailure(error)
        if (!outgoing.repeatable && sent) throw new OutcomeUnknown(outgoing, endpoint, cause)
        if (cause instanceof LostJob) throw cause
        if (deadline.isCancelled) throw deadline.signal.reason

        const timedOut = sent && attemptDeadline.signal.aborted
        if (!timedOut || !outgoing.isSlow) endpoints.recordFailure(endpoint)
        attempts.push({
          endpoint,
          cause,
          timedOut,
          isLate: !sent && isTimeout(cause) && !connections.isIgnoredBy(endpoint),
        })
        if (deadline.signal.aborted) break

        // The request may have failed only because a reused connection was already dead, so allow one retry per call.
        if (sent && !attemptDeadline.signal.aborted && !hasRetried) {
          hasRetried = true
          untried.push(endpoint)
        }
      } finally {
        if (attemptDeadline !== deadline) attemptDeadline.end()
      }
    }
    throw chooseError(outgoing, settings, attempts)
  }

  /**
   * Creates an agent whose sockets are destroyed when `signal` aborts. We need this because `WebSocket.close` waits
   * indefinitely for the server's reply, and undici doesn't expose the underlying socket.
   */
  function createAbortableAgent(signal: AbortSignal): Agent {
    signal.throwIfAborted()
    const connect: buildConnector.connector = (options, callback) =>
      agentOptions.connect(options, (...result) => {
        signal.addEventListener('abort', () => result[1]?.destroy(), { once: true })
        callback(...result)
      })

    const agent = new Agent({ ...agentOptions, connect, pipelining: 0, webSocket })
    signal.addEventListener('abort', () => void agent.destroy(), { once: true })
    return agent
  }

  return {
    send,
    openSocket(url, headers, signal) {
      const dispatcher = signal ? createAbortableAgent(signal) : writeAgent
      return new WebSocket(url, { protocols: ['binary'], headers, dispatcher })
    },
    async close() {
      closing.abort()
      await Promise.all([readAgent, writeAgent, heavyAgent, freshAgent].map((agent) => agent.destroy()))
    },
  }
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
