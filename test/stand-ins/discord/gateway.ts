/**
 * The fake Discord server's gateway: the WebSocket over which a bot receives events.
 *
 * A bot connects, gets a hello, and then either identifies to start a session or resumes its previous one. We keep one
 * session with all its events, so that those missed during a disconnection can be sent again. Tests use
 * `GatewayControls` to interrupt the connection in the ways that Discord does.
 */
import { randomUUID } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { type WebSocket, WebSocketServer } from 'ws'
import { type Fields, fields, string } from '../slack/fields.ts'

/** Discord's gateway opcodes. */
const Op = {
  dispatch: 0,
  heartbeat: 1,
  identify: 2,
  resume: 6,
  reconnect: 7,
  invalidSession: 9,
  hello: 10,
  ack: 11,
} as const
const OP_NAMES: Record<number, string> = {
  [Op.heartbeat]: 'heartbeat',
  [Op.identify]: 'identify',
  [Op.resume]: 'resume',
}
/** The intents that Discord only grants on request: GuildMembers, GuildPresences and MessageContent. */
const PRIVILEGED_INTENTS = (1 << 1) | (1 << 8) | (1 << 15)

interface Session {
  id: string
  seq: number
  /** All events since the bot identified, kept so that they can be sent again when it resumes. */
  events: Fields[]
  socket: WebSocket | undefined
}

export interface GatewayControls {
  /** Returns how many sockets are receiving events, which is 0 or 1. */
  sockets(): number
  /** Asks the bot to reconnect and resume (op 7), as Discord does from time to time. */
  reconnect(): void
  /**
   * Drops the TCP connections without a close frame. On resume, the last `replay` events that the bot saw are repeated.
   */
  dropSockets(options?: { replay?: number }): void
  /** Invalidates the session (op 9). The bot must identify again unless `resumable` is set. */
  invalidSession(options?: { resumable?: boolean }): void
  /** A log of what happened on the sockets, with entries such as `identify`, `resume`, `heartbeat` and `close 4004`. */
  gatewayLog: string[]
}

export interface Gateway extends GatewayControls {
  dispatch(type: string, data: Fields): void
  /** Revokes the bot's token: closes the current sockets and all later logins with 4004 (authentication failed). */
  revoke(): void
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void
  close(): void
}

export interface GatewayParts {
  token: string
  url: () => string
  heartbeatMs: number
  /** Returns the data of the `READY` event. */
  ready: () => Fields
  /** Returns the data of the `GUILD_CREATE` events that follow `READY`. */
  guilds: () => Fields[]
  /** Called whenever the gateway's state or log changes. */
  changed: () => void
  /** Collects the ways in which the bot broke Discord's rules. */
  violations: string[]
}

export function createGateway(parts: GatewayParts): Gateway {
  const server = new WebSocketServer({ noServer: true })
  const gatewayLog: string[] = []
  let session: Session | undefined
  let eventsToRepeat = 0
  let isRevoked = false

  const send = (socket: WebSocket | undefined, message: Fields) => socket?.send(JSON.stringify(message))
  const log = (entry: string) => {
    gatewayLog.push(entry)
    parts.changed()
  }

  function dispatch(type: string, data: Fields): void {
    if (!session) return
    session.seq += 1
    const event = { op: Op.dispatch, t: type, s: session.seq, d: data }
    session.events.push(event)
    send(session.socket, event)
  }

  function close(socket: WebSocket, code: number): void {
    log(`close ${code}`)
    socket.close(code)
  }

  /**
   * Returns the close code for a bad token (4004) or privileged intents (4014), or `undefined` if the bot may log in.
   */
  function findCloseCode(data: Fields): number | undefined {
    if (isRevoked || data.token !== parts.token) return 4004
    if ((Number(data.intents ?? 0) & PRIVILEGED_INTENTS) === 0) return undefined
    parts.violations.push(`identify asks for privileged intents: ${data.intents}`)
    return 4014
  }

  function identify(socket: WebSocket): void {
    session = { id: randomUUID(), seq: 0, events: [], socket }
    dispatch('READY', { ...parts.ready(), session_id: session.id, resume_gateway_url: parts.url() })
    for (const guild of parts.guilds()) dispatch('GUILD_CREATE', guild)
  }

  function resume(socket: WebSocket, data: Fields): void {
    if (!session || session.id !== data.session_id) {
      send(socket, { op: Op.invalidSession, d: false })
      return
    }
    session.socket = socket
    const seen = Number(data.seq) - eventsToRepeat
    eventsToRepeat = 0
    for (const event of session.events) if (Number(event.s) > seen && event.t !== 'READY') send(socket, event)
    dispatch('RESUMED', {})
  }

  function receive(socket: WebSocket, { op, d }: Fields): void {
    if (op === Op.heartbeat) send(socket, { op: Op.ack })
    log(OP_NAMES[Number(op)] ?? `op ${op}`)
    if (op !== Op.identify && op !== Op.resume) return
    const code = findCloseCode(fields(d))
    if (code !== undefined) close(socket, code)
    else if (op === Op.identify) identify(socket)
    else resume(socket, fields(d))
    parts.changed()
  }

  function accept(socket: WebSocket): void {
    const leave = () => {
      if (session?.socket === socket) session.socket = undefined
      parts.changed()
    }
    socket.on('close', leave)
    socket.on('error', leave)
    socket.on('message', (data) => receive(socket, fields(JSON.parse(String(data)))))
    send(socket, { op: Op.hello, d: { heartbeat_interval: parts.heartbeatMs } })
  }

  return {
    gatewayLog,
    dispatch,
    sockets: () => (session?.socket === undefined ? 0 : 1),
    reconnect: () => void send(session?.socket, { op: Op.reconnect, d: null }),
    dropSockets({ replay = 0 } = {}) {
      eventsToRepeat = replay
      for (const socket of server.clients) socket.terminate()
    },
    invalidSession({ resumable = false } = {}) {
      const { socket } = session ?? {}
      if (!resumable) session = undefined
      send(socket, { op: Op.invalidSession, d: resumable })
    },
    revoke() {
      isRevoked = true
      for (const socket of server.clients) close(socket, 4004)
    },
    upgrade(request, socket, head) {
      const { pathname, searchParams } = new URL(request.url ?? '/', 'http://stand-in')
      const isSupported = string(searchParams.get('v')) === '10' && searchParams.get('encoding') === 'json'
      if (pathname === '/gateway' && isSupported) server.handleUpgrade(request, socket, head, accept)
      else socket.end('HTTP/1.1 404 Not Found\r\nconnection: close\r\n\r\n')
    },
    close() {
      for (const socket of server.clients) socket.terminate()
      server.close()
    },
  }
}
