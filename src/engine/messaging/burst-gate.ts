/**
 * Lets a burst of messages and clicks be stored and acknowledged before any of them is answered.
 *
 * Slack and Discord show an error if an acknowledgement takes more than three seconds. An answer has no such limit, but
 * takes much more of the event loop's time. So the inbox counts each event here, and the code that answers waits while
 * the gate is closed. It closes at the fifth event in 50 ms, and opens after the first calmer window, or after 1.5 s at
 * the latest.
 */

/** So many events within one window are a burst: 100 a second, of which one process cannot answer many more. */
const eventsPerBurstWindow = 5
const windowMs = 50
/** A burst holds other work for at most this many windows, 1.5 s. After that, both run at the same time. */
const maxHeldWindows = 30

export class BurstGate {
  #eventsInWindow = 0
  #windowsInBurst = 0
  #windowTimer: NodeJS.Timeout | undefined
  #opened: Promise<void> = Promise.resolve()
  #open = (): void => {}

  /** Counts an event that is about to be stored. */
  countEvent(): void {
    if (this.#windowTimer === undefined) this.#startWindow()
    this.#eventsInWindow += 1

    const startsBurst = this.#windowsInBurst === 0 && this.#eventsInWindow === eventsPerBurstWindow
    if (startsBurst) this.#close()
  }

  /** Resolves at once outside of a burst. Callers go on in the order in which they came. */
  waitUntilOpen(): Promise<void> {
    return this.#opened
  }

  #close(): void {
    this.#opened = new Promise((resolve) => {
      this.#open = resolve
    })
  }

  #startWindow(): void {
    this.#eventsInWindow = 0
    this.#windowTimer = setTimeout(() => this.#endWindow(), windowMs)
  }

  #endWindow(): void {
    if (this.#eventsInWindow < eventsPerBurstWindow) {
      this.#windowsInBurst = 0
      this.#windowTimer = undefined
      this.#open()
      return
    }

    this.#windowsInBurst += 1
    if (this.#windowsInBurst === maxHeldWindows) this.#open()
    this.#startWindow()
  }
}

/** There is one gate for the whole process, because everything in it shares one event loop. */
export const burstGate = new BurstGate()
