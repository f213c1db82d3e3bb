import { useEffect, useMemo, useState } from 'preact/hooks'

/** What the address names after its `#`, so that links and the browser's Back work. */
export interface Route {
  channel: string
  /** `#general/THREAD`: the id of the first message of a thread, or of the incident that it is about. */
  thread?: string
  /** `#general/cluster`: a phone shows the simulated cluster, or the panel of the course, instead of the chat. */
  tab?: 'cluster' | 'panel'
}

/** The address of a channel or of one of its threads, for a link. */
export function hrefOf(channel: string, thread?: string): string {
  return `#${encodeURIComponent(channel)}${thread === undefined ? '' : `/${encodeURIComponent(thread)}`}`
}

/** Where the page is. An address without a channel is completed with `channel`, so that Back can return to it. */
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
    return undefined // the address was typed with an invalid escape
  }
}
