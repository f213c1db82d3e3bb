/**
 * Real HTTPS servers on 127.0.0.1 that stand in for Proxmox nodes, each with its own certificate. A test decides how a
 * node responds, and can inspect the requests that it received.
 */
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'
import { generate } from 'selfsigned'

/** A request that a test node received. */

export interface Hit {
  method: string
  /** The path, including the query string. */
  url: string
  headers: IncomingMessage['headers']
  body: string
  socket: Duplex
}

export type Handler = (hit: Hit, response: ServerResponse) => void

export interface TestNode {
  url: string
  fingerprint: string
  /** The requests that passed TLS. Each is added as soon as its headers and body have arrived. */
  hits: Hit[]
  /** Resolves once the node has received `count` requests. */
  reached(count: number): Promise<void>
  /** Sets the handler for all further requests. */
  answer(handler: Handler): void
  close(): Promise<void>
}

/** A certificate authority: its certificate and private key. */
export interface Authority {
  ca: string
  key: string
}

const serverCertExtensions = [
  { name: 'basicConstraints' as const, cA: false },
  { name: 'extKeyUsage' as const, serverAuth: true },
]

export async function createAuthority(): Promise<Authority> {
  const pems = await generate([{ name: 'commonName', value: 'Test Cluster CA' }], {
    keyType: 'ec',
    algorithm: 'sha256',
    extensions: [
      { name: 'basicConstraints', cA: true, critical: true },
      { name: 'keyUsage', keyCertSign: true, cRLSign: true, critical: true },
    ],
  })
  return { ca: pems.cert, key: pems.private }
}

interface NodeOptions {
  /** The IP address in the node's certificate. The node listens on 127.0.0.1 regardless. */
  ip?: string
  handler?: Handler
  onUpgrade?: (request: IncomingMessage, socket: Duplex, head: Buffer) => void
}

/** Starts a node on a free port. It responds with `{"data":null}` unless it is given a handler. */
export async function startNode(authority: Authority, options: NodeOptions = {}): Promise<TestNode> {
  const pems = await generate([{ name: 'commonName', value: 'pve1' }], {
    keyType: 'ec',
    algorithm: 'sha256',
    ca: { cert: authority.ca, key: authority.key },
    extensions: [
      ...serverCertExtensions,
      { name: 'subjectAltName', altNames: [{ type: 7, ip: options.ip ?? '127.0.0.1' }] },
    ],
  })
  const hits: Hit[] = []
  const sockets = new Set<Duplex>()
  let waiting: { count: number; done: () => void }[] = []
  let handler: Handler = options.handler ?? ((_, response) => json(response, 200, { data: null }))
  const server = createServer({ key: pems.private, cert: pems.cert }, async (request, response) => {
    const hit = {
      method: request.method ?? '',
      url: request.url ?? '',
      headers: request.headers,
      socket: request.socket,
    }
    const hitWithBody = { ...hit, body: await readBody(request) }
    hits.push(hitWithBody)
    handler(hitWithBody, response)
    // Resolve and remove the waiters whose count has been reached.
    waiting = waiting.filter(({ count, done }) => hits.length < count || done())
  })
  server.on('connection', (socket) => {
    sockets.add(socket)
    socket.on('error', () => {}).on('close', () => sockets.delete(socket))
  })
  if (options.onUpgrade) server.on('upgrade', options.onUpgrade)
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  return {
    url: `https://127.0.0.1:${port}`,
    fingerprint: new X509Certificate(pems.cert).fingerprint256,
    hits,
    reached: (count) =>
      hits.length >= count ? Promise.resolve() : new Promise((done) => void waiting.push({ count, done })),
    answer(next) {
      handler = next
    },
    async close() {
      const closed = once(server, 'close')
      server.close()
      for (const socket of sockets) socket.destroy()
      await closed
    },
  }
}

/** Returns a URL on which nothing is listening. */
export async function deadAddress(authority: Authority): Promise<string> {
  const node = await startNode(authority)
  await node.close()
  return node.url
}

/** Sends a JSON response with the same content type as pveproxy. `reason` replaces the HTTP status text. */
export function json(response: ServerResponse, status: number, body: unknown, reason?: string): void {
  if (reason !== undefined) response.statusMessage = reason
  response.writeHead(status, { 'content-type': 'application/json;charset=UTF-8' }).end(JSON.stringify(body))
}

async function readBody(request: IncomingMessage): Promise<string> {
  let body = ''
  try {
    for await (const chunk of request) body += chunk
  } catch {
    // The client aborted the request, so return what has arrived.
  }
  return body
}

/** Returns the error that the promise rejects with. Throws if it resolves, which fails the test. */
export async function failureOf(promise: Promise<unknown>): Promise<Error> {
  try {
    await promise
  } catch (error) {
    return error as Error
  }
  throw new Error('expected a failure')
}
