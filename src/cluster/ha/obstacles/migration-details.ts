/**
 * Reads the facts that only matter for a migration: snapshots, replication jobs and the machine versions of running
 * VMs.
 *
 * We can't use Proxmox's own precondition check. It requires the privilege to migrate, while plans are made with a
 * read-only token, and it leaves out most of the reasons for which a migration fails.
 */
import { isSwitchedOff } from '../../../core/evidence/guest-condition.ts'
import { bestEffort, type Observed, observe } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Guest, GuestConfig, Proxmox } from '../../../proxmox/port.ts'
import { parseConfig } from '../../guests/config/parse.ts'
import { readNewestMachines } from '../../guests/node-limits.ts'
import type { MigrationDetails, PlacementFacts } from '../../guests/prediction.ts'

/** Returns `facts` with the details of the selected guests. Skips those whose configuration wasn't read. */
export async function addMigrationDetails(
  proxmox: Proxmox,
  facts: PlacementFacts,
  isWanted: (guest: Guest) => boolean,
  signal: AbortSignal,
): Promise<PlacementFacts> {
  const guests = facts.ha.guests.filter((guest) => facts.configs.has(guest.vmid) && isWanted(guest))
  if (guests.length === 0) return facts

  const [snapshots, replicationJobs, machines] = await Promise.all([
    requestEach(guests, async (guest) => [guest.vmid, await observe(readSnapshots(proxmox, guest, signal))] as const),
    observe(proxmox.replicationPlans({ signal })),
    readMachines(proxmox, facts, guests, signal),
  ])
  const { newestMachines, runningMachines } = machines
  return { ...facts, newestMachines, migration: { snapshots: new Map(snapshots), replicationJobs, runningMachines } }
}

/** The most guests whose snapshots are requested ahead. More would compete with the reads that the plan needs first. */
const maxGuestsAhead = 2

/** Prefetches data for `addMigrationDetails`, so that it arrives together with the guests' configurations. */
export function readDetailsAhead(proxmox: Proxmox, isWanted: (guest: Guest) => boolean, signal: AbortSignal): void {
  const readForGuests = async (): Promise<unknown> => {
    const { guests, nodes } = await proxmox.resources({ signal })
    const wanted = guests.filter(isWanted)
    const reads: Promise<unknown>[] = wanted
      .slice(0, maxGuestsAhead)
      .map((guest) => proxmox.snapshots(guest, { signal }))
    if (wanted.some(isRunningVm)) reads.push(readNewestMachines(proxmox, nodes, signal))
    return Promise.all(reads)
  }
  proxmox.memo?.readAhead(proxmox.replicationPlans({ signal }), readForGuests())
}

const isRunningVm = (guest: Guest): boolean => guest.kind === 'qemu' && !isSwitchedOff(guest)

/** Returns whether the guest has snapshots, or may have. */
export function mayHaveSnapshots({ migration }: PlacementFacts, vmid: number): boolean {
  const snapshots: Observed<ReadonlyMap<string, GuestConfig>> | undefined = migration?.snapshots.get(vmid)
  return !snapshots?.isKnown || snapshots.value.size > 0
}

async function readSnapshots(proxmox: Proxmox, guest: Guest, signal: AbortSignal): Promise<Map<string, GuestConfig>> {
  const configs = new Map<string, GuestConfig>()
  for (const { name } of await proxmox.snapshots(guest, { signal })) {
    configs.set(name, await proxmox.snapshotConfig(guest, name, { signal }))
  }
  return configs
}

/** Reads the nodes' newest machine versions, and a running VM's own version if that can prevent its migration. */
async function readMachines(
  proxmox: Proxmox,
  facts: PlacementFacts,
  guests: readonly Guest[],
  signal: AbortSignal,
): Promise<Pick<PlacementFacts, 'newestMachines'> & Pick<MigrationDetails, 'runningMachines'>> {
  const runningMachines = new Map<number, string>()
  const runningVms = guests.filter(isRunningVm)
  if (runningVms.length === 0) return { newestMachines: facts.newestMachines, runningMachines }

  const newestMachines = facts.newestMachines ?? (await readNewestMachines(proxmox, facts.ha.nodes, signal))
  const doNodesDiffer = new Set(newestMachines.values()).size > 1
  const affectedVms = runningVms.filter(
    ({ vmid }) => doNodesDiffer || parseConfig(facts.configs.get(vmid)!).hasVncClipboard,
  )
  await requestEach(affectedVms, async (guest) => {
    const state = await bestEffort(
      proxmox.guestState(guest, { signal }),
      'Proxmox refuses such a migration without harm, and names the cause',
    )
    if (state?.machine !== undefined) runningMachines.set(guest.vmid, state.machine)
  })
  return { newestMachines, runningMachines }
}
