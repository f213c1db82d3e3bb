/**
 * Sorts Proxmox's responses before they are parsed. Proxmox builds most of them from Perl hashes, whose order changes
 * from call to call, and we don't want any plan, chat card or choice to depend on that order.
 */

type Row = Record<string, unknown>

/** Sorts part of a response in place. Leaves data of an unexpected shape alone, for the schema to reject. */
type Sort = (data: unknown) => void

const collator = new Intl.Collator('en', { numeric: true })

/**
 * Compares names in natural order, so `pve2` comes before `pve10`. The collator treats `pve01` and `pve1` as equal, so
 * we break ties with a plain string comparison.
 */
export const compareNames = (a: string, b: string): number => collator.compare(a, b) || Number(a > b) - Number(a < b)

const isRow = (value: unknown): value is Row => typeof value === 'object' && value !== null && !Array.isArray(value)

const toText = (value: unknown): string => (typeof value === 'string' || typeof value === 'number' ? String(value) : '')

/** Sorts rows by the given keys. Rows that are equal in all of them keep their order. */
const sortRowsBy =
  (...keys: string[]): Sort =>
  (data) => {
    if (!Array.isArray(data)) return
    data.sort((a, b) => keys.reduce((order, key) => order || compareNames(toText(a?.[key]), toText(b?.[key])), 0))
  }

const sortNames: Sort = (data) => {
  if (Array.isArray(data)) data.sort((a, b) => compareNames(toText(a), toText(b)))
}

/** Applies `sort` to the list in one field of an object. */
const sortField =
  (name: string, sort: Sort): Sort =>
  (data) => {
    if (isRow(data)) sort(data[name])
  }

/** Sorts the comma-separated list in one field of each row, so that `pve2,pve1` becomes `pve1,pve2`. */
const sortCommaList =
  (name: string): Sort =>
  (data) => {
    if (!Array.isArray(data)) return
    for (const row of data.filter(isRow)) {
      if (typeof row[name] === 'string') row[name] = row[name].split(',').sort(compareNames).join(',')
    }
  }

/** How to sort each unordered list, by API path (`*` is a parameter). Some schemas sort their own lists instead. */
const sortsByPath: Record<string, Sort[]> = {
  '/access/acl': [sortRowsBy('path', 'type', 'ugid', 'roleid')],
  '/access/domains': [sortRowsBy('realm')],
  '/access/groups': [sortRowsBy('groupid')],
  '/access/roles': [sortRowsBy('roleid')],
  '/access/users/*/token': [sortRowsBy('tokenid')],
  '/cluster/config/nodes': [sortRowsBy('node')],
  '/cluster/ha/groups': [sortRowsBy('group')],
  '/cluster/ha/resources': [sortRowsBy('sid')],
  '/cluster/mapping/dir': [sortRowsBy('id')],
  '/cluster/mapping/pci': [sortRowsBy('id')],
  '/cluster/mapping/usb': [sortRowsBy('id')],
  '/cluster/status': [sortRowsBy('type', 'name')],
  '/cluster/tasks': [sortRowsBy('node')],
  '/nodes': [sortRowsBy('node')],
  '/nodes/*/aplinfo': [sortRowsBy('template')],
  '/nodes/*/apt/update': [sortRowsBy('Package')],
  '/nodes/*/disks/lvmthin': [sortRowsBy('vg', 'lv')],
  '/nodes/*/lxc': [sortRowsBy('vmid')],
  '/nodes/*/lxc/*/pending': [sortRowsBy('key')],
  '/nodes/*/lxc/*/snapshot': [sortRowsBy('name')],
  '/nodes/*/network': [sortRowsBy('iface')],
  '/nodes/*/qemu': [sortRowsBy('vmid')],
  '/nodes/*/qemu/*/migrate': [sortField('local_disks', sortRowsBy('volid')), sortField('local_resources', sortNames)],
  '/nodes/*/qemu/*/pending': [sortRowsBy('key')],
  '/nodes/*/qemu/*/snapshot': [sortRowsBy('name')],
  '/nodes/*/scan/lvm': [sortRowsBy('vg')],
  '/nodes/*/scan/lvmthin': [sortRowsBy('lv')],
  '/nodes/*/storage': [sortRowsBy('storage'), sortCommaList('content')],
  '/storage': [sortRowsBy('storage'), sortCommaList('nodes')],
}

const sortsByPattern = Object.entries(sortsByPath).map(([path, sorts]) => ({
  pattern: new RegExp(`^${path.replaceAll('*', '[^/]+')}$`),
  sorts,
}))

/** Paths that can return thousands of rows. Their schemas only read fixed keys, so sorting keys would waste time. */
const longLists = /^\/cluster\/resources$|^\/nodes\/.+\/(?:rrddata|content)$/

/**
 * Sorts the lists in the response's `data` in place, and returns a copy of `selected` with its object keys sorted.
 * `selected` is the value to be parsed: `data` itself, or something built from it.
 */
export function inStableOrder({ path, data }: { path: string; data: unknown }, selected: unknown): unknown {
  if (longLists.test(path)) return selected

  const sorts = sortsByPattern.find(({ pattern }) => pattern.test(path))?.sorts ?? []
  for (const sort of sorts) sort(data)
  return withSortedKeys(selected)
}

function withSortedKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedKeys)
  if (!isRow(value)) return value
  const keys = Object.keys(value).sort()
  return Object.fromEntries(keys.map((key) => [key, withSortedKeys(value[key])]))
}
