/**
 * Holds back replies during a burst of messages and clicks, so that the events can be stored and acknowledged first.
 *
 * Slack and Discord show an error if an acknowledgement takes more than three seconds. Replies have no such limit, but
 * use much more event loop time. So the inbox counts each event here, and the code that replies waits while the gate is
 * closed. The gate closes at the fifth event within a 50 ms window. It reopens after the first window with fewer
 * events, or after 1.5 seconds at the latest.
 */

/** How many events per window make a burst. That is 100 per second, close to the most that one process can answer. */
const eventsPerBurstWindow = 5
const windowMs = 50
/** How many windows the gate stays closed at most (1.5 s). After that, replies run even if the burst continues. */
const maxHeldWindows = 30

export class BurstGate {
  #eventsInWindow = 0
  #windowsInBurst = 0
  #windowTimer: NodeJS.Timeout | undefined
  #opened: Promise<void> = Promise.resolve()
  #open = (): void => {}

  /** Counts an event that is about to be stored, and closes the gate if the event starts a burst. */
  countEvent(): void {
    if (this.#windowTimer === undefined) this.#startWindow()
    this.#eventsInWindow += 1

    const startsBurst = this.#windowsInBurst === 0 && this.#eventsInWindow === eventsPerBurstWindow
    if (startsBurst) this.#close()
  }

  /**
   * Resolves when the gate is open, which is immediately outside a burst. Callers resume in the order of their calls.
   */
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

/** The gate that the whole process shares, because all of its work runs on one event loop. */
export const burstGate = new BurstGate()
