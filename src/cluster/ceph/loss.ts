/**
 * Predicts what happens to the data in Ceph, the storage that spans the nodes, if a node or one OSD (a disk's daemon)
 * stops.
 *
 * A pool keeps `size` copies of its data, or chunks of it if it is erasure-coded, and blocks I/O when fewer than
 * `minSize` are left. Ceph also stops without a majority of its monitors. For example, with three nodes, size 3 and
 * minSize 2, stopping one node leaves two copies and nowhere to rebuild the third: `stays-degraded`. With a fourth node
 * it `recovers`.
 *
 * A loss counts as safe only if the data stays available and would survive one more failed disk. Whatever cannot be
 * read or understood is not safe.
 */
import { createErrorFactory } from '../../core/errors.ts'
import { listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { interpolateUnchecked, type Language } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import type { CephMonitor, CephOsd } from '../../proxmox/replies/ceph.ts'
import type { CephStatus } from '../../proxmox/replies/ceph-status.ts'
import {
  acceptsData,
  type CephLayout,
  countFailureDomains,
  countNeededPieces,
  findAffectedPools,
  findUnlocatedOsd,
  type PoolPlacement,
  readLayout,
} from './placement.ts'
import { chooseCephNode, readCeph } from './read.ts'
import { hasPgState, judgeRedundancy } from './redundancy.ts'
import { erasureTexts, type LossFinding, lossErrors, lossTexts } from './texts.ts'

type LossTarget = { node: string } | { osdId: number }

/** What it means for Ceph if a node or an OSD stops. `lossTexts` explains each verdict. */
export interface CephLoss {
  verdict: 'no-ceph' | keyof typeof lossTexts.en
  /** Copies are missing already. */
  isDegraded: boolean
  /** The verdict is about a pool that has chunks in place of copies. */
  isErasureCoded?: boolean
  /** These fill the placeholders in the text of the verdict. */
  values: Record<string, string | number>
}

interface LossFacts extends CephLayout {
  status: CephStatus
  monitors: readonly CephMonitor[]
  /** These come from corosync, because Ceph needs up to half a minute to notice. */
  offlineNodes: readonly string[]
}

/** Whether OSDs stop, and all data stays available and would survive one more failed disk. */
export const reducesCopies = ({ verdict }: CephLoss): boolean => verdict === 'recovers' || verdict === 'stays-degraded'

export const isSafeLoss = (loss: CephLoss): boolean =>
  loss.verdict === 'no-ceph' || loss.verdict === 'no-data' || reducesCopies(loss)

/** Whether Ceph answers, but how it spreads its data is not understood. */
export const isLayoutUnknown = ({ verdict }: CephLoss): boolean =>
  ['unknown-rule', 'unknown-machine', 'shared-machine', 'unknown-coding'].includes(verdict)

const describeTarget = (target: LossTarget): string => ('node' in target ? target.node : `osd.${target.osdId}`)

/** Predicts the loss with a fixed number of requests. It never throws: what cannot be read gives `unknown`. */
export async function readCephLoss(proxmox: Proxmox, target: LossTarget, options: CallOptions = {}): Promise<CephLoss> {
  const [loss] = await readCephLosses(proxmox, [target], options)
  return loss!
}

/** Predicts the loss of each target alone, from one reading. */
export async function readCephLosses(
  proxmox: Proxmox,
  targets: readonly LossTarget[],
  options: CallOptions,
): Promise<CephLoss[]> {
  const unknownLosses = targets.map(
    (target): CephLoss => ({ verdict: 'unknown', isDegraded: false, values: { target: describeTarget(target) } }),
  )

  let reading = await readCeph(proxmox, options)
  // An election of the monitors is usually over after the 5 s that this answer has taken.
  if (reading.state === 'silent') reading = await readCeph(proxmox, options)
  if (reading.state === 'absent') return targets.map(() => ({ verdict: 'no-ceph', isDegraded: false, values: {} }))
  if (reading.state !== 'running' || !reading.status.hasActiveManager) return unknownLosses

  try {
    const { members } = await proxmox.clusterStatus(options)
    const node = chooseCephNode(reading.status, members)
    const nodeNames = members.map(({ name }) => name)
    const [layout, monitors] = await Promise.all([
      readLayout(proxmox, node, nodeNames, options),
      proxmox.cephMonitors(node, options),
    ])
    const offlineNodes = listAbsentNodes(members)
    const facts = { ...layout, status: reading.status, monitors, offlineNodes }
    return targets.map((target) => predictLoss(facts, target))
  } catch {
    return unknownLosses
  }
}

/** The verdict is that of the pool which fares worst. */
export function predictLoss(facts: LossFacts, target: LossTarget): CephLoss {
  const { status, osds, pools, monitors, offlineNodes } = facts
  const redundancy = judgeRedundancy(status)
  const isDegraded = redundancy === 'degraded' || redundancy === 'unavailable'
  const conclude = ({ reason, values }: LossFinding): CephLoss => ({
    verdict: reason,
    isDegraded,
    values: { target: describeTarget(target), ...values },
  })

  const isTarget = ({ node, id }: CephOsd): boolean => ('node' in target ? node === target.node : id === target.osdId)
  const isRunning = ({ isUp, node }: CephOsd): boolean => isUp && !offlineNodes.some((name) => name === node)
  const holdsData = (osd: CephOsd): boolean => isRunning(osd) && (osd.isIn || osd.pgCount > 0)

  if (pools.length === 0) return conclude({ reason: 'no-data' })

  const stoppedNodes = 'node' in target ? [...offlineNodes, target.node] : offlineNodes
  const monitorsLeft = monitors.filter(({ node, isInQuorum }) => isInQuorum && !stoppedNodes.includes(node))
  const keepsMonitorQuorum = monitorsLeft.length * 2 > status.monitors.length
  if (!keepsMonitorQuorum)
    return conclude({ reason: 'no-quorum', values: { left: monitorsLeft.length, count: status.monitors.length } })

  const unlocated = findUnlocatedOsd(facts)
  if (unlocated) return conclude(unlocated)

  const stoppingOsds = osds.filter((osd) => isTarget(osd) && holdsData(osd))
  if (stoppingOsds.length === 0) return conclude({ reason: 'no-data' })

  if (redundancy === 'unknown') return conclude({ reason: 'unknown' })

  const stoppedOsds = osds.filter((osd) => !isRunning(osd))
  const stoppedElsewhere = stoppedOsds.filter(({ node }) => node !== stoppingOsds[0]!.node)
  if (redundancy === 'unavailable' || stoppedElsewhere.some(({ isIn }) => isIn)) return conclude({ reason: 'degraded' })

  // A node may be shut down to swap its own failed disk: the copies that are missing are its own.
  const lacksOwnCopiesOnly =
    stoppedOsds.length > 0 && stoppedElsewhere.length === 0 && !hasPgState(status, ...unsettledPgStates)
  if (redundancy === 'degraded' && !lacksOwnCopiesOnly) return conclude({ reason: 'degraded' })

  const affected = findAffectedPools(facts, status, stoppingOsds)
  if ('reason' in affected) return conclude(affected)

  const outcomes = affected.map((placement) => {
    const holders = placement.osds.filter(holdsData)
    return predictPoolLoss({ ...placement, osds: holders }, isTarget)
  })

  const [worst] = outcomes.sort(compareOutcomes)
  if (!worst) return conclude({ reason: 'no-data' })
  return { ...conclude({ reason: worst.verdict, values: worst.values }), isErasureCoded: worst.isErasureCoded }
}

/** The verdicts on one pool, from worst to best. */
const poolVerdicts = ['below-min-size', 'last-copy', 'unknown-coding', 'stays-degraded', 'recovers'] as const

interface PoolOutcome {
  verdict: (typeof poolVerdicts)[number]
  isErasureCoded: boolean
  /** `spare` is the number of further losses that the data survives. */
  values: { pool: string; size: number; minSize: number; left: number; spare: number }
}

/** @param placement with only those OSDs that hold data now */
function predictPoolLoss({ pool, osds }: PoolPlacement, isTarget: (osd: CephOsd) => boolean): PoolOutcome {
  const { name, size, minSize } = pool
  const isErasureCoded = pool.type === 'erasure'
  const remainingCount = Math.max(0, Math.min(size, countFailureDomains(osds)) - 1)
  const spare = remainingCount - countNeededPieces(pool)
  const outcome = { isErasureCoded, values: { pool: name, size, minSize, left: remainingCount, spare } }

  if (remainingCount < minSize) return { ...outcome, verdict: 'below-min-size' }
  if (spare < 1) {
    const isGuess = isErasureCoded && pool.dataChunkCount === undefined
    return { ...outcome, verdict: isGuess ? 'unknown-coding' : 'last-copy' }
  }

  const receivers = osds.filter((osd) => acceptsData(osd) && !isTarget(osd))
  return { ...outcome, verdict: countFailureDomains(receivers) >= size ? 'recovers' : 'stays-degraded' }
}

/** Ceph's own pools begin with a dot. They come last, because people know their own pools by name. */
function compareOutcomes(a: PoolOutcome, b: PoolOutcome): number {
  return (
    poolVerdicts.indexOf(a.verdict) - poolVerdicts.indexOf(b.verdict) ||
    a.values.spare - b.values.spare ||
    Number(b.isErasureCoded) - Number(a.isErasureCoded) ||
    Number(a.values.pool.startsWith('.')) - Number(b.values.pool.startsWith('.')) ||
    a.values.pool.localeCompare(b.values.pool)
  )
}

/** With placement groups in these states, a running OSD lacks copies too, and the status does not say which one. */
const unsettledPgStates = [
  'recovering',
  'recovery_wait',
  'recovery_toofull',
  'recovery_unfound',
  'remapped',
  'backfilling',
  'inconsistent',
]

/** The verdict as a field of a card; none for a cluster without Ceph. */
export function lossFields({ verdict, isErasureCoded, values }: CephLoss, language: Language): Field[] {
  if (verdict === 'no-ceph') return []
  const texts = isErasureCoded ? { ...lossTexts[language], ...erasureTexts[language] } : lossTexts[language]
  // The type `LossFinding` has checked the values against the text.
  return [{ name: 'Ceph', value: interpolateUnchecked(texts[verdict], values) }]
}

const lossError = createErrorFactory(lossErrors.en)

/** @throws UserError `ceph-unsafe` unless all data stays available and would survive one more failed disk */
export function requireSafeLoss(loss: CephLoss, language: Language): void {
  const [field] = lossFields(loss, language)
  if (field && !isSafeLoss(loss)) throw lossError('ceph-unsafe', { reason: field.value })
}
