/**
 * Predicts the refusals that every new guest can meet, whether it is created or cloned: those about the cluster, and
 * those about the storages that get its disks. clone-refusals.ts has the ones about a clone's source.
 */
import type { CommonPlanContext, JobPlan } from '../../../core/command.ts'
import { UserError } from '../../../core/errors.ts'
import { hasQuorum, isUp } from '../../../core/evidence/node-liveness.ts'
import { interpolate } from '../../../core/language.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { GuestRef, Node, StorageOnNode } from '../../../proxmox/port.ts'
import { isUsable } from '../../storage/lost-storages.ts'
import { isThin } from '../../storage/storage-features.ts'
import { freeBytesOn, refuseUnfitStorage } from './choose-storage.ts'
import { refuseTakenVmid } from './choose-vmid.ts'

type Context = Pick<CommonPlanContext, 'proxmox' | 'cluster' | 'strings' | 'signal'>

/**
 * Throws if the cluster wouldn't accept a new guest with this VMID and pool.
 * @throws UserError `no-quorum`, `vmid-taken`, `missing-pool`
 */
export async function refuseUnacceptedGuest(
  { proxmox, cluster, signal }: Context,
  nodes: readonly Node[],
  { vmid, pool }: { vmid?: number | undefined; pool?: string | undefined },
): Promise<void> {
  // A cluster with all its nodes online has quorum, so save the request.
  if (!nodes.every(isUp) && !hasQuorum(await proxmox.clusterStatus({ signal })))
    throw new UserError('no-quorum', { cluster })

  await refuseTakenVmid(proxmox, vmid, signal)
  if (pool === undefined) return

  const hasPool = await bestEffort(proxmox.hasPool(pool, { signal }), 'Proxmox checks the pool again')
  if (hasPool === false) throw new UserError('missing-pool', { pool })
}

/**
 * Throws if a node can't activate one of these storages. The cluster's list also shows a storage as unavailable when it
 * is merely new, so only the node's own answer counts.
 * @throws UserError `storage-inactive`
 */
export async function refuseInactiveStorages(
  { proxmox, signal }: Context,
  storages: readonly StorageOnNode[],
): Promise<void> {
  for (const { node, storage } of new Set(storages.filter((entry) => !isUsable(entry)))) {
    const request = proxmox.tryStorage(node, storage, { signal, wait: 'probe' })
    const state = await bestEffort(request, 'Proxmox tries the storage again')
    if (state?.active === false) throw new UserError('storage-inactive', { storage, node }, { raw: state.line })
  }
}

/**
 * Checks that a storage can hold new disks of this total size, and returns a warning if they only fit while they aren't
 * full. A thin storage allocates space as the guest writes, so Proxmox accepts more than it has free.
 * @throws UserError `not-for-images`, `too-little-space`
 */
export async function checkRoom(
  { proxmox, strings, signal }: Context,
  entry: StorageOnNode,
  { bytes, kind }: { bytes: number; kind: GuestRef['kind'] },
): Promise<string[]> {
  const { storage, total = 0 } = entry
  const freeBytes = freeBytesOn(entry)
  // Deleting other guests can never make room for a disk that is larger than the whole storage.
  const mayOvercommit = freeBytes > 0 && freeBytes < bytes && bytes <= total
  const sections = mayOvercommit ? await proxmox.storageConfig({ signal }) : []
  const overcommits = sections.some((section) => section.storage === storage && isThin(section, kind))

  refuseUnfitStorage(entry, overcommits ? 0 : bytes, kind)
  return overcommits ? [interpolate(strings.newGuest.overcommits, { storage })] : []
}

/** Adds the warnings of `checkRoom` to a plan. Users must confirm them, since a full storage stops all its guests. */
export function withRoomWarnings<T extends Pick<JobPlan, 'warnings' | 'risk'>>(
  plan: T,
  warnings: readonly string[],
): T {
  if (warnings.length === 0) return plan
  return { ...plan, warnings: [...new Set([...warnings, ...plan.warnings])], risk: 'endangers' }
}
