/**
 * Keeps slow ("heavy") reads from piling up on a node.
 *
 * A node has three API workers. A worker that is listing services or probing a dead NAS keeps going even after its
 * client has disconnected, so three such reads make the node appear dead. We therefore queue these reads per node, and
 * callers that want the same data share one request. A read that has been sent occupies its slot until it finishes,
 * even if no caller is waiting for it any more.
 */
import type { ApiReply } from '../replies/reply.ts'
import { race } from './deadline.ts'

/** Leaves one of the node's workers free for everything else. Each process only counts its own reads. */
const maxSentPerNode = 2

interface HeavyRead {
  /** Identifies the client. Different API tokens see different data, so only reads by the same client are shared. */
  client: object
  url: string
  send(): Promise<ApiReply>
}

interface QueuedRead extends HeavyRead {
  isSent: boolean
  callers: Set<(reply: Promise<ApiReply>) => void>
}

/**
 * Which identical request a caller may share:
 * - `running`: even one that has already been sent, so the response may predate the call.
 * - `next`: only one that hasn't been sent yet.
 */
export type Sharing = 'running' | 'next'

const isSameRead = (a: HeavyRead, b: HeavyRead): boolean => a.client === b.client && a.url === b.url

/**
 * Returns whether a read is blocking a `pveproxy` worker. Unlike the other slow reads, `apt/versions` runs in
 * `pveproxy` itself, and that worker serves none of its open connections in the meantime.
 */
const blocksProxy = ({ url, isSent }: QueuedRead): boolean => isSent && url.endsWith('/apt/versions?')

/** The queue of heavy reads for each node. All clients of a cluster within a process share one instance. */
export class HeavyReads {
  readonly #queues = new Map<string, Set<QueuedRead>>()

  /** Returns whether a fast read on an existing connection to this node could get stuck behind a slow one. */
  hasBusyProxy(node: string): boolean {
    return [...(this.#queues.get(node) ?? [])].some(blocksProxy)
  }

  /**
   * Queues a read, or joins an identical one, and returns its response. `signal` only cancels this caller's wait. If
   * all callers give up before a read's turn, it is never sent.
   */
  async request(node: string, read: HeavyRead, sharing: Sharing, signal?: AbortSignal): Promise<ApiReply> {
    signal?.throwIfAborted()
    const queue = this.#queues.get(node) ?? new Set()
    this.#queues.set(node, queue)

    const shared = [...queue].find((other) => isSameRead(other, read) && (sharing === 'running' || !other.isSent))
    const queued: QueuedRead = shared ?? { ...read, isSent: false, callers: new Set() }
    // Register this caller. `sendRead` calls `deliver` with the response, or with its failure.
    let deliver: (reply: Promise<ApiReply>) => void = () => {}
    const reply = new Promise<ApiReply>((resolve) => {
      deliver = resolve
    })
    queued.callers.add(deliver)
    queue.add(queued)
    sendWaitingReads(queue)

    try {
      return await (signal ? race(reply, signal) : reply)
    } finally {
      queued.callers.delete(deliver)
      // If we were the last caller of a read that is still waiting, drop it.
      if (!queued.isSent && queued.callers.size === 0) queue.delete(queued)
    }
  }
}

/** Sends queued reads while the node has free slots, skipping any for which an identical read is in flight. */
function sendWaitingReads(queue: Set<QueuedRead>): void {
  for (const read of queue) {
    const sent = [...queue].filter(({ isSent }) => isSent)
    if (sent.length >= maxSentPerNode) return
    if (!sent.some((other) => isSameRead(other, read))) void sendRead(read, queue)
  }
}

async function sendRead(read: QueuedRead, queue: Set<QueuedRead>): Promise<void> {
  read.isSent = true
  const reply = read.send()
  await Promise.allSettled([reply])

  queue.delete(read)
  for (const deliver of read.callers) deliver(reply)
  sendWaitingReads(queue)
}
