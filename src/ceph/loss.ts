import { Refused } from '../core/errors.ts'
import { fill, type Language } from '../core/language.ts'
import type { Field } from '../core/message.ts'
import type { CallOptions, Proxmox } from '../proxmox/port.ts'
import type { CephMonitor, CephOsd, CephPool } from '../proxmox/replies/ceph.ts'
import type { CephStatus } from '../proxmox/replies/ceph-status.ts'
import { lossTexts } from './loss-texts.ts'
import { chooseCephNode, readCeph } from './read.ts'
import { hasPgState, redundancyOf } from './redundancy.ts'

type LossTarget = { node: string } | { osdId: number }

/** What it means for Ceph if a node or an OSD stops. `loss-texts.ts` explains each verdict. */
export interface CephLoss {
  verdict: 'no-ceph' | keyof typeof lossTexts.en
  /** Copies are missing already. */
  isDegraded: boolean
  /** For the text of the verdict. */
  values: Record<string, string | number>
}

interface LossFacts {
  status: CephStatus
  osds: readonly CephOsd[]
  pools: readonly CephPool[]
  monitors: readonly CephMonitor[]
  /** According to corosync. Ceph needs up to half a minute to notice. */
  offlineNodes: readonly string[]
}

/** Whether OSDs stop, and all data stays available with at least two copies. */
export const reducesCopies = ({ verdict }: CephLoss): boolean => verdict === 'recovers' || verdict === 'stays-degraded'

export const isSafeLoss = (loss: CephLoss): boolean =>
  loss.verdict === 'no-ceph' || loss.verdict === 'no-data' || reducesCopies(loss)

const nameOf = (target: LossTarget): string => ('node' in target ? target.node : `osd.${target.osdId}`)

/** Predicts the loss with a fixed number of requests. It never throws: what cannot be read gives `unknown`. */
export async function readCephLoss(proxmox: Proxmox, target: LossTarget, options: CallOptions = {}): Promise<CephLoss> {
  const unknown: CephLoss = { verdict: 'unknown', isDegraded: false, values: { target: nameOf(target) } }
  let reading = await readCeph(proxmox, options)
  // An election of the monitors is usually over after the 5 s that this answer has taken.
  if (reading.state === 'silent') reading = await readCeph(proxmox, options)
  if (reading.state === 'absent') return { verdict: 'no-ceph', isDegraded: false, values: {} }
  if (reading.state !== 'running' || !reading.status.hasActiveManager) return unknown
  try {
    const { members } = await proxmox.clusterStatus(options)
    const node = chooseCephNode(reading.status, members)
    const [osds, pools, monitors] = await Promise.all([
      proxmox.cephOsds(node, options),
      proxmox.cephPools(node, options),
      proxmox.cephMonitors(node, options),
    ])
    const offlineNodes = members.filter(({ online }) => !online).map(({ name }) => name)
    return predictLoss({ status: reading.status, osds, pools, monitors, offlineNodes }, target)
  } catch {
    return unknown
  }
}

/** Assumes that every pool keeps each copy on another node, as the CRUSH rule of Proxmox does. */
export function predictLoss({ status, osds, pools, monitors, offlineNodes }: LossFacts, target: LossTarget): CephLoss {
  const redundancy = redundancyOf(status)
  const isDegraded = redundancy === 'degraded' || redundancy === 'unavailable'
  const conclude = (verdict: CephLoss['verdict'], values: CephLoss['values'] = {}): CephLoss => ({
    verdict,
    isDegraded,
    values: { target: nameOf(target), ...values },
  })
  const isTarget = ({ node, id }: CephOsd): boolean => ('node' in target ? node === target.node : id === target.osdId)
  const isRunning = ({ isUp, node }: CephOsd): boolean => isUp && !offlineNodes.includes(node)

  if (pools.length === 0) return conclude('no-data')
  const stoppedNodes = 'node' in target ? [...offlineNodes, target.node] : offlineNodes
  const monitorsLeft = monitors.filter(({ node, isInQuorum }) => isInQuorum && !stoppedNodes.includes(node))
  if (monitorsLeft.length * 2 <= status.monitors.length)
    return conclude('no-quorum', { left: monitorsLeft.length, count: status.monitors.length })

  const holders = osds.filter((osd) => isRunning(osd) && (osd.isIn || osd.pgCount > 0))
  const stopping = holders.find(isTarget)
  if (!stopping) return conclude('no-data')

  if (redundancy === 'unknown') return conclude('unknown')
  const stopped = osds.filter((osd) => !isRunning(osd))
  const stoppedElsewhere = stopped.filter(({ node }) => node !== stopping.node)
  if (redundancy === 'unavailable' || stoppedElsewhere.some(({ isIn }) => isIn)) return conclude('degraded')
  // A node may be shut down to swap its own failed disk: the copies that are missing are its own.
  const lacksOwnCopiesOnly =
    stopped.length > 0 && stoppedElsewhere.length === 0 && !hasPgState(status, ...unsettledStates)
  if (redundancy === 'degraded' && !lacksOwnCopiesOnly) return conclude('degraded')

  const copies = pools
    .map(({ name, size, minSize }) => ({ pool: name, size, minSize, left: Math.min(size, countNodes(holders)) - 1 }))
    .sort((a, b) => a.left - b.left)
  const blocked = copies.find(({ left, minSize }) => left < minSize)
  if (blocked) return conclude('below-min-size', blocked)
  const weakest = copies[0]!
  if (weakest.left < 2) return conclude('last-copy', weakest)
  const nodeCountLeft = countNodes(holders.filter((osd) => osd.isIn && !isTarget(osd)))
  return conclude(pools.every(({ size }) => size <= nodeCountLeft) ? 'recovers' : 'stays-degraded', weakest)
}

/** With these, an OSD that runs lacks copies too, and the status does not say which one. */
const unsettledStates = [
  'recovering',
  'recovery_wait',
  'recovery_toofull',
  'recovery_unfound',
  'remapped',
  'backfilling',
  'inconsistent',
]

const countNodes = (osds: readonly CephOsd[]): number => new Set(osds.map(({ node }) => node)).size

/** The verdict as a field of a card; none for a cluster without Ceph. */
export function lossFields({ verdict, values }: CephLoss, language: Language): Field[] {
  return verdict === 'no-ceph' ? [] : [{ name: 'Ceph', value: fill(lossTexts[language][verdict], values) }]
}

/** @throws Refused `ceph-unsafe` unless all data stays available with at least two copies */
export function requireSafeLoss(loss: CephLoss, language: Language): void {
  if (!isSafeLoss(loss)) throw new Refused('ceph-unsafe', { reason: lossFields(loss, language)[0]?.value })
}
