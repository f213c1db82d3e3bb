/**
 * A fake Proxmox node for testing VM consoles. It responds to `vncproxy` with a fixed ticket, and hands the console's
 * WebSocket upgrade to the test, which plays the VNC server.
 */
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { type WebSocket, WebSocketServer } from 'ws'
import { Secret } from '../../../src/core/secret.ts'
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import type { ProxmoxWriter } from '../../../src/proxmox/port.ts'
import { createAuthority, json, startNode, type TestNode } from '../server.ts'

export const guest = { node: 'pve1', kind: 'qemu', vmid: 110 } as const
export const password = 'k:9&Z#~+'
export const ticketSignature = 'c2lnbmF0dXJl'
export const ticket = `${password}:PVEVNC:6B31604B::${ticketSignature}`

/** A pending WebSocket upgrade. The test can complete it with `accept`, or use the raw socket. */
export interface Upgrade {
  request: IncomingMessage
  socket: Duplex
  accept(): Promise<WebSocket>
}

export interface ConsoleNode {
  node: TestNode
  pve: ProxmoxWriter
  close(): Promise<void>
}

export const connectTo = (endpoint: string, ca: string): ReturnType<typeof createProxmoxWriter> =>
  createProxmoxWriter({
    cluster: 'main',
    endpoints: [endpoint],
    auth: { token: { id: 'quorum@pve!act', secret: new Secret('secret-of-a-test') } },
    tls: { ca },
  })

export async function startConsoleNode(serve: (upgrade: Upgrade) => unknown): Promise<ConsoleNode & { ca: string }> {
  const authority = await createAuthority()
  const webSockets = new WebSocketServer({ noServer: true })
  const node = await startNode(authority, {
    handler: (_, response) => json(response, 200, { data: { port: '5900', ticket, password } }),
    onUpgrade(request, socket, head) {
      socket.on('error', () => socket.destroy())
      const accept = () => new Promise<WebSocket>((resolve) => webSockets.handleUpgrade(request, socket, head, resolve))
      serve({ request, socket, accept })
    },
  })

  const pve = connectTo(node.url, authority.ca)
  return { node, pve, ca: authority.ca, close: async () => void (await Promise.all([pve.close(), node.close()])) }
}

/** Sends the bytes in WebSocket messages of the size that pveproxy uses. */
export function sendInPieces(socket: WebSocket, bytes: Buffer): void {
  const pieceBytes = 128 * 1024
  for (let start = 0; start < bytes.length; start += pieceBytes) socket.send(bytes.subarray(start, start + pieceBytes))
}
