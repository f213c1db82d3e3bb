/**
 * Proxmox builds most answers from Perl hashes, whose order changes from call to call. They are sorted here before they are
 * parsed, so that no plan, card or choice depends on that order.
 */

type Row = Record<string, unknown>

/** Sorts a part of an answer in place. What has another form is left for the schema to refuse. */
type Sort = (data: unknown) => void

const collator = new Intl.Collator('en', { numeric: true })

/** `pve2` comes before `pve10`. The collator takes `pve01` and `pve1` for the same, so their characters decide. */
export const compareNames = (a: string, b: string): number => collator.compare(a, b) || Number(a > b) - Number(a < b)

const isRow = (value: unknown): value is Row => typeof value === 'object' && value !== null && !Array.isArray(value)

const textOf = (value: unknown): string => (typeof value === 'string' || typeof value === 'number' ? String(value) : '')

/** Rows that are equal in all the keys keep their order. */
const rowsBy =
  (...keys: string[]): Sort =>
  (data) => {
    if (!Array.isArray(data)) return
    data.sort((a, b) => keys.reduce((order, key) => order || compareNames(textOf(a?.[key]), textOf(b?.[key])), 0))
  }

const names: Sort = (data) => {
  if (Array.isArray(data)) data.sort((a, b) => compareNames(textOf(a), textOf(b)))
}

const field =
  (name: string, sort: Sort): Sort =>
  (data) => {
    if (isRow(data)) sort(data[name])
  }

/** A field of each row, such as `pve2,pve1`. */
const commaList =
  (name: string): Sort =>
  (data) => {
    if (!Array.isArray(data)) return
    for (const row of data.filter(isRow)) {
      if (typeof row[name] === 'string') row[name] = row[name].split(',').sort(compareNames).join(',')
    }
  }

/** The lists that Proxmox does not sort, by path, with `*` for a parameter. Some schemas sort theirs by meaning. */
const sortsByPath: Record<string, Sort[]> = {
  '/access/acl': [rowsBy('path', 'type', 'ugid', 'roleid')],
  '/access/domains': [rowsBy('realm')],
  '/access/groups': [rowsBy('groupid')],
  '/access/roles': [rowsBy('roleid')],
  '/access/users/*/token': [rowsBy('tokenid')],
  '/cluster/config/nodes': [rowsBy('node')],
  '/cluster/ha/groups': [rowsBy('group')],
  '/cluster/ha/resources': [rowsBy('sid')],
  '/cluster/mapping/dir': [rowsBy('id')],
  '/cluster/mapping/pci': [rowsBy('id')],
  '/cluster/mapping/usb': [rowsBy('id')],
  '/cluster/status': [rowsBy('type', 'name')],
  '/cluster/tasks': [rowsBy('node')],
  '/nodes': [rowsBy('node')],
  '/nodes/*/aplinfo': [rowsBy('template')],
  '/nodes/*/apt/update': [rowsBy('Package')],
  '/nodes/*/disks/lvmthin': [rowsBy('vg', 'lv')],
  '/nodes/*/lxc': [rowsBy('vmid')],
  '/nodes/*/lxc/*/pending': [rowsBy('key')],
  '/nodes/*/lxc/*/snapshot': [rowsBy('name')],
  '/nodes/*/network': [rowsBy('iface')],
  '/nodes/*/qemu': [rowsBy('vmid')],
  '/nodes/*/qemu/*/migrate': [field('local_disks', rowsBy('volid')), field('local_resources', names)],
  '/nodes/*/qemu/*/pending': [rowsBy('key')],
  '/nodes/*/qemu/*/snapshot': [rowsBy('name')],
  '/nodes/*/scan/lvm': [rowsBy('vg')],
  '/nodes/*/scan/lvmthin': [rowsBy('lv')],
  '/nodes/*/storage': [rowsBy('storage'), commaList('content')],
  '/storage': [rowsBy('storage'), commaList('nodes')],
}

const sortsByPattern = Object.entries(sortsByPath).map(([path, sorts]) => ({
  pattern: new RegExp(`^${path.replaceAll('*', '[^/]+')}$`),
  sorts,
}))

/** Sorts the lists of a reply in place, and returns `selected`, which is made of them, with sorted keys. */
export function inStableOrder({ path, data }: { path: string; data: unknown }, selected: unknown): unknown {
  // It can have 10,000 rows. Its schema reads fixed keys only, and sorts the rows itself.
  if (path === '/cluster/resources') return selected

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
