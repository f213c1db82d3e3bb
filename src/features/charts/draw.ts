/**
 * Draws charts as PNGs for chat messages.
 *
 * Laying out a chart is synchronous and would block the process that answers the chat, so it happens in a worker
 * thread. The thread starts with the first chart and ends after an idle minute, or after an error. Its replies have no
 * id, so it gets one chart at a time.
 */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import type { Chart } from './draw-thread.ts'

/** The thread needs time to load its libraries, and much memory to keep them. */
const keepIdleMs = 60_000
/** V8 would give the thread's new objects up to 48 MB, and a chart is drawn as fast without them. */
const resourceLimits = { maxYoungGenerationSizeMb: 3 }
/** A guest's history gets a new value once a minute at most, so people who look at it together ask for the same chart. */
const maxKeptCharts = 8

const pngsByHash = new Map<string, Buffer>()
let thread: Worker | undefined
let idleTimer: NodeJS.Timeout | undefined
let previous: Promise<unknown> = Promise.resolve()

/**
 * A PNG of the chart. Charts are drawn one after the other in a thread, so that the process goes on meanwhile.
 * @param signal if it has aborted when the chart's turn comes, the chart is not drawn
 */
export async function draw(chart: Chart, signal?: AbortSignal): Promise<Buffer> {
  const hash = createHash('sha256').update(JSON.stringify(chart)).digest('base64')
  const png = pngsByHash.get(hash) ?? (await drawInTurn(chart, signal))

  pngsByHash.set(hash, png)
  const [oldestHash] = pngsByHash.keys()
  if (pngsByHash.size > maxKeptCharts) pngsByHash.delete(oldestHash!)
  return png
}

function drawInTurn(chart: Chart, signal: AbortSignal | undefined): Promise<Buffer> {
  const png = previous.then(() => {
    signal?.throwIfAborted()
    return drawInThread(chart)
  })
  previous = png.catch(() => {})
  return png
}

async function drawInThread(chart: Chart): Promise<Buffer> {
  clearTimeout(idleTimer)
  thread ??= new Worker(new URL('./draw-thread.js', import.meta.url), { resourceLimits })
  try {
    thread.ref()
    thread.postMessage(chart)
    const [png] = await once(thread, 'message')
    thread.unref()
    idleTimer = setTimeout(endThread, keepIdleMs).unref()
    return Buffer.from(png)
  } catch (error) {
    endThread()
    throw error
  }
}

function endThread(): void {
  void thread?.terminate()
  thread = undefined
  pngsByHash.clear()
}
