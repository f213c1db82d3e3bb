/**
 * Predicts what happens to the data in Ceph if a node or a single OSD stops. We call such a stop a loss.
 *
 * A pool keeps `size` copies of its data (or chunks, if it is erasure-coded), and blocks I/O when fewer than `minSize`
 * are left. Ceph also stops without a majority of its monitors. For example, with three nodes, `size` 3 and `minSize`
 * 2, stopping a node leaves two copies and nowhere to rebuild the third, so the verdict is `stays-degraded`. With a
 * fourth node it is `recovers`.
 *
 * A loss is only considered safe if the data stays available and would survive one more disk failure. If we can't read
 * or understand the cluster's state, the loss is not safe.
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

/** The predicted effect on Ceph of stopping a node or an OSD. See `lossTexts` for what each verdict means. */
export interface CephLoss {
  verdict: 'no-ceph' | keyof typeof lossTexts.en
  /** Whether some copies are already missing. */
  isDegraded: boolean
  /** Whether the verdict concerns an erasure-coded pool, which stores chunks instead of copies. */
  isErasureCoded?: boolean
  /** The values for the placeholders in the verdict's message. */
  values: Record<string, string | number>
}

interface LossFacts extends CephLayout {
  status: CephStatus
  monitors: readonly CephMonitor[]
  /** The offline nodes according to corosync. Ceph itself takes up to half a minute to notice a failed node. */
  offlineNodes: readonly string[]
}

/** Returns whether the loss removes copies, but all data stays available and would survive another disk failure. */
export const reducesCopies = ({ verdict }: CephLoss): boolean => verdict === 'recovers' || verdict === 'stays-degraded'

export const isSafeLoss = (loss: CephLoss): boolean =>
  loss.verdict === 'no-ceph' || loss.verdict === 'no-data' || reducesCopies(loss)

/** Returns whether Ceph responded, but we couldn't work out how it distributes its data. */
export const isLayoutUnknown = ({ verdict }: CephLoss): boolean =>
  ['unknown-rule', 'unknown-machine', 'shared-machine', 'unknown-coding'].includes(verdict)

const describeTarget = (target: LossTarget): string => ('node' in target ? target.node : `osd.${target.osdId}`)

/** Predicts a single loss, using a fixed number of requests. Never throws: if one fails, the verdict is `unknown`. */
export async function readCephLoss(proxmox: Proxmox, target: LossTarget, options: CallOptions = {}): Promise<CephLoss> {
  const [loss] = await readCephLosses(proxmox, [target], options)
  return loss!
}

