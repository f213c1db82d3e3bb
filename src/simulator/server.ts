/**
 * The HTTPS server of one simulated node, which imitates Proxmox's web server, pveproxy. Its port follows the node's
 * state:
 *
 * - `serving`: the node is running.
 * - `closed`: the machine is on but pveproxy isn't running, for example during boot, so connections are refused.
 * - `dropping`: the node is off. Connections to a real node would time out, but we close them immediately without
 *   sending anything, so that nobody has to wait.
 *
 * `requests/wire.ts` parses each request and `requests/dispatch.ts` runs its handler. In between, a test can use
 * `sim.intercept` to delay, reject or lose the request.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer, Server } from 'node:https'
import { type AddressInfo, createServer as createTcpServer, type Server as TcpServer } from 'node:net'
import type { Duplex } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { type WebSocket, WebSocketServer } from 'ws'
import { PveFault } from './base/fault.ts'
import { isRunning, lacksProxy, type NodeCertificate, type SimNode } from './model/model.ts'
import { openPipe } from './pipe.ts'
import { type Api, dispatch, identify } from './requests/dispatch.ts'
import type { Credentials } from './requests/login.ts'
import { checkMethod, type Format, parseTarget, readParams, sendFault, sendReply } from './requests/wire.ts'
import { findWaitingConsole } from './terminal/waiting-consoles.ts'

/** How long pveproxy keeps an idle connection open. */
const IDLE_MS = 5000
/** How long we wait before trying to listen again while another process is using the node's port. */
const RETRY_MS = 200

/** The `host:port` of every node in this process. A booting node isn't listening, but will need its port again. */
const reservedAddresses = new Set<string>()

export interface NodeServer {
  port: number
  /** Opens or closes the port to match the node's state. Like pveproxy, it also restarts for a new certificate. */
  update(): Promise<void>
  /** Opens an in-memory connection for a client in this process. Returns `undefined` while the API is down. */
  connect(): Duplex | undefined
  close(): Promise<void>
}

type PortState = 'serving' | 'closed' | 'dropping'

function findPortState(node: SimNode): PortState {
  if (node.power === 'off') return 'dropping'
  return isRunning(node) && !lacksProxy(node) ? 'serving' : 'closed'
}

const makeDroppingServer = (): TcpServer => createTcpServer((socket) => socket.destroy())

/** Starts the server for `sim.nodes[index]` on `port`, or on the next free port after it. */
export async function startNodeServer(
  api: Api,
  index: number,
  { host, port: firstPort }: { host: string; port: number },
): Promise<NodeServer> {
  // Look up the node each time, because a reset replaces the object.
  const currentNode = () => api.sim.nodes[index]!
  const createNodeServer = () => makeServer(api, currentNode)

  let servedCertificate: NodeCertificate = currentNode().certificate
  let portState: PortState = 'serving'
  let server: TcpServer | undefined = await listenOnFreePort(createNodeServer, host, firstPort)
  const { port } = server.address() as AddressInfo
  reservedAddresses.add(`${host}:${port}`)

  let isClosed = false
  let lastUpdate: Promise<void> = Promise.resolve()

  /** Restarts or stops the server if the node's state or certificate has changed. */
  async function followNode() {
    if (isClosed) return

    const isOutdated = portState !== findPortState(currentNode()) || servedCertificate !== currentNode().certificate
    if (server && isOutdated) {
      await stop(server)
      server = undefined
    }
    if (!server) await reopen()
  }

  /** Listens again unless the port should stay closed. Retries for as long as another process has the port. */
  async function reopen() {
    while (!isClosed) {
      portState = findPortState(currentNode())
      if (portState === 'closed') return

      try {
        servedCertificate = currentNode().certificate
        server = await listen(portState === 'serving' ? createNodeServer : makeDroppingServer, host, port)
        return
      } catch (error) {
        if (!isAddressInUse(error)) throw error
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS).unref())
      }
    }
  }

  return {
    port,
    update() {
      // Chain the updates so that they never overlap.
      lastUpdate = lastUpdate.then(followNode)
      return lastUpdate
    },
    // Only the `serving` state uses an HTTPS `Server`. The `dropping` one is a plain TCP server.
    connect: () => (server instanceof Server && server.listening ? connectByPipe(server) : undefined),
    async close() {
      isClosed = true
      reservedAddresses.delete(`${host}:${port}`)
      await lastUpdate
      await stop(server)
      server = undefined
    },
  }
}

/**
 * Each server's open sockets. We track them ourselves because `closeAllConnections` misses WebSockets and connections
 * that are in their TLS handshake, on which a powered-off node would keep responding.
 */
const openSockets = new WeakMap<Server, Set<Duplex>>()

function makeServer(api: Api, node: () => SimNode): Server {
  const server = createServer(
    { keepAliveTimeout: IDLE_MS },
    (request, response) => void handleRequest(api, node(), request, response),
  )

  // Load the key on the first connection. That takes longer than the rest of startup, and in-memory connections don't
  // need it.
  const identity = { key: node().certificate.key, cert: certificateChain(node()) }
  server.prependOnceListener('connection', () => server.setSecureContext(identity))

  openSockets.set(server, new Set())
  server.on('connection', (socket) => trackSocket(server, socket))
  server.on('upgrade', (request, socket, head) => void acceptWebSocket(api, node(), request, socket, head))

  // Ignore clients that disconnect during the handshake.
  server.on('tlsClientError', () => {})
  return server
}

function trackSocket(server: Server, socket: Duplex): void {
  const sockets = openSockets.get(server)!
  sockets.add(socket)
  socket.on('close', () => sockets.delete(socket))
}

