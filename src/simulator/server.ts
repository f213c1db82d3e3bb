/**
 * The HTTPS server of a node.
 *
 * Only a machine that is on refuses a connection, so the port is closed only while the node boots or its pveproxy has
 * ended. A real node that is off lets connections time out. Here they are dropped without a byte, so that nobody has to
 * wait.
 *
 * Each node has its own server, which follows the node's power and certificate, as Proxmox's web server pveproxy would.
 * A request passes through requests/wire.ts, which parses it, and requests/dispatch.ts, which runs its handler.
 * `sim.intercept` lets a test delay, refuse or lose it in between.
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

/** pveproxy closes idle connections after this long. */
const IDLE_MS = 5000
/** Pause between attempts while another process uses the node's port. */
const RETRY_MS = 200

/** `host:port` of all nodes in this process. A node that boots does not listen, but will need its port again. */
const reservedAddresses = new Set<string>()

export interface NodeServer {
  port: number
  /** Opens or closes the port as the node's power requires, and restarts for a new certificate, as pveproxy does. */
  update(): Promise<void>
  /** Connects a client of this process without a socket. Undefined while the node has no API. */
  connect(): Duplex | undefined
  close(): Promise<void>
}

type PortState = 'serving' | 'closed' | 'dropping'

function findPortState(node: SimNode): PortState {
  if (node.power === 'off') return 'dropping'
  return isRunning(node) && !lacksProxy(node) ? 'serving' : 'closed'
}

const makeDroppingServer = (): TcpServer => createTcpServer((socket) => socket.destroy())

/** Serves the node `sim.nodes[index]` on `port`, or on the next free one. */
export async function startNodeServer(
  api: Api,
  index: number,
  { host, port: firstPort }: { host: string; port: number },
): Promise<NodeServer> {
  // A reset replaces the node.
  const currentNode = () => api.sim.nodes[index]!
  const createNodeServer = () => makeServer(api, currentNode)

  let servedCertificate: NodeCertificate = currentNode().certificate
  let portState: PortState = 'serving'
  let server: TcpServer | undefined = await listenOnFreePort(createNodeServer, host, firstPort)
  const { port } = server.address() as AddressInfo
  reservedAddresses.add(`${host}:${port}`)

  let isClosed = false
  let lastUpdate: Promise<void> = Promise.resolve()

  async function followNode() {
    if (isClosed) return

    const isOutdated = portState !== findPortState(currentNode()) || servedCertificate !== currentNode().certificate
    if (server && isOutdated) {
      await stop(server)
      server = undefined
    }
    if (!server) await reopen()
  }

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
      lastUpdate = lastUpdate.then(followNode)
      return lastUpdate
    },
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

/** `closeAllConnections` misses WebSockets, and connections in their TLS handshake, on which a node that is off would go on answering. */
const openSockets = new WeakMap<Server, Set<Duplex>>()

function makeServer(api: Api, node: () => SimNode): Server {
  const server = createServer(
    { keepAliveTimeout: IDLE_MS },
    (request, response) => void answer(api, node(), request, response),
  )

  // Reading the key takes longer than the rest of a start, and a server that is reached only by pipes never needs it.
  const identity = { key: node().certificate.key, cert: certificateChain(node()) }
  server.prependOnceListener('connection', () => server.setSecureContext(identity))

  openSockets.set(server, new Set())
  server.on('connection', (socket) => trackSocket(server, socket))
  server.on('upgrade', (request, socket, head) => void acceptWebSocket(api, node(), request, socket, head))

  // A client may end the connection during the handshake.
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
  // An HTTPS server begins to read HTTP with this event, which otherwise follows the handshake.
  server.emit('secureConnection', serverEnd)
  return clientEnd
}

const certificateChain = ({ certificate, config }: SimNode) => `${certificate.pem}${config.authority.pem}`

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

async function answer(api: Api, node: SimNode, request: IncomingMessage, response: ServerResponse) {
  let format: Format = 'json'
  try {
    const method = checkMethod(request)
    const target = parseTarget(request)
    format = target.format

    const call = { method, path: cleanPath(target.path), credentials: readCredentials(request) }
    const auth = await identify(api, node, call)
    const sent = await readParams(request, method, target.query)

    const carryOut = () => dispatch(api, node, call, auth, sent)
    const { intercept } = api.sim
    const intercepted = { ...call, params: sent.params, socket: request.socket }
    const reply = await (intercept ? intercept(intercepted, carryOut) : carryOut())
    await holdBackAnswer(api)
    sendReply(response, format, reply)
  } catch (error) {
    await holdBackAnswer(api)
    sendFault(response, format, error instanceof PveFault ? error : simulatorFault(error))
  } finally {
    // An unread body would block the connection.
    request.resume()
  }
}

/** The call has been carried out by now, so a client that gives up has still changed the cluster. */
async function holdBackAnswer({ sim }: Api): Promise<void> {
  if (sim.answerDelayMs) await sleep(sim.answerDelayMs, undefined, { ref: false })
}

/** pveproxy tries the port of a console for this long, and then drops the client without an answer. */
const CONSOLE_PORT_SECONDS = 5

const webSockets = new WebSocketServer({ noServer: true, clientTracking: false })

/** Only consoles are served by WebSocket. */
const hangUp = (client: WebSocket): void => client.terminate()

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

/** Without double and trailing slashes. */
const cleanPath = (path: string) => path.replace(/\/+/g, '/').replace(/\/$/, '')

const readCredentials = ({ headers }: IncomingMessage): Credentials => ({
  authorization: headers.authorization,
  cookie: headers.cookie,
  csrf: [headers.csrfpreventiontoken].flat()[0],
})

/** An error in the simulator itself. */
function simulatorFault(error: unknown): PveFault {
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
  return new PveFault(500, `simulator fault: ${text}`)
}
