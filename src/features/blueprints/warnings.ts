/**
 * Finds settings in a blueprint (a YAML file that describes a cluster) that work but are risky. `blueprint plan` and
 * `blueprint apply` show these warnings before anything is changed. We warn if:
 *
 * - a new LVM storage reuses an existing volume group,
 * - Corosync has only one link, or a link shares its network with storage traffic,
 * - an HA guest couldn't start on other nodes, for example because of a local disk or device,
 * - a new VM is placed on a node that shouldn't receive guests at the moment,
 * - a new VM's ISO looks like a Windows version that its hardware preset doesn't suit.
 */
import { findClosedNodes, warnOfClosedNode } from '../../cluster/guests/create/closed-nodes.ts'
import { warnOfWindowsImage } from '../../cluster/guests/create/presets.ts'
import { guestTitle } from '../../cluster/guests/guest.ts'
import { sidOf } from '../../cluster/guests/ha-state.ts'
import { findStartBlockers } from '../../cluster/guests/start-blockers.ts'
import { allowedNodes, toAffinities } from '../../cluster/ha/affinity.ts'
import { isInNetwork } from '../../cluster/hosts/ipv4.ts'
import { sharingSupport } from '../../cluster/storage/storage-features.ts'
import { storageParams } from '../../cluster/storage/storage-params.ts'
import { interpolate } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import { formatSize } from '../../core/values/args.ts'
import type { ApplyFacts } from './cluster-facts.ts'
import type { Blueprint } from './schema.ts'

export const describeWarnings = (blueprint: Blueprint, current: ApplyFacts, strings: Strings): string[] => [
  ...listVolumeGroupWarnings(blueprint, current, strings),
  ...listLinkWarnings(blueprint, strings),
  ...listDiskWarnings(blueprint, current, strings),
  ...listStartWarnings(blueprint, current, strings),
  ...listNodeWarnings(blueprint, current, strings),
  // `configs` only has existing guests, so this selects the VMs that are still to be created.
  ...blueprint.guests.filter(({ id }) => !current.configs.has(id)).flatMap((vm) => warnOfWindowsImage(vm, strings)),
]

/**
 * Warns about new LVM storages whose volume group already exists. The group is reused regardless of which LUN it's on,
 * which is a mistake if the user copied a storage entry and only changed the LUN.
 */
function listVolumeGroupWarnings({ storage }: Blueprint, { luns }: ApplyFacts, strings: Strings): string[] {
  return storage.flatMap(({ id, vg }) => {
    const lun = luns.get(id)
    // Skip a LUN that couldn't be inspected (an error with a `code`). `ours` means that the volume group exists.
    if (vg === undefined || !lun || 'code' in lun || lun.holds !== 'ours') return []
    return interpolate(strings.storage.groupKept, { lun: lun.volid, size: formatSize(lun.size), vg })
  })
}

/**
 * Warns about new VMs on a node that is in maintenance or not ready. The blueprint specifies each VM's node, so we use
 * that node anyway.
 */
function listNodeWarnings({ guests }: Blueprint, { ha }: ApplyFacts, strings: Strings): string[] {
  // The empty list leaves out drained nodes.
  const closedNodes = findClosedNodes(ha, [])
  const vmsToCreate = guests.filter(({ id }) => !ha.guests.some(({ vmid }) => vmid === id))
  return [...new Set(vmsToCreate.map(({ node }) => node))].flatMap((node) =>
    warnOfClosedNode(node, closedNodes, strings),
  )
}

function listLinkWarnings({ cluster, storage }: Blueprint, { blueprint: { warnings } }: Strings): string[] {
  if (!cluster) return []

  const lines: string[] = []
  if (cluster.link1 === undefined) lines.push(warnings['one-link'])

  for (const link of ['link0', 'link1'] as const) {
    const network = cluster[link]
    if (network === undefined) continue

    const storagesOnLink = storage.filter(({ server, portal }) =>
      isInNetwork(stripPort(server ?? portal ?? ''), network),
    )
    const storages = storagesOnLink.map(({ id }) => id).join(', ')
    if (storagesOnLink.length > 0) lines.push(interpolate(warnings['link-with-storage'], { link, network, storages }))
  }
  return lines
}

const stripPort = (address: string): string => address.replace(/:\d+$/, '')

/** Warns about anything that would prevent the blueprint's existing HA guests from starting on other nodes. */
function listStartWarnings(blueprint: Blueprint, { ha, configs, startFacts }: ApplyFacts, strings: Strings): string[] {
  const nodes = ha.nodes.map(({ name }) => name)
  const affinities = toAffinities(ha)
  const managed = ha.guests.filter(({ vmid }) => blueprint.ha.guests.some(({ guest }) => guest === vmid))
  return managed.flatMap((guest) => {
    const targets = allowedNodes(affinities, sidOf(guest), nodes)
    const blockers = findStartBlockers(guest, configs.get(guest.vmid) ?? {}, startFacts, targets)
    return blockers.map(({ code, values }) =>
      interpolate(strings.errors[code].says, { ...values, name: guestTitle(guest) }),
    )
  })
}

/** Warns about new HA VMs whose disk isn't on shared storage. They have no replica, so HA couldn't recover them. */
function listDiskWarnings(
  { guests, ha, storage: planned }: Blueprint,
  { storages, configs }: ApplyFacts,
  { blueprint: { warnings } }: Strings,
): string[] {
  const isShared = (name: string): boolean => {
    const existing = storages.find(({ storage }) => storage === name)
    const added = planned.find(({ id }) => id === name)
    // Treat an unknown storage as shared to avoid a warning. Planning the VM reports the missing storage.
    if (existing || !added) return existing?.shared ?? true
    if (added.type === 'ceph') return true
    return storageParams(added.type, added).shared === true || sharingSupport(added.type) === 'always'
  }

  return guests
    .filter(({ id }) => !configs.has(id))
    .filter(({ id, disk }) => ha.guests.some(({ guest }) => guest === id) && !isShared(disk.storage))
    .map(({ id, name, disk }) => interpolate(warnings['not-shared'], { name, id, storage: disk.storage }))
}
