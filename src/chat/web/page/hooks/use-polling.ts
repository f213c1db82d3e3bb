/**
 * Polls a JSON endpoint for the cluster panel. The next request only starts after the previous response, so requests
 * don't pile up on a slow server. If `refresh` is called during a request, the older response is dropped.
 */
import { useCallback, useEffect, useRef, useState } from 'preact/hooks'
import { Fault, getAs, type Speaker } from '../api.ts'

export interface Polled<T> {
  value: T | undefined
  /** `absent` means that the endpoint returned 404. `lost` means that the request failed, and `value` is outdated. */
  link: 'unknown' | 'live' | 'lost' | 'absent'
}

const initialState: Polled<never> = { value: undefined, link: 'unknown' }
const timeoutMs = 15_000

/** Polls `address` while the page is visible. Does nothing if `address` is `undefined`. */
export function usePolling<T>(
  speaker: Speaker,
  address: string | undefined,
  intervalMs: number,
): Polled<T> & { refresh(): void } {
  const [polled, setPolled] = useState<Polled<T>>(initialState)
  const poll = useRef(async (): Promise<void> => undefined)

  useEffect(() => setPolled(initialState), [address, speaker.user])
  useEffect(() => {
    if (address === undefined) return
    let timer: ReturnType<typeof setTimeout> | undefined
    let isStopped = false
    let pollCount = 0
    poll.current = async () => {
      clearTimeout(timer)
      if (isStopped || document.visibilityState === 'hidden') return
      const pollNumber = ++pollCount
      const result = await fetchOnce<T>(speaker, address)
      if (isStopped || pollNumber !== pollCount) return

      setPolled((previous) => ({ ...previous, ...result }))
      if (result.link !== 'absent') timer = setTimeout(poll.current, intervalMs)
    }
    const pollNow = (): void => void poll.current()
    document.addEventListener('visibilitychange', pollNow)
    pollNow()
    return () => {
      isStopped = true
      clearTimeout(timer)
      document.removeEventListener('visibilitychange', pollNow)
    }
  }, [speaker, address])

  return { ...polled, refresh: useCallback(() => void poll.current(), []) }
}

async function fetchOnce<T>(speaker: Speaker, address: string): Promise<Partial<Polled<T>>> {
  try {
    return { value: await getAs<T>(speaker, address, AbortSignal.timeout(timeoutMs)), link: 'live' }
  } catch (thrown) {
    if (!(thrown instanceof Fault)) return { link: 'lost' }
    // The student has no cluster yet, or the session has ended. Show nothing, but keep polling.
    if (thrown.error.code === 'not-started' || thrown.error.code === 'sign-in') return initialState
    return thrown.status === 404 ? { value: undefined, link: 'absent' } : { link: 'lost' }
  }
}
