/**
 * Finds the settings of a blueprint (a YAML file that describes a cluster) that work but are risky, to show them before
 * it is applied.
 *
 * Corosync, the cluster protocol, should have a second link and should not share its network with storage traffic. A
 * guest under HA must be able to start on other nodes, which a local disk or device prevents. And a new VM may be
 * placed on a node that should receive no guests at present.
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
  ...listKeptGroups(blueprint, current, strings),
  ...listLinkWarnings(blueprint, strings),
  ...listDiskWarnings(blueprint, current, strings),
  ...listStartWarnings(blueprint, current, strings),
  ...listNodeWarnings(blueprint, current, strings),
  ...blueprint.guests.filter(({ id }) => !current.configs.has(id)).flatMap((vm) => warnOfWindowsImage(vm, strings)),
]

/** An existing volume group is used wherever it is, which a copied entry with another LUN does not intend. */
function listKeptGroups({ storage }: Blueprint, { luns }: ApplyFacts, strings: Strings): string[] {
  return storage.flatMap(({ id, vg }) => {
    const lun = luns.get(id)
    if (vg === undefined || !lun || 'code' in lun || lun.holds !== 'ours') return []
    return interpolate(strings.storage.groupKept, { lun: lun.volid, size: formatSize(lun.size), vg })
  })
}

/** A blueprint names the node of each guest, so a node that should receive no guests is used anyway, with a warning. */
function listNodeWarnings({ guests }: Blueprint, { ha }: ApplyFacts, strings: Strings): string[] {
  const closed = findClosedNodes(ha, [])
  const missing = guests.filter(({ id }) => !ha.guests.some(({ vmid }) => vmid === id))
  return [...new Set(missing.map(({ node }) => node))].flatMap((node) => warnOfClosedNode(node, closed, strings))
}

function listLinkWarnings({ cluster, storage }: Blueprint, { blueprint: { warnings } }: Strings): string[] {
  if (!cluster) return []

  const lines: string[] = []
  if (cluster.link1 === undefined) lines.push(warnings['one-link'])

  for (const link of ['link0', 'link1'] as const) {
    const network = cluster[link]
    if (network === undefined) continue

    const onLink = storage.filter(({ server, portal }) => isInNetwork(stripPort(server ?? portal ?? ''), network))
    const storages = onLink.map(({ id }) => id).join(', ')
    if (onLink.length > 0) lines.push(interpolate(warnings['link-with-storage'], { link, network, storages }))
  }
  return lines
}

const stripPort = (address: string): string => address.replace(/:\d+$/, '')

/** What keeps the existing guests that are to be under HA from starting on other nodes. */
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

/** A VM that is still to be created has no replica, so HA can recover it only from a shared storage. */
function listDiskWarnings(
  { guests, ha, storage: planned }: Blueprint,
  { storages, configs }: ApplyFacts,
  { blueprint: { warnings } }: Strings,
): string[] {
  const isShared = (name: string): boolean => {
    const existing = storages.find(({ storage }) => storage === name)
    const added = planned.find(({ id }) => id === name)
    if (existing || !added) return existing?.shared ?? true
    if (added.type === 'ceph') return true
    return storageParams(added.type, added).shared === true || sharingSupport(added.type) === 'always'
  }

  return guests
    .filter(({ id }) => !configs.has(id))
    .filter(({ id, disk }) => ha.guests.some(({ guest }) => guest === id) && !isShared(disk.storage))
    .map(({ id, name, disk }) => interpolate(warnings['not-shared'], { name, id, storage: disk.storage }))
}
