/** Records the API requests that reach the Proxmox simulator, so that benchmarks can count and time them. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { IncomingMessage } from 'node:http'

export interface Seen {
  /** When the request arrived, in milliseconds of this process's `performance.now()`. */
  at: number
  method: string
  /** The path without the `/api2/json` prefix and the query string. */
  path: string
  /** The API token's ID (`user@realm!name`), if the request has one. */
  tokenId?: string | undefined
  /** When the response was written. Undefined while the request is pending. */
  answeredAt?: number
}

/** Node's built-in diagnostics channels for when a request's headers have been parsed and its response written. */
const requestStartChannel = 'http.server.request.start'
const responseFinishChannel = 'http.server.response.finish'

/**
 * Calls `listener` for each request to `endpoints`, before the simulator handles it. The simulator must run in this
 * process. There is no proxy involved, so the request isn't delayed. Returns a function that unsubscribes.
 */
export function onRequests(endpoints: readonly string[], listener: (request: Seen) => void): () => void {
  const ports = new Set(endpoints.map((endpoint) => Number(new URL(endpoint).port)))
  const records = new WeakMap<IncomingMessage, Seen>()
  const onStart = (message: unknown) => {
    const at = performance.now()
    const { request } = message as { request: IncomingMessage }
    if (!ports.has(request.socket.localPort ?? 0)) return
    const path = (request.url ?? '').replace(/^\/api2\/json/, '').replace(/\?.*$/s, '')
    const tokenId = /^PVEAPIToken=([^=]+)/.exec(request.headers.authorization ?? '')?.[1]
    const record = { at, method: request.method ?? '', path, tokenId }
    records.set(request, record)
    listener(record)
  }
  const onFinish = (message: unknown) => {
    const record = records.get((message as { request: IncomingMessage }).request)
    if (record) record.answeredAt = performance.now()
  }
  subscribe(requestStartChannel, onStart)
  subscribe(responseFinishChannel, onFinish)
  return () => {
    unsubscribe(requestStartChannel, onStart)
    unsubscribe(responseFinishChannel, onFinish)
  }
}

/**
 * Returns how many milliseconds the simulator spent on these requests before `until`, counting overlapping time once.
 * The requests must be in order of arrival.
 */
export function answering(requests: readonly Seen[], until: number): number {
  let busyMs = 0
  let end = 0
  for (const { at, answeredAt = until } of requests) {
    busyMs += Math.max(0, Math.min(answeredAt, until) - Math.max(at, end))
    end = Math.max(end, answeredAt)
  }
  return busyMs
}
