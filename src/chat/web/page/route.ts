/** Hash-based routing for the web chat. The current view is kept in the URL, so that links and the Back button work. */
import { useEffect, useMemo, useState } from 'preact/hooks'

/** The view that the URL hash selects. */
export interface Route {
  channel: string
  /** Set by `#general/THREAD`. The ID of the thread's first message, or of the incident that it is about. */
  thread?: string
  /**
   * Set by a hash such as `#general/cluster`. A phone then shows the cluster or the course panel instead of the chat.
   */
  tab?: 'cluster' | 'panel'
}

/** Returns whether a channel's name stands for a user's direct messages, as `@ana` does. */
export const isDirect = (channel: string): boolean => channel.startsWith('@')

/** Returns the link to a channel, or to one of its threads. `thread` can also be the name of a tab. */
export function hrefOf(channel: string, thread?: string): string {
  return `#${encodeURIComponent(channel)}${thread === undefined ? '' : `/${encodeURIComponent(thread)}`}`
}

/** Returns the current route. If the initial URL has no channel, we add `channel` so that Back can return to it. */
export function useRoute(channel: string): Route {
  const [hash, setHash] = useState(() => {
    if (!parseHash(location.hash)) history.replaceState(null, '', hrefOf(channel))
    return location.hash
  })
  useEffect(() => {
    const handleHashChange = () => setHash(location.hash)
    addEventListener('hashchange', handleHashChange)
    return () => removeEventListener('hashchange', handleHashChange)
  }, [])
  return useMemo(() => parseHash(hash) ?? { channel }, [hash])
}

function parseHash(hash: string): Route | undefined {
  try {
    const [channel, thread] = hash.replace(/^#/, '').split('/').map(decodeURIComponent)
    if (!channel) return undefined
    if (thread === 'cluster' || thread === 'panel') return { channel, tab: thread }
    return thread ? { channel, thread } : { channel }
  } catch {
    return undefined // the hash contains an invalid percent escape
  }
}