/** Reads Ceph's state once, and predicts for each target what would happen if only that target stopped. */
export async function readCephLosses(
  proxmox: Proxmox,
  targets: readonly LossTarget[],
  options: CallOptions,
): Promise<CephLoss[]> {
  const unknownLosses = targets.map(
    (target): CephLoss => ({ verdict: 'unknown', isDegraded: false, values: { target: describeTarget(target) } }),
  )

  let reading = await readCeph(proxmox, options)
  // Retry once. The monitors may be holding an election, which is usually over after the 5 s that the first try took.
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

/** Predicts a loss from facts that were already read. If several pools are affected, the worst outcome is returned. */
export function predictLoss(facts: LossFacts, target: LossTarget): CephLoss {
  const redundancy = judgeRedundancy(facts.status)
  const { reason, values, isErasureCoded } = evaluateLoss(facts, target)

  const loss: CephLoss = {
    verdict: reason,
    isDegraded: redundancy === 'degraded' || redundancy === 'unavailable',
    values: { target: describeTarget(target), ...values },
  }
  if (isErasureCoded !== undefined) loss.isErasureCoded = isErasureCoded
  return loss
}

/** Checks the monitors, then the copies that are already missing, then each pool. The first finding is returned. */
function evaluateLoss(facts: LossFacts, target: LossTarget): LossFinding & { isErasureCoded?: boolean } {
  if (facts.pools.length === 0) return { reason: 'no-data' }

  const clusterFinding = findLostMonitorQuorum(facts, target) ?? findUnlocatedOsd(facts)
  if (clusterFinding) return clusterFinding

  const stoppingOsds = facts.osds.filter((osd) => isTargetOsd(osd, target) && holdsData(osd, facts))
  if (stoppingOsds.length === 0) return { reason: 'no-data' }

  const redundancyFinding = findMissingCopies(facts, stoppingOsds[0]!.node)
  if (redundancyFinding) return redundancyFinding

  const affectedPools = findAffectedPools(facts, facts.status, stoppingOsds)
  if ('reason' in affectedPools) return affectedPools

  const outcomes = affectedPools.map((placement) => predictPoolLoss(placement, facts, target))
  const [worst] = outcomes.sort(compareOutcomes)
  if (!worst) return { reason: 'no-data' }
  return { reason: worst.verdict, values: worst.values, isErasureCoded: worst.isErasureCoded }
}

const isTargetOsd = ({ node, id }: CephOsd, target: LossTarget): boolean =>
  'node' in target ? node === target.node : id === target.osdId

const isRunning = ({ isUp, node }: CephOsd, { offlineNodes }: LossFacts): boolean =>
  isUp && !offlineNodes.some((name) => name === node)

/**
 * Returns whether the OSD is running and may have data. One that is marked out keeps its data until Ceph has moved it.
 */
const holdsData = (osd: CephOsd, facts: LossFacts): boolean => isRunning(osd, facts) && (osd.isIn || osd.pgCount > 0)

/** Returns a finding if no majority of the monitors would remain. */
function findLostMonitorQuorum(
  { status, monitors, offlineNodes }: LossFacts,
  target: LossTarget,
): LossFinding | undefined {
  const stoppedNodes = 'node' in target ? [...offlineNodes, target.node] : offlineNodes
  const monitorsLeft = monitors.filter(({ node, isInQuorum }) => isInQuorum && !stoppedNodes.includes(node))

  const keepsQuorum = monitorsLeft.length * 2 > status.monitors.length
  if (keepsQuorum) return undefined
  return { reason: 'no-quorum', values: { left: monitorsLeft.length, count: status.monitors.length } }
}

/** Returns a finding if Ceph is or may be missing copies already, in which case stopping more OSDs is unsafe. */
function findMissingCopies(facts: LossFacts, targetNode: CephOsd['node']): LossFinding | undefined {
  const redundancy = judgeRedundancy(facts.status)
  if (redundancy === 'unknown') return { reason: 'unknown' }
  if (redundancy === 'unavailable') return { reason: 'degraded' }

  const stoppedOsds = facts.osds.filter((osd) => !isRunning(osd, facts))
  const stoppedElsewhere = stoppedOsds.filter(({ node }) => node !== targetNode)
  if (stoppedElsewhere.some(({ isIn }) => isIn)) return { reason: 'degraded' }

  // Allow it if only the target's own node is missing copies, so that it can be shut down to swap its failed disk.
  const lacksOwnCopiesOnly =
    stoppedOsds.length > 0 && stoppedElsewhere.length === 0 && !hasPgState(facts.status, ...unsettledPgStates)
  if (redundancy === 'degraded' && !lacksOwnCopiesOnly) return { reason: 'degraded' }
  return undefined
}

/** The possible verdicts for a single pool, from worst to best. */
const poolVerdicts = ['below-min-size', 'last-copy', 'unknown-coding', 'stays-degraded', 'recovers'] as const

interface PoolOutcome {
  verdict: (typeof poolVerdicts)[number]
  isErasureCoded: boolean
  /** `left` is the number of remaining copies or chunks. `spare` is how many more can be lost without losing data. */
  values: { pool: string; size: number; minSize: number; left: number; spare: number }
}

/** Predicts the outcome for a pool that loses one copy or chunk. */
function predictPoolLoss(placement: PoolPlacement, facts: LossFacts, target: LossTarget): PoolOutcome {
  const { pool } = placement
  const osds = placement.osds.filter((osd) => holdsData(osd, facts))
  const { name, size, minSize } = pool
  const isErasureCoded = pool.type === 'erasure'
  // There is at most one copy per failure domain (usually a node). For example, `size` 3 on three nodes leaves 2.
  const remainingCount = Math.max(0, Math.min(size, countFailureDomains(osds)) - 1)
  const spare = remainingCount - countNeededPieces(pool)
  const outcome = { isErasureCoded, values: { pool: name, size, minSize, left: remainingCount, spare } }

  if (remainingCount < minSize) return { ...outcome, verdict: 'below-min-size' }
  if (spare < 1) {
    const isGuess = isErasureCoded && pool.dataChunkCount === undefined
    return { ...outcome, verdict: isGuess ? 'unknown-coding' : 'last-copy' }
  }

  // Ceph can only rebuild the missing copy if the other OSDs still span `size` failure domains.
  const rebuildTargets = osds.filter((osd) => acceptsData(osd) && !isTargetOsd(osd, target))
  return { ...outcome, verdict: countFailureDomains(rebuildTargets) >= size ? 'recovers' : 'stays-degraded' }
}

/**
 * Sorts the worst outcome first. On a tie, Ceph's internal pools (whose names start with a dot) come last, because
 * users recognize their own pools more easily.
 */
function compareOutcomes(a: PoolOutcome, b: PoolOutcome): number {
  return (
    poolVerdicts.indexOf(a.verdict) - poolVerdicts.indexOf(b.verdict) ||
    a.values.spare - b.values.spare ||
    Number(b.isErasureCoded) - Number(a.isErasureCoded) ||
    Number(a.values.pool.startsWith('.')) - Number(b.values.pool.startsWith('.')) ||
    a.values.pool.localeCompare(b.values.pool)
  )
}

/** Placement group states in which a running OSD is also missing copies. The status doesn't say which OSD. */
const unsettledPgStates = [
  'recovering',
  'recovery_wait',
  'recovery_toofull',
  'recovery_unfound',
  'remapped',
  'backfilling',
  'inconsistent',
]

/** Formats the verdict as a card field. Returns an empty list for a cluster without Ceph. */
export function lossFields({ verdict, isErasureCoded, values }: CephLoss, language: Language): Field[] {
  if (verdict === 'no-ceph') return []
  const texts = isErasureCoded ? { ...lossTexts[language], ...erasureTexts[language] } : lossTexts[language]
  // The values were already checked against the message's placeholders by the `LossFinding` type.
  return [{ name: 'Ceph', value: interpolateUnchecked(texts[verdict], values) }]
}

const lossError = createErrorFactory(lossErrors.en)

/** Throws the user error `ceph-unsafe` unless all data stays available and would survive one more disk failure. */
export function requireSafeLoss(loss: CephLoss, language: Language): void {
  const [field] = lossFields(loss, language)
  if (field && !isSafeLoss(loss)) throw lossError('ceph-unsafe', { reason: field.value })
}
