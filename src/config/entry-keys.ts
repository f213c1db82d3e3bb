/**
 * Parses the keys under `power` and `probes` in quorum.yaml. A key is the name of a node or guest, optionally prefixed
 * with its cluster: `pve2`, `test/pve2` or `test/vm:100`.
 */

interface EntryKey {
  name: string
  cluster?: string
}

export function parseEntryKey(key: string): EntryKey {
  const slash = key.indexOf('/')
  return slash < 0 ? { name: key } : { cluster: key.slice(0, slash), name: key.slice(slash + 1) }
}

export const listEntries = <T>(section: Readonly<Record<string, T>>): (EntryKey & { value: T })[] =>
  Object.entries(section).map(([key, value]) => ({ ...parseEntryKey(key), value }))
