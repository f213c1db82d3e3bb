/** Decides how an OSD can be replaced without losing data. Proxmox itself destroys any OSD that is out and down. */
import { Refused } from '../../core/errors.ts'
import { PveError } from '../../proxmox/errors.ts'
import type { CallOptions, Proxmox } from '../../proxmox/port.ts'
import type { CephOsd, CephPool } from '../../proxmox/replies/ceph.ts'
import type { CephStatus } from '../../proxmox/replies/ceph-status.ts'
import { hasPgState, redundancyOf } from '../redundancy.ts'
import { minCopyCount } from '../setup/layout.ts'
import { nearFullRatio, nodesOf, sizeOf, usableBytes } from '../setup/sizing.ts'
import { areAllPgs, readStatus } from '../setup/wait.ts'

/**
 * `move-first`: the other OSDs take the data. `add-first`: only the new disk can take it, so that is added first.
 * `fewer-copies`: nothing can take it, so one copy is missing until the new disk is filled.
 */
export const methods = ['move-first', 'add-first', 'fewer-copies'] as const
export type Method = (typeof methods)[number]

export interface OsdFacts {
  status: CephStatus
  osds: CephOsd[]
  pools: CephPool[]
}

/** Undefined while the monitors or the manager do not answer. */
export async function readOsdFacts(
  proxmox: Proxmox,
  node: string,
  options?: CallOptions,
): Promise<OsdFacts | undefined> {
  const status = await readStatus(proxmox, node)
  if (!status?.hasActiveManager) return undefined
  const [osds, pools] = await Promise.all([proxmox.cephOsds(node, options), proxmox.cephPools(node, options)])
  return { status, osds, pools }
}

const otherWorkingOsds = ({ osds }: OsdFacts, osdId: number): CephOsd[] =>
  osds.filter(({ id, isUp, isIn }) => id !== osdId && isUp && isIn)

const hasFailureElsewhere = ({ osds }: OsdFacts, osdId: number): boolean => {
  const own = osds.find(({ id }) => id === osdId)
  return osds.some(({ node, isUp, isIn }) => node !== own?.node && isIn && !isUp)
}

const isTooFullToRecover = (status: CephStatus): boolean =>
  hasPgState(status, 'backfill_toofull', 'recovery_toofull') || status.checks.some(({ code }) => code === 'OSD_FULL')

/** A pool that would stop with one copy less, or that stays active with a single copy. */
const findFragilePool = (pools: CephPool[]): CephPool | undefined =>
  pools.find(({ size, minSize }) => size <= minSize || minSize < minCopyCount)

/** In these states an OSD that runs may still lack some of its copies. */
const incompleteStates = [
  'recovering',
  'recovery_wait',
  'recovery_unfound',
  'backfilling',
  'backfill_wait',
  'backfill_unfound',
  'inconsistent',
]

/** Whether at least two complete copies of all data are on other OSDs that run. */
export function hasOtherCopies(facts: OsdFacts, osdId: number): boolean {
  const { status, pools } = facts
  const nodeCount = nodesOf(otherWorkingOsds(facts, osdId)).length
  const isSettled =
    areAllPgs(status, 'active') && !hasPgState(status, ...incompleteStates) && !isTooFullToRecover(status)
  return (
    isSettled &&
    !hasFailureElsewhere(facts, osdId) &&
    !findFragilePool(pools) &&
    pools.every(({ minSize }) => nodeCount >= minSize)
  )
}

/** @throws Refused if no method is safe */
export function chooseMethod(facts: OsdFacts, osd: CephOsd, hasNewDisk: boolean): Method {
  const { status, pools } = facts
  const values = { osd: `osd.${osd.id}`, node: osd.node }
  if (redundancyOf(status) === 'unavailable' || hasFailureElsewhere(facts, osd.id))
    throw new Refused('ceph-last-copy', values)
  const others = otherWorkingOsds(facts, osd.id).map((one) => ({ node: one.node, sizeBytes: sizeOf(one) }))
  const mostCopies = Math.max(1, ...pools.map(({ size }) => size))
  const hasEnoughNodes = nodesOf(others).length >= mostCopies
  const hasRoom = status.dataBytes < nearFullRatio * usableBytes(others, mostCopies) && !isTooFullToRecover(status)
  if (hasRoom) return 'move-first'
  if (hasNewDisk) return 'add-first'
  if (hasEnoughNodes || isTooFullToRecover(status)) throw new Refused('ceph-no-room', values)
  const fragile = findFragilePool(pools)
  if (fragile)
    throw new Refused('ceph-few-copies', {
      ...values,
      pool: fragile.name,
      size: fragile.size,
      minSize: fragile.minSize,
    })
  if (!hasOtherCopies(facts, osd.id)) throw new Refused('ceph-last-copy', values)
  return 'fewer-copies'
}

/** Whether all data of the OSD has been copied to others. */
export async function isDrained(proxmox: Proxmox, { status }: OsdFacts, osd: CephOsd): Promise<boolean> {
  try {
    return (await proxmox.cephSafety(osd.node, { service: 'osd', id: osd.id, action: 'destroy' })).isSafe
  } catch (error) {
    if (!(error instanceof PveError && error.status === 501)) throw error
    // Proxmox VE 7.2 cannot ask Ceph for its verdict.
    return !osd.isIn && osd.pgCount === 0 && areAllPgs(status, 'clean') && !hasPgState(status, 'remapped')
  }
}
