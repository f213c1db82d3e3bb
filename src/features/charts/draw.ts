/**
 * Renders charts as PNGs for chat messages.
 *
 * Laying out a chart is synchronous and would block the event loop that handles the chat, so we do it in a worker
 * thread (draw-thread.ts). The thread is started for the first chart, and terminated after an error or a minute without
 * work. Its replies carry no request ID, so we send it only one chart at a time.
 */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import type { Chart } from './draw-thread.ts'

/** How long an idle thread is kept. Loading its libraries is slow, but keeping them takes a lot of memory. */
const keepIdleMs = 60_000
/** By default V8 would use up to 48 MB for newly allocated objects, which doesn't make rendering any faster. */
const resourceLimits = { maxYoungGenerationSizeMb: 3 }
/**
 * How many PNGs we cache. A guest's usage history changes at most once a minute, so users who look at it together
 * request the same chart.
 */
const maxCachedCharts = 8

const pngsByHash = new Map<string, Buffer>()
let thread: Worker | undefined
let idleTimer: NodeJS.Timeout | undefined
/** Resolves when the most recently queued chart has been rendered or has failed. */
let queueTail: Promise<unknown> = Promise.resolve()

/**
 * Renders the chart as a PNG without blocking the event loop. Charts are rendered one at a time, and recent ones are
 * served from a cache.
 * @param signal If it's aborted by the time the chart reaches the front of the queue, the promise rejects and the chart
 *   isn't rendered.
 */
export async function draw(chart: Chart, signal?: AbortSignal): Promise<Buffer> {
  const hash = createHash('sha256').update(JSON.stringify(chart)).digest('base64')
  const png = pngsByHash.get(hash) ?? (await enqueueDraw(chart, signal))

  pngsByHash.set(hash, png)
  // A `Map` iterates in insertion order, so its first key is the oldest.
  const [oldestHash] = pngsByHash.keys()
  if (pngsByHash.size > maxCachedCharts) pngsByHash.delete(oldestHash!)
  return png
}

function enqueueDraw(chart: Chart, signal: AbortSignal | undefined): Promise<Buffer> {
  const png = queueTail.then(() => {
    signal?.throwIfAborted()
    return drawInThread(chart)
  })
  queueTail = png.catch(() => {})
  return png
}

async function drawInThread(chart: Chart): Promise<Buffer> {
  clearTimeout(idleTimer)
  thread ??= new Worker(new URL('./draw-thread.js', import.meta.url), { resourceLimits })
  try {
    // Let the thread keep the process alive only while it's rendering.
    thread.ref()
    thread.postMessage(chart)
    const [png] = await once(thread, 'message')
    thread.unref()
    idleTimer = setTimeout(terminateThread, keepIdleMs).unref()
    return Buffer.from(png)
  } catch (error) {
    terminateThread()
    throw error
  }
}

function terminateThread(): void {
  void thread?.terminate()
  thread = undefined
  pngsByHash.clear()
}
