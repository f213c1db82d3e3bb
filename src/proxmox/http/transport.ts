/**
 * Sends a request to one of the nodes of a cluster, and fails over to the others.
 *
 * A read changes nothing, so it goes from endpoint to endpoint until one answers or its deadline ends. For example,
 * with 10 s and a first node that hangs, the next is asked after 5 s, and the first may still answer meanwhile. A read
 * that is known to be slow stays with the endpoint that has accepted it, because all others would pass it on to the same node.
 *
 * A write goes to the next endpoint only if it was certainly not sent. Once it may have arrived, a failure is
 * `OutcomeUnknown`, and the caller must look for its effect instead of repeating it.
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
  /** With its query. */
  url: string
  headers: Record<string, string>
  body?: string
  /** It changes nothing, so it may be sent to several endpoints one after another: reads and logins. */
  repeatable: boolean
  /** Slow even on a healthy node: one endpoint gets the whole time, and a timeout does not count against it. */
  isSlow: boolean
  /** A slow read that can occupy one of a node's API workers for many seconds. */
  isHeavy: boolean
}

export interface Transport {
  /**
   * Sends a request to the best endpoint and, if that fails, to the next one. A write is sent to another endpoint only if the
   * first one cannot have received it. Throws `Unreachable`, `CertificateMismatch`, `CertificateUntrusted`, `OutcomeUnknown`, or the reason of the
   * caller's signal.
   */
  send(outgoing: OutgoingRequest, deadline: Deadline, preference?: Preference): Promise<HttpResponse>
  /** Its certificate is verified like that of any request. `signal` destroys the connection. */
  openSocket(url: string, headers: Record<string, string>, signal?: AbortSignal): WebSocket
  close(): Promise<void>
}

/** pveproxy closes idle connections after 5 s. Closing them earlier avoids requests on a connection that is just ending. */
const keepAliveMs = 3_000
/** On a reused connection a dead endpoint looks like a slow one, so a heavy read takes only one that has just answered. */
const heavyKeepAliveMs = 1000
const maxConnections = 24
/** With these a reverse proxy has stopped waiting, and the node may still be at work. */
const gatewayTimeoutStatuses = [504, 524]
/** pveproxy sends WebSocket messages of at most 128 KiB. A much larger one ends the connection before it is stored. */
const webSocket = { maxPayloadSize: 1024 * 1024, maxFragments: 1024 }

interface TransportOptions extends ConnectionOptions {
  cluster: string
}

interface OpenCall {
  outgoing: OutgoingRequest
  deadline: Deadline
  /** Whose pace it follows. */
  subject: string
  /** The requests of a read that may still be answered. */
  requests: Map<Promise<HttpResponse>, AbortController>
}

export function createTransport(settings: TransportOptions): Transport {
  const { endpoints, connectTimeoutMs } = settings
  const { pace } = endpoints
  const closing = new AbortController()
  const connections = createConnections(settings, () =>
    startDeadline(connectTimeoutMs, undefined, pace.stretch('attempt', wholeCluster)),
  )
  const agentOptions = {
    connect: connections.connect,
    connections: maxConnections,
    // `Deadline` limits the whole request instead.
    headersTimeout: 0,
    bodyTimeout: 0,
  }
  const keepFor = (ms: number): Agent.Options => ({ keepAliveTimeout: ms, keepAliveMaxTimeout: ms })
  const readAgent = new Agent({ ...agentOptions, ...keepFor(keepAliveMs) })
  // If the server closes a reused connection, nobody knows whether it received the write. So each write gets a new
  // connection (`pipelining: 0` switches keep-alive off).
  const writeAgent = new Agent({ ...agentOptions, pipelining: 0, webSocket })
  // Heavy reads are limited for each node, and take no connection from the quick ones.
  const heavyAgent = new Agent({ ...agentOptions, ...keepFor(heavyKeepAliveMs), connections: null })
  // Only a worker of pveproxy that is free accepts a new connection.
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

  /** Tells the pace of the cluster how long the answer takes. Refusals say nothing, since Proxmox delays some of them. */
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

  /** Gives the answer of this endpoint, or that of an earlier one which has only been late. */
  async function attempt(call: OpenCall, endpoint: string, share: Deadline): Promise<HttpResponse> {
    const { outgoing, deadline, requests } = call
    const controller = new AbortController()
    let isSent = false
    const signal = outgoing.repeatable ? controller.signal : deadline.signal
    if (share.signal.aborted) throw new ExchangeFailed(isSent, share.signal.reason)

    const response = measure(
      call,
      endpoint,
      dispatch(outgoing, endpoint, signal, () => {
        isSent = true
      }),
    )
    if (!outgoing.repeatable) return response

    const answer = new Promise<HttpResponse>((resolve, reject) => {
      for (const earlier of requests.keys())
        earlier.then(
          (late) => isGatewayStatus(late.status) || resolve(late),
          () => {},
        )
      response.finally(() => requests.delete(response)).then(resolve, reject)
    })
    requests.set(response, controller)
    try {
      return await share.race(answer)
    } catch (error) {
      if (!share.signal.aborted) throw error
      // Reads for a node that hangs must not use up the connections to all endpoints.
      if (!isSent || openCalls > maxConnections / 2) controller.abort(share.signal.reason)
      throw new ExchangeFailed(isSent, share.signal.reason)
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
          // The gateway may have passed a write on, so no other endpoint gets it.
          if (!outgoing.repeatable) return answer

          const isLate = gatewayTimeoutStatuses.includes(answer.status)
          const timedOut = outgoing.isHeavy && isLate
          attempts.push({ endpoint, cause: new Error(`HTTP ${answer.status} from a gateway`), timedOut, isLate })
          if (timedOut) break
          continue
        }

        // An endpoint that the caller insisted on does not become the first choice for others.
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

        // A reused connection may have been dead already, so one endpoint gets a second attempt.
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

  /** A WebSocket's own `close` waits for the server's answer without a limit, and undici does not hand out its socket. */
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

/** Proxmox delays the refusal of a token by 3 s. With less time, a refusal would look like a timeout. */
const tokenRefusalMs = 4_000

/** While there are other endpoints to try, one gets half of the remaining time, but if possible enough to refuse a token. */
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
  // A wrong certificate at a configured endpoint is the most useful error, because it does not go away by itself.
  const causes = attempts.filter(({ endpoint }) => endpoints.isConfigured(endpoint)).map(({ cause }) => cause)
  const certificateError = causes.find(
    (cause) => cause instanceof CertificateMismatch || cause instanceof CertificateUntrusted,
  )
  return certificateError ?? new Unreachable(call, cluster, attempts)
}
