/**
 * Gives the guests of a dead node their names back, for every reader of the cluster's list.
 *
 * Five minutes after a node has failed, Proxmox calls its guests `VM 101`. Then "start db1" would find no guest, and
 * `vm create db1` no namesake. The watcher's inventory has the names, and is stored. Its age does not matter, because
 * nobody can rename a guest while its node is down.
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
  // The state is large, so callers that share a list also share one read of it.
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
  // On a node that is up, a guest without a name is a new one, which may have got the VMID of a deleted guest.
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
