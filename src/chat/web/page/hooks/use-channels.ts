/** A hook that keeps the web chat's channel list up to date. */
import { useEffect, useState } from 'preact/hooks'
import { listChannels } from '../api.ts'
import type { ListedChannel } from '../wire.ts'

const intervalMs = 5000

/** Returns the list of channels, which is refreshed every few seconds while the page is visible. */
export function useChannels(): readonly ListedChannel[] {
  const [channels, setChannels] = useState<readonly ListedChannel[]>([])
  useEffect(() => {
    const refresh = () => {
      if (document.visibilityState === 'hidden') return
      // Ignore errors, because the open channel already reports an unreachable server.
      listChannels().then(
        (response) => setChannels(response.channels),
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
