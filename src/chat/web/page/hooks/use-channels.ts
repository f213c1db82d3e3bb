import { useEffect, useState } from 'preact/hooks'
import { listChannels } from '../api.ts'
import type { ListedChannel } from '../wire.ts'

const intervalMs = 5000

/** The channels that exist, fetched again every few seconds while the page is visible. */
export function useChannels(): readonly ListedChannel[] {
  const [channels, setChannels] = useState<readonly ListedChannel[]>([])
  useEffect(() => {
    const refresh = () => {
      if (document.visibilityState === 'hidden') return
      // When the server does not answer, the open channel says so.
      listChannels().then(
        (answer) => setChannels(answer.channels),
        () => undefined,
      )
    }
    const timer = setInterval(refresh, intervalMs)
    document.addEventListener('visibilitychange', refresh)
    refresh()
    return () => {
      clearInterval(timer)
      document.removeEventListener('visibilitychange', refresh)
    }
  }, [])
  return channels
}
