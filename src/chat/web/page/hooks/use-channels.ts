import { useEffect, useState } from 'preact/hooks'
import { listChannels } from '../api.ts'
import type { ListedChannel } from '../wire.ts'

const intervalMs = 5000

/** The channels that exist, looked at again every few seconds while the page can be seen. */
export function useChannels(): readonly ListedChannel[] {
  const [channels, set] = useState<readonly ListedChannel[]>([])
  useEffect(() => {
    const look = () => {
      if (document.visibilityState === 'hidden') return
      // When the server does not answer, the open channel says so.
      listChannels().then(
        (answer) => set(answer.channels),
        () => undefined,
      )
    }
    const timer = setInterval(look, intervalMs)
    document.addEventListener('visibilitychange', look)
    look()
    return () => {
      clearInterval(timer)
      document.removeEventListener('visibilitychange', look)
    }
  }, [])
  return channels
}
