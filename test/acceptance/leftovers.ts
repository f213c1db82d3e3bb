/** Searches a cluster for what runs of the suite have made. A place that cannot be read counts as a leftover, since it may hold one. */
import { hasMark } from './marks.ts'
import type { StorageRow } from './survey.ts'
import type { Guest, Volume, Witness } from './witness.ts'

export interface Search {
  mark: string
  /** A run knows the storages that it has used. `--clean` searches all. */
  storages?: string[]
}

export type Leftover = { name: string } & (
  | { kind: 'vm'; vm: Guest }
  | { kind: 'image'; path: string }
  | { kind: 'group' | 'disk' | 'offlineNode' | 'unread' | 'flag' }
)

export interface Findings {
  /** In an order in which Proxmox can remove them. */
  marked: Leftover[]
  /** What a crash can leave without a mark. It may be the user's, so it is only shown. */
  unmarked: Leftover[]
}

const diskBytes = 2 ** 30

export async function findLeftovers(witness: Witness, { mark, storages }: Search): Promise<Findings> {
  const { vms, volumes, unread } = await readNodes(witness, storages)
  const marked: Leftover[] = []
  const unmarked: Leftover[] = []

  // A linked clone must go before its template.
  for (const vm of vms.sort((a, b) => Number(a.template ?? 0) - Number(b.template ?? 0))) {
    const leftover = { kind: 'vm', name: `${vm.vmid} (${vm.name})`, vm } as const
    if (hasMark(vm.name ?? '', mark)) marked.push(leftover)
    else if (vm.lock === 'create' || vm.lock === 'clone') unmarked.push(leftover)
  }

  for (const { name } of await witness.listHaGroups()) {
    if (hasMark(name, mark)) marked.push({ kind: 'group', name })
  }

  for (const { volid, vmid, content, size, path } of volumes) {
    const isOrphan = content === 'images' && vms.every((vm) => vm.vmid !== Number(vmid))
    if (hasMark(volid.split(':iso/')[1] ?? '', mark)) marked.push({ kind: 'image', name: volid, path })
    if (isOrphan && Number(size) === diskBytes) unmarked.push({ kind: 'disk', name: volid })
  }

  if ((await witness.readNoout()) === 'set') unmarked.push({ kind: 'flag', name: 'noout' })
  return { marked: [...marked, ...unread], unmarked }
}

async function readNodes(witness: Witness, storages: Search['storages']) {
  const { online, offline } = await witness.readMembers()
  const unread = offline.map((name): Leftover => ({ kind: 'offlineNode', name }))
  const vms: Guest[] = []
  const volumes: (Volume & { path: string })[] = []
  const listedShared = new Set<string>()

  const orUnread = <T>(name: string, reading: Promise<T[]>): Promise<T[]> =>
    reading.catch(() => {
      unread.push({ kind: 'unread', name })
      return []
    })

  for (const node of online) {
    vms.push(...(await orUnread(node, witness.listGuestsOn(node, 'qemu'))))

    for (const { storage, content, shared } of await orUnread(
      node,
      witness.get<StorageRow[]>(`/nodes/${node}/storage?enabled=1`),
    )) {
      const isSearched = storages?.includes(storage) ?? /iso|images/.test(content)
      if (!isSearched || listedShared.has(storage)) continue
      if (shared) listedShared.add(storage)

      for (const volume of await orUnread(`${node}/${storage}`, witness.listVolumes(node, storage))) {
        volumes.push({
          ...volume,
          path: `/nodes/${node}/storage/${storage}/content/${encodeURIComponent(volume.volid)}`,
        })
      }
    }
  }
  return { vms, volumes, unread }
}
