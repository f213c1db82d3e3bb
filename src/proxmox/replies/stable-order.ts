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

const toText = (value: unknown): string => (typeof value === 'string' || typeof value === 'number' ? String(value) : '')

/** Rows that are equal in all the keys keep their order. */
const sortRowsBy =
  (...keys: string[]): Sort =>
  (data) => {
    if (!Array.isArray(data)) return
    data.sort((a, b) => keys.reduce((order, key) => order || compareNames(toText(a?.[key]), toText(b?.[key])), 0))
  }

const sortNames: Sort = (data) => {
  if (Array.isArray(data)) data.sort((a, b) => compareNames(toText(a), toText(b)))
}

const sortField =
  (name: string, sort: Sort): Sort =>
  (data) => {
    if (isRow(data)) sort(data[name])
  }

/** A field of each row, such as `pve2,pve1`. */
const sortCommaList =
  (name: string): Sort =>
  (data) => {
    if (!Array.isArray(data)) return
    for (const row of data.filter(isRow)) {
      if (typeof row[name] === 'string') row[name] = row[name].split(',').sort(compareNames).join(',')
    }
  }

/** The lists that Proxmox does not sort, by path, with `*` for a parameter. Some schemas sort theirs by meaning. */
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

/** They can have thousands of rows. Their schemas read fixed keys only, so sorting those would only cost time. */
const longLists = /^\/cluster\/resources$|^\/nodes\/.+\/(?:rrddata|content)$/

/** Sorts the lists of a reply in place, and returns `selected`, which is made of them, with sorted keys. */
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
