/**
 * Consoles that wait for their client. A console's task listens on a local port of its node, and accepts one
 * connection within ten seconds. So a ticket works once, and only at the node that has issued it.
 */
import type { WebSocket } from 'ws'
import type { SimNode } from '../model/model.ts'
import type { TaskHandle } from '../system/tasks.ts'

/** This is real time, since a client does not connect faster when the simulation runs faster. */
const CONNECT_TIMEOUT_MS = 10_000

type Accept = (socket: WebSocket) => void
const waitingByNode = new WeakMap<SimNode, Map<string, Accept>>()

export const findWaitingConsole = (node: SimNode, ticket: string): Accept | undefined =>
  waitingByNode.get(node)?.get(ticket)

/** Resolves to undefined if nobody connects in time, and rejects if the task is stopped. */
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