function connectByPipe(server: Server): Duplex {
  const [clientEnd, serverEnd] = openPipe()
  trackSocket(server, serverEnd)
  // Skip the TLS handshake by emitting the event that normally follows it, which makes the server start reading HTTP.
  server.emit('secureConnection', serverEnd)
  return clientEnd
}

const certificateChain = ({ certificate, config }: SimNode) => `${certificate.pem}${config.authority.pem}`

/** Listens on the first free port from `port` upwards, and gives up after about 200. Port 0 lets the system choose. */
async function listenOnFreePort(make: () => TcpServer, host: string, port: number): Promise<TcpServer> {
  for (let candidate = port; ; candidate += 1) {
    if (reservedAddresses.has(`${host}:${candidate}`)) continue
    try {
      return await listen(make, host, candidate)
    } catch (error) {
      if (port === 0 || !isAddressInUse(error) || candidate - port > 200) throw error
    }
  }
}

function listen(make: () => TcpServer, host: string, port: number): Promise<TcpServer> {
  return new Promise((resolve, reject) => {
    const server = make()
    server.once('error', reject)
    server.listen(port, host, () => {
      server.off('error', reject)
      resolve(server)
    })
  })
}

function stop(server: TcpServer | undefined): Promise<void> {
  if (!server) return Promise.resolve()
  return new Promise((resolve) => {
    server.close(() => resolve())
    if (!(server instanceof Server)) return

    server.closeAllConnections()
    for (const socket of openSockets.get(server) ?? []) socket.destroy()
  })
}

const isAddressInUse = (error: unknown) => (error as NodeJS.ErrnoException).code === 'EADDRINUSE'

async function handleRequest(api: Api, node: SimNode, request: IncomingMessage, response: ServerResponse) {
  let format: Format = 'json'
  try {
    const method = checkMethod(request)
    const target = parseTarget(request)
    format = target.format

    const client = request.headers['user-agent']
    const call = { method, path: cleanPath(target.path), credentials: readCredentials(request), client }
    const auth = await identify(api, node, call)
    const sent = await readParams(request, method, target.query)

    const runHandler = async () => {
      await catchUp(api, node)
      return dispatch(api, node, call, auth, sent)
    }
    const { intercept } = api.sim
    const intercepted = { ...call, params: sent.params, socket: request.socket }
    const reply = await (intercept ? intercept(intercepted, runHandler) : runHandler())
    await delayResponse(api)
    sendReply(response, format, reply)
  } catch (error) {
    await delayResponse(api)
    sendFault(response, format, error instanceof PveFault ? error : simulatorFault(error))
  } finally {
    // Drain any unread body, which would otherwise block the connection.
    request.resume()
  }
}

/**
 * Runs the timers that have become due while this process was busy. A stall of a second is over a minute on a fast
 * clock, so a request that came before those timers would find that HA has stopped writing its status.
 */
async function catchUp({ sim }: Api, node: SimNode): Promise<void> {
  // A paused clock only runs timers when a test advances it.
  if (sim.clock.speed === 0) return

  const wasRunning = isRunning(node)
  await sim.clock.advance(0)
  // `advance` yields to the event loop after each timer, so that simulated tasks can continue. The clock keeps running
  // in the meantime, so also run the timers that have become due since.
  sim.clock.runDue()
  // One of the timers may have shut the node down, and then the request has come too late to be carried out.
  if (wasRunning && !isRunning(node)) throw new PveFault(595, 'Connection refused', { bare: true })
}

/**
 * Applies the configured response delay. The handler has already run, so a client that times out has still made its
 * change.
 */
async function delayResponse({ sim }: Api): Promise<void> {
  if (sim.answerDelayMs) await sleep(sim.answerDelayMs, undefined, { ref: false })
}

/** How long pveproxy tries to reach a console's port before it drops the client without a response. */
const CONSOLE_PORT_SECONDS = 5

const webSockets = new WebSocketServer({ noServer: true, clientTracking: false })

/** Closes a WebSocket that isn't for a console, since consoles are the only ones that we simulate. */
const hangUp = (client: WebSocket): void => client.terminate()

/**
 * Authenticates and runs an upgrade request like a normal `GET`, then connects it to the console that its ticket is
 * for.
 */
async function acceptWebSocket(
  api: Api,
  node: SimNode,
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
): Promise<void> {
  socket.on('error', () => socket.destroy())
  try {
    const { path, query } = parseTarget(request)
    const call = { method: 'GET' as const, path: cleanPath(path), credentials: readCredentials(request) }
    await dispatch(api, node, call, await identify(api, node, call), await readParams(request, 'GET', query))

    const ticket = query.get('vncticket')
    const accept = ticket === null ? hangUp : findWaitingConsole(node, ticket)
    if (accept) return webSockets.handleUpgrade(request, socket, head, accept)

    await api.sim.clock.pause(CONSOLE_PORT_SECONDS)
    socket.destroy()
  } catch (error) {
    socket.end(`HTTP/1.1 ${error instanceof PveFault ? error.status : 500} Refused\r\n\r\n`)
  }
}

/** Removes duplicate and trailing slashes. */
const cleanPath = (path: string) => path.replace(/\/+/g, '/').replace(/\/$/, '')

const readCredentials = ({ headers }: IncomingMessage): Credentials => ({
  authorization: headers.authorization,
  cookie: headers.cookie,
  csrf: [headers.csrfpreventiontoken].flat()[0],
})

/** Converts an unexpected error, which is a bug in the simulator itself, into a 500 response with its stack trace. */
function simulatorFault(error: unknown): PveFault {
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
  return new PveFault(500, `simulator fault: ${text}`)
}
