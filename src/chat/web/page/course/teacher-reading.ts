/** A polling hook for the teacher's panel. */
import { useEffect, useState } from 'preact/hooks'
import { toApiError } from '../api.ts'
import type { ApiError } from '../wire.ts'

const intervalMs = 2000

export interface Reading<T> {
  /** The last successful result, which is kept if a later request fails. */
  value?: T | undefined
  fault?: ApiError
}

/** Polls `read`, one call at a time, passing it the previous result. Starts over when `inputs` change. */
export function useReading<T>(read: (previous: T | undefined) => Promise<T>, inputs: unknown[]): Reading<T> {
  const [reading, setReading] = useState<Reading<T>>({})

  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined
    let isStopped = false

    async function poll(previous: T | undefined): Promise<void> {
      const next: Reading<T> = await read(previous).then(
        (value) => ({ value }),
        (thrown) => ({ value: previous, fault: toApiError(thrown) }),
      )
      if (isStopped) return

      setReading(next)
      timer = setTimeout(poll, intervalMs, next.value)
    }

    void poll(undefined)
    return () => {
      isStopped = true
      clearTimeout(timer)
    }
  }, inputs)

  return reading
}
