/**
 * Listens to a web chat channel over server-sent events, as a browser would, and records when each message arrives. The
 * benchmarks use this to measure how quickly the bot replies.
 */
import { EventSource } from 'undici'
import type { Listed } from '../fixtures/web-chat.ts'

export interface Arrival {
  /** The arrival time in milliseconds, from `performance.now()`. */
  at: number
  listed: Listed
}

export class ChatStream {
  readonly #source: EventSource
  readonly #arrivals: Arrival[] = []
  #onArrival: (() => void) | undefined

  private constructor(source: EventSource) {
    this.#source = source
    source.addEventListener('message', ({ data }: { data: string }) => {
      this.#arrivals.push({ at: performance.now(), listed: JSON.parse(data) as Listed })
      this.#onArrival?.()
    })
  }

  static async open(url: string, channel: string): Promise<ChatStream> {
    const source = new EventSource(`${url}/api/stream?channel=${channel}`)
    await new Promise((resolve) => source.addEventListener('open', resolve, { once: true }))
    return new ChatStream(source)
  }

  /** Returns the first matching message, waiting for one if needed. Removes it and all earlier ones from the buffer. */
  async next(predicate: (listed: Listed) => boolean, timeoutMs: number): Promise<Arrival> {
    const deadline = performance.now() + timeoutMs
    for (;;) {
      const index = this.#arrivals.findIndex(({ listed }) => predicate(listed))
      const found = this.#arrivals[index]
      if (found) {
        this.#arrivals.splice(0, index + 1)
        return found
      }
      const remainingMs = deadline - performance.now()
      if (remainingMs <= 0) throw new Error(`nothing that fits came over the stream within ${timeoutMs} ms`)
      await this.#waitForArrival(remainingMs)
    }
  }

  #waitForArrival(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, timeoutMs)
      this.#onArrival = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }

  close(): void {
    this.#source.close()
  }
}
