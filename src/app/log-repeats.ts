/**
 * Limits a repeating error to one log line per minute. Loops and queues retry immediately, so a single failure would
 * otherwise write thousands of lines.
 *
 * The first occurrence is logged right away. After each minute we log the most recent one, with a count such as
 * `repeats: 412`.
 */
import { findWriteRefusal } from '../engine/store/write-probe.ts'

const intervalMs = 60_000

interface Repeats {
  count: number
  /** Logs the most recent occurrence, with the number of repeats. */
  writeNewest(count: number): void
}

export class RepeatedErrors {
  readonly #repeatsByKey = new Map<string, Repeats>()

  /** Calls `write` now, unless the entry repeats a recent error, in which case it is only counted. */
  log(fields: object, text: string | undefined, write: (fields: object) => void): void {
    const key = identifyError(fields, text)
    const repeats = key === undefined ? undefined : this.#repeatsByKey.get(key)
    if (repeats) {
      repeats.count += 1
      repeats.writeNewest = (count) => write({ ...fields, repeats: count })
      return
    }

    write(fields)
    if (key !== undefined) this.#countForOneInterval(key)
  }

  /** Counts repeats for a minute, then logs them and starts over. Forgets the error if it didn't repeat. */
  #countForOneInterval(key: string): void {
    const repeats: Repeats = { count: 0, writeNewest: () => {} }
    this.#repeatsByKey.set(key, repeats)

    setTimeout(() => {
      this.#repeatsByKey.delete(key)
      if (repeats.count === 0) return

      repeats.writeNewest(repeats.count)
      this.#countForOneInterval(key)
    }, intervalMs).unref()
  }
}

/** Returns a key that is the same for repeats of an error, or `undefined` if the log entry has no error. */
function identifyError(fields: object, text: string | undefined): string | undefined {
  // Callers pass the error as either `err` or `error`.
  const { err, error = err, ...others } = fields as Record<string, unknown>
  if (error === undefined) return undefined

  // When Redis rejects writes, every job and script fails in the same way, so leave their IDs out of the key.
  const refusal = findWriteRefusal(String(error))
  if (refusal) return `${text}\n${refusal}`

  const primitiveValues = Object.values(others).filter((value) => typeof value !== 'object')
  return [text, error, ...primitiveValues].join('\n')
}
