/**
 * Logs a repeated error once a minute. Loops and queues try again at once, so one fault would write thousands of lines.
 * The first line is written immediately. After each minute the newest one follows, with a count such as `repeats: 412`.
 */
import { findWriteRefusal } from '../engine/store/write-probe.ts'

const intervalMs = 60_000

interface Repeats {
  count: number
  writeNewest(count: number): void
}

export class RepeatedErrors {
  readonly #repeatsByKey = new Map<string, Repeats>()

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

/** Lines with the same key repeat each other. A line without an error has none. */
function identifyError(fields: object, text: string | undefined): string | undefined {
  const { err, error = err, ...others } = fields as Record<string, unknown>
  if (error === undefined) return undefined

  // A Redis that refuses writes fails every job and script alike, so their ids make no difference.
  const refusal = findWriteRefusal(String(error))
  if (refusal) return `${text}\n${refusal}`

  const names = Object.values(others).filter((value) => typeof value !== 'object')
  return [text, error, ...names].join('\n')
}
