/**
 * Keeps slow reads from piling up on a node.
 *
 * A node has three API workers, and one that lists services or tries a dead NAS goes on after its client has left. Three
 * such reads make the node seem dead. So they wait for their turn here, and callers who want the same read share it. A
 * read that was sent keeps its place until it ends, even if nobody waits for it any more.
 */
import type { ApiReply } from '../replies/reply.ts'
import { race } from './deadline.ts'

/** It leaves one worker for everything else. Each process counts only its own reads. */
const maxSentPerNode = 2

interface HeavyRead {
  /** Proxmox shows each token something else, so only reads of the same client are shared. */
  client: object
  url: string
  send(): Promise<ApiReply>
}

interface QueuedRead extends HeavyRead {
  isSent: boolean
  callers: Set<(reply: Promise<ApiReply>) => void>
}

/** With `next`, a caller gets no answer that was requested before it asked. With `running`, it may. */
export type Sharing = 'running' | 'next'

const isSameRead = (a: HeavyRead, b: HeavyRead): boolean => a.client === b.client && a.url === b.url

/** Unlike the other slow reads it runs in pveproxy itself, whose worker then serves none of its open connections. */
const blocksProxy = ({ url, isSent }: QueuedRead): boolean => isSent && url.endsWith('/apt/versions?')

/** All clients of a cluster in one process use the same instance. */
export class HeavyReads {
  readonly #queues = new Map<string, Set<QueuedRead>>()

  /** Whether a quick read on an open connection to this node could wait for a slow one. */
  hasBusyProxy(node: string): boolean {
    return [...(this.#queues.get(node) ?? [])].some(blocksProxy)
  }

  /** `signal` ends only this caller's wait. A read that all callers have left before its turn is never sent. */
  async request(node: string, read: HeavyRead, sharing: Sharing, signal?: AbortSignal): Promise<ApiReply> {
    signal?.throwIfAborted()
    const queue = this.#queues.get(node) ?? new Set()
    this.#queues.set(node, queue)

    const shared = [...queue].find((other) => isSameRead(other, read) && (sharing === 'running' || !other.isSent))
    const queued: QueuedRead = shared ?? { ...read, isSent: false, callers: new Set() }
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
      if (!queued.isSent && queued.callers.size === 0) queue.delete(queued)
    }
  }
}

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
