/** A key under `power` or `probes` is a name, or a cluster and a name: `pve2`, `test/pve2`, `test/vm:100`. */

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
