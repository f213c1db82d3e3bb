/**
 * Adds to each `storage.lost` event what depends on that storage: the guests that have disks on it, and the other
 * storages on the same NAS or array. That way, one failed NAS becomes one incident that lists its guests.
 *
 * Only a guest's own configuration says where its disks are. The alert waits while we read these, so we limit their
 * number and the time, and the incident says if guests were left out. pveproxy serves these requests even while the
 * node's API workers are hanging.
 */
import { parseConfig } from '../../cluster/guests/config/parse.ts'
import { listGroupsPerhapsOn } from '../../cluster/storage/lun.ts'
import { listStoragesOfSameServer } from '../../cluster/storage/storage-cut.ts'
import type { ClusterEvent, StorageDependents } from '../../core/cluster-events.ts'
import { isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { bestEffort } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Proxmox } from '../../proxmox/port.ts'

const maxConfigs = 60

export async function addStorageDependents(
  proxmox: Proxmox,
  events: readonly ClusterEvent[],
): Promise<readonly ClusterEvent[]> {
  const losses = events.filter(({ kind }) => kind === 'storage.lost')
  if (losses.length === 0) return events

  const options = { signal: proxmox.pace.signal('routine') }
  const [sections, resources] = await Promise.all([
    bestEffort(proxmox.storageConfig(options), 'each storage then gets an incident of its own', []),
    bestEffort(proxmox.resources(options), 'the card says that guests were not checked'),
  ])

  const runningGuests = (resources?.guests ?? []).filter(
    (guest) => !isSwitchedOff(guest) && losses.some(({ node }) => node === guest.node),
  )
  const storagesByVmid = new Map<number, string[]>()
  await requestEach(runningGuests.slice(0, maxConfigs), async (guest) => {
    const config = await bestEffort(proxmox.guestConfig(guest, options), 'the card says that guests were not checked')
    if (config)
      storagesByVmid.set(
        guest.vmid,
        parseConfig(config).disks.map(({ storage }) => storage),
      )
  })

  function findDependents({ node, storage = '' }: ClusterEvent): StorageDependents {
    const guests = runningGuests.filter((guest) => guest.node === node)
    return {
      neighbours: listStoragesOfSameServer(sections, storage),
      // The volume groups that may be on this array, although their configuration doesn't refer to it.
      assumedGroups: listGroupsPerhapsOn(storage, sections).map((section) => section.storage),
      guests: guests.filter(({ vmid }) => storagesByVmid.get(vmid)?.includes(storage)).map(({ name }) => name),
      hasUnreadGuests: !resources || guests.some(({ vmid }) => !storagesByVmid.has(vmid)),
    }
  }
  return events.map((event) => (losses.includes(event) ? { ...event, dependents: findDependents(event) } : event))
}
