/**
 * Socket Mode for the fake Slack server: the WebSockets over which an app receives commands, interactions and events.
 *
 * The app gets a single-use URL from `apps.connections.open`, connects, and receives a hello. We then send envelopes to
 * the open sockets in turn, and match each acknowledgement by its `envelope_id`. Tests use `SocketModeControls` to
 * interrupt the connections.
 */
import { randomUUID } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { type WebSocket, WebSocketServer } from 'ws'
import type { ChatSender } from './delivery.ts'
import { type Fields, fields, string } from './fields.ts'
import { APP_ID } from './workspace.ts'

/** Slack allows "up to 10 open connections at the same time" (docs.slack.dev/apis/events-api/using-socket-mode). */
const MAX_SOCKETS = 10
const PING_MS = 10_000

type DisconnectReason = 'warning' | 'refresh_requested' | 'link_disabled' | 'too_many_websockets'

export interface SocketModeControls {
  /** Returns how many sockets can currently receive an envelope. */
  sockets(): number
  /** Asks `count` sockets (default 1) to reconnect, as Slack does every few hours. They receive no more envelopes. */
  refresh(options?: { reason?: DisconnectReason; count?: number }): void
  /** Drops the TCP connections without a close frame. */
  dropSockets(): void
  /**
   * Makes the next connections stall, one per argument. Each is accepted, but never gets its handshake or its hello.
   */
  withhold(...answers: ('handshake' | 'hello')[]): void
}

export interface SocketMode extends SocketModeControls {
  /** Returns the response to `apps.connections.open`, whose URL can be used for one connection. */
  open(): Fields
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void
  sender: ChatSender
  close(): void
}

export function createSocketMode(port: () => number, changed: () => void): SocketMode {
  const server = new WebSocketServer({ noServer: true })
  const tickets = new Set<string>()
  const withheld: string[] = []
  let live: WebSocket[] = []
  /** The callbacks that wait for an acknowledgement, by envelope ID. */
  const pending = new Map<string, (ack: Fields) => void>()
  const pings = setInterval(() => {
    for (const ws of live) ws.ping()
  }, PING_MS)

  function send(ws: WebSocket, message: Fields): void {
    ws.send(JSON.stringify(message))
  }

  function leave(ws: WebSocket): void {
    live = live.filter((other) => other !== ws)
    changed()
  }

  function disconnect(ws: WebSocket, reason: DisconnectReason): void {
    send(ws, { type: 'disconnect', reason, debug_info: { host: 'stand-in' } })
    leave(ws)
  }

  function accept(ws: WebSocket): void {
    ws.on('close', () => leave(ws))
    ws.on('error', () => leave(ws))
    ws.on('message', (data) => {
      const message = fields(JSON.parse(String(data)))
      const id = string(message.envelope_id)
      pending.get(id)?.(fields(message.payload))
      pending.delete(id)
    })
    if (live.length >= MAX_SOCKETS) {
      disconnect(ws, 'too_many_websockets')
      return
    }
    live.push(ws)
    const debug_info = { host: 'stand-in', build_number: 1, approximate_connection_time: 18_060 }
    send(ws, { type: 'hello', num_connections: live.length, connection_info: { app_id: APP_ID }, debug_info })
    changed()
  }

  return {
    sockets: () => live.length,
    refresh({ reason = 'refresh_requested', count = 1 } = {}) {
      for (const ws of live.slice(0, count)) disconnect(ws, reason)
    },
    dropSockets() {
      for (const ws of live) ws.terminate()
    },
    withhold: (...answers) => void withheld.push(...answers),
    open() {
      const ticket = randomUUID()
      tickets.add(ticket)
      return { ok: true, url: `ws://127.0.0.1:${port()}/link/?ticket=${ticket}&app_id=${APP_ID}` }
    },
    upgrade(request, socket, head) {
      const { pathname, searchParams } = new URL(request.url ?? '/', 'http://stand-in')
      const hasValidTicket = pathname === '/link/' && tickets.delete(searchParams.get('ticket') ?? '')
      const stalledStep = withheld.shift()
      if (stalledStep === 'handshake')
        socket
          .resume()
          .on('end', () => socket.destroy())
          .on('error', () => {})
      else if (stalledStep === 'hello') server.handleUpgrade(request, socket, head, (ws) => ws.on('error', () => {}))
      else if (hasValidTicket) server.handleUpgrade(request, socket, head, accept)
      else socket.end('HTTP/1.1 404 Not Found\r\nconnection: close\r\n\r\n')
    },
    sender({ id, kind, payload, retry }) {
      // Use the sockets in turn, by moving the first one to the back.
      const ws = live.shift()
      if (!ws) return Promise.reject(new Error('dispatch_failed, no socket is connected'))
      live.push(ws)
      const retried = retry ? { retry_attempt: retry.num, retry_reason: retry.reason } : {}
      send(ws, { envelope_id: id, type: kind, payload, accepts_response_payload: kind !== 'events_api', ...retried })
      return new Promise((resolve) => pending.set(id, resolve))
    },
    close() {
      clearInterval(pings)
      for (const ws of server.clients) ws.terminate()
      server.close()
    },
  }
}
