/**
 * Wraps a Proxmox client so that its resource list includes the names of guests on a dead node.
 *
 * Five minutes after a node fails, Proxmox lists its guests as just `VM 101`. "start db1" would then find no guest, and
 * `vm create db1` wouldn't notice that the name is taken. We fill in the names from the inventory that the cluster
 * watcher has stored. Its age doesn't matter, because a guest can't be renamed while its node is down.
 */
import { isUnnamed } from '../../cluster/guests/guest.ts'
import { sidOf } from '../../cluster/guests/ha-state.ts'
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Guest, Proxmox, Resources } from '../../proxmox/port.ts'
import { listKnownGuests } from './inventory.ts'
import type { WatchState } from './state.ts'

type ReadState = () => Promise<WatchState | undefined>

export function withKnownNames(proxmox: Proxmox, readState: ReadState): Proxmox {
  // The stored state is large, so read it only once for callers that share the same list.
  const namedLists = new WeakMap<Resources, Promise<Resources>>()
  return {
    ...proxmox,
    async resources(options) {
      const listed = await proxmox.resources(options)
      const named = namedLists.get(listed) ?? restoreNames(listed, readState)
      namedLists.set(listed, named)
      return named
    },
  }
}

async function restoreNames(resources: Resources, readState: ReadState): Promise<Resources> {
  // Skip nodes that are up. An unnamed guest there is a new one, which may have reused a deleted guest's VMID.
  const upNodes = listUpNodes(resources.nodes)
  const lacksName = (guest: Guest): boolean =>
    guest.status === 'unknown' && !upNodes.includes(guest.node) && isUnnamed(guest)
  if (!resources.guests.some(lacksName)) return resources

  const state = await bestEffort(readState(), 'the guests are then shown by their VMIDs')
  const known = listKnownGuests(state ?? {})
  const guests = resources.guests.map((guest) =>
    lacksName(guest) ? { ...guest, name: known.get(sidOf(guest))?.name ?? guest.name } : guest,
  )
  return { ...resources, guests }
}
