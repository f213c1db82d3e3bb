/**
 * Searches a cluster for things that the acceptance test has left behind, which it recognizes by the run's name prefix
 * (the mark, see `marks.ts`). A node or storage that we can't read is reported as a leftover too, because it may
 * contain one.
 */
import { hasMark } from './marks.ts'
import type { StorageRow } from './survey.ts'
import type { Guest, Volume, Witness } from './witness.ts'

export interface Search {
  mark: string
  /** The storages that the run has used. If omitted, as with `--clean`, we search all that hold disks or ISOs. */
  storages?: string[]
}

export type Leftover = { name: string } & (
  | { kind: 'vm'; vm: Guest }
  | { kind: 'image'; path: string }
  | { kind: 'group' | 'disk' | 'offlineNode' | 'unread' | 'flag' }
)

export interface Findings {
  /** The test's leftovers, in an order in which Proxmox can delete them, followed by the places we couldn't read. */
  marked: Leftover[]
  /** Things without a mark that a crashed run may have left. They could also be the user's, so we only list them. */
  unmarked: Leftover[]
}

const testDiskBytes = 2 ** 30

export async function findLeftovers(witness: Witness, { mark, storages }: Search): Promise<Findings> {
  const { vms, volumes, unread } = await readNodes(witness, storages)
  const marked: Leftover[] = []
  const unmarked: Leftover[] = []

  // Sort templates last, because a linked clone must be deleted before its template.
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
    if (isOrphan && Number(size) === testDiskBytes) unmarked.push({ kind: 'disk', name: volid })
  }

  if ((await witness.readNoout()) === 'set') unmarked.push({ kind: 'flag', name: 'noout' })
  return { marked: [...marked, ...unread], unmarked }
}

/** Lists the VMs and volumes on all online nodes, as well as the nodes and storages that couldn't be read. */
async function readNodes(witness: Witness, storages: Search['storages']) {
  const { online, offline } = await witness.readMembers()
  const unread = offline.map((name): Leftover => ({ kind: 'offlineNode', name }))
  const vms: Guest[] = []
  const volumes: (Volume & { path: string })[] = []
  const visitedSharedStorages = new Set<string>()

  const listOrRecordFailure = <T>(name: string, request: Promise<T[]>): Promise<T[]> =>
    request.catch(() => {
      unread.push({ kind: 'unread', name })
      return []
    })

  for (const node of online) {
    vms.push(...(await listOrRecordFailure(node, witness.listGuestsOn(node, 'qemu'))))

    for (const { storage, content, shared } of await listOrRecordFailure(
      node,
      witness.get<StorageRow[]>(`/nodes/${node}/storage?enabled=1`),
    )) {
      const isSearched = storages?.includes(storage) ?? /iso|images/.test(content)
      if (!isSearched || visitedSharedStorages.has(storage)) continue
      if (shared) visitedSharedStorages.add(storage)

      for (const volume of await listOrRecordFailure(`${node}/${storage}`, witness.listVolumes(node, storage))) {
        volumes.push({
          ...volume,
          path: `/nodes/${node}/storage/${storage}/content/${encodeURIComponent(volume.volid)}`,
        })
      }
    }
  }
  return { vms, volumes, unread }
}
