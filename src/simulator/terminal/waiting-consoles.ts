/**
 * Tracks the simulated consoles that are waiting for their client to connect. In Proxmox, a console's task listens on a
 * local port of its node and accepts a single connection within ten seconds. So a console ticket works only once, and
 * only on the node that issued it.
 */
import type { WebSocket } from 'ws'
import type { SimNode } from '../model/model.ts'
import type { TaskHandle } from '../system/tasks.ts'

/** Measured in real time, because a client doesn't connect any faster when the simulation is sped up. */
const CONNECT_TIMEOUT_MS = 10_000

type Accept = (socket: WebSocket) => void
const waitingByNode = new WeakMap<SimNode, Map<string, Accept>>()

/** Returns the callback that hands a socket to the console waiting for this ticket, if there is one. */
export const findWaitingConsole = (node: SimNode, ticket: string): Accept | undefined =>
  waitingByNode.get(node)?.get(ticket)

/** Waits for a client with this ticket. Resolves to `undefined` on timeout, and rejects if the task is stopped. */
export async function waitForClient({ node, signal }: TaskHandle, ticket: string): Promise<WebSocket | undefined> {
  const waiting = waitingByNode.get(node) ?? new Map<string, Accept>()
  waitingByNode.set(node, waiting)

  let timer: NodeJS.Timeout | undefined
  try {
    return await new Promise<WebSocket | undefined>((resolve, reject) => {
      timer = setTimeout(() => resolve(undefined), CONNECT_TIMEOUT_MS).unref()
      signal.addEventListener('abort', () => reject(signal.reason), { once: true })
      waiting.set(ticket, (socket) => {
        socket.on('error', () => socket.terminate())
        resolve(socket)
      })
    })
  } finally {
    clearTimeout(timer)
    waiting.delete(ticket)
  }
}
