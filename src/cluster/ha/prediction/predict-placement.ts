/**
 * Works out from the simulated HA manager's result where a guest ends up, and whether it can run there.
 *
 * The manager doesn't check whether a guest can start on the node that it picks. For example, a VM whose bridge exists
 * on pve3 but not on pve2 may first fail on pve2 and then run on pve3. We call such obstacles start blockers. If
 * several nodes are possible and only some would work, the outcome can be `unknown`.
 */
import { judgeCpuFit } from '../../guests/cpu-features.ts'
import { freeMemoryOf } from '../../guests/free-memory.ts'
import { findBlocker, type StartBlocker } from '../../guests/start-blockers.ts'
import { listCompanions } from '../affinity.ts'
import type { ClusterModel, ModelGuest } from '../cluster-model.ts'
import type { Obstacle } from '../obstacles/obstacle.ts'
import { codeByBlocker } from './codes.ts'
import { explainRecovery, predictWithoutTarget } from './explain-target.ts'
import type { Prediction } from './impact.ts'
import type { PlayedService } from './manager.ts'
import { type GuestResult, type NodeFailure, toTargetFields } from './node-failure.ts'

/**
 * Predicts the outcome for a guest that HA tries to move. Checks these cases in order:
 *
 * 1. HA finds no node for the guest.
 * 2. A target's HA service doesn't work, or we don't know whether the guest can start there.
 * 3. The guest fails to start on, or to migrate to, the nodes that HA picks.
 * 4. The guest arrives, possibly with caveats about memory, replicas or failback.
 */
export function predictPlacement(model: ClusterModel, guest: ModelGuest, failure: NodeFailure): GuestResult {
  const { sid, startBlockers, migrationBlockers = startBlockers } = guest
  const isMigration = failure.action === 'migrate'
  const blockers = isMigration ? migrationBlockers : startBlockers
  const service = failure.afterLoss.get(sid)!

  // `firstChoices` holds the nodes that the manager may have picked first, so it's empty if there was none.
  if (service.firstChoices.length === 0) {
    const result = predictWithoutTarget(model, sid, failure)
    if (isMigration) result.blocksShutdown = true
    return result
  }

  // A guest that HA has restarted and then fails to migrate further keeps running where it is.
  const hasArrived = service.node !== failure.node && service.state !== 'error'
  const targets = hasArrived && service.state === 'moving' ? [service.node] : service.possibleNodes

  const withoutLrm = predictWithoutLrm(model, targets)
  if (hasArrived && withoutLrm) return withoutLrm

  for (const node of targets) {
    const blocker = findBlocker(blockers, node)
    if (blocker?.code === 'ha-start-unknown')
      return { outcome: 'unknown', code: 'start-unknown', values: { ...blocker.values, to: targets.join(', ') } }
  }
  if (!hasArrived) {
    const result = predictFailedStart(guest, blockers, service, failure)
    // HA repeats a failed migration for ever, and the node waits for it.
    if (isMigration && result.outcome === 'down' && sid.startsWith('vm:')) result.blocksShutdown = true
    return result
  }

  // The guest may have to stay together with other guests. If the scheduler puts those on a node where this guest
  // cannot start, HA moves it back to that node after each failed start, so the outcome is unknown.
  const blockedChoice = service.firstChoices.find((node) => findBlocker(blockers, node))
  const mayBePulledBack = failure.scoring === 'unpredictable' && listCompanions(model.affinities, sid).length > 1
  if (blockedChoice !== undefined && mayBePulledBack) {
    const { values } = findBlocker(blockers, blockedChoice)!
    return { outcome: 'unknown', code: 'may-not-start', values: { ...values, failed: blockedChoice } }
  }

  // The guest arrives. Collect the caveats.
  const destination = { ...toTargetFields(targets), ...predictFailback(model, guest, targets, failure) }
  // Only warn if every possible target is too full, because a scheduler that weighs memory avoids a full node.
  if (targets.every((node) => lacksMemory(model, guest, node))) destination.tight = true

  if (isMigration) return predictMigration(model, guest, targets, destination)

  const replicas = (guest.replicas ?? []).filter(({ node }) => targets.includes(node))
  if (replicas.length > 0) destination.replica = replicas.some(({ isStale }) => isStale) ? 'stale' : 'synced'
  return { outcome: 'moves', ...explainRecovery(model, guest, targets, failure), ...destination }
}

/**
 * Returns the outcome if a target's LRM (the HA service that starts guests on a node) is dead or in an unknown state.
 * The manager can still pick such a node, and a dead LRM never starts the guest.
 */
function predictWithoutLrm({ nodes }: ClusterModel, targets: readonly string[]): GuestResult | undefined {
  for (const { name, lrm } of nodes) {
    if (!targets.includes(name)) continue
    if (lrm?.verdict === 'unknown') return { outcome: 'unknown', code: 'ha-unknown', reason: lrm.reason }
    if (lrm?.verdict === 'dead')
      return { outcome: targets.length === 1 ? 'down' : 'unknown', code: 'dead-lrm', values: { dead: name } }
  }
  return undefined
}

/** Explains why HA gives up on a guest, or keeps trying to migrate it: it can't run on the nodes that HA picks. */
function predictFailedStart(
  guest: ModelGuest,
  blockers: readonly StartBlocker[],
  service: PlayedService,
  { online }: NodeFailure,
): GuestResult {
  const failedNodes = service.state === 'error' ? [...new Set(service.failedNodes)] : [service.target ?? service.node]
  const blocker = findBlocker(blockers, failedNodes[0]!)
  // Nothing blocks the guest, so the simulation must have ended while conflicting rules were still moving it.
  if (!blocker) return { outcome: 'unknown', code: 'never-settles' }

  const { code, values } = blocker
  const mayStart = service.possibleNodes.length > 0
  if (mayStart)
    return { outcome: 'unknown', code: 'may-not-start', values: { ...values, failed: failedNodes.join(', ') } }

  // If the guest is replicated but a local disk still blocks it, that disk isn't part of the replication.
  const isLeftOutOfReplica = code === 'ha-local-disk' && (guest.replicas ?? []).length > 0
  const predictionCode = isLeftOutOfReplica ? 'no-replica' : codeByBlocker[code]
  // Report the node that HA tries first. `tried` is only added if the guest could have started on another node.
  const triedNodes = service.firstChoices.includes(failedNodes[0]!) ? service.firstChoices : failedNodes.slice(0, 1)
  const result: GuestResult = { outcome: 'down', code: predictionCode, values, ...toTargetFields(triedNodes) }

  const couldStartElsewhere = online.some((node) => !findBlocker(blockers, node))
  if (couldStartElsewhere) result.values = { ...values, tried: failedNodes.join(', ') }
  return result
}

/** Predicts a migration before a shutdown, which Proxmox may refuse or a CPU mismatch can make fail. */
function predictMigration(
  model: ClusterModel,
  guest: ModelGuest,
  targets: readonly string[],
  destination: Partial<Prediction>,
): GuestResult {
  // `findCpuRisk` covers the obstacles of the key `cpu`.
  const obstacles = targets.flatMap((node) => guest.obstaclesByNode?.get(node)?.find(({ key }) => key !== 'cpu') ?? [])
  if (obstacles.length > 0) return predictRefusal(obstacles, targets)

  const outcome = guest.sid.startsWith('ct:') ? 'relocates' : 'migrates'
  const cpuRisk = findCpuRisk(model, guest, [guest.node], targets)
  if (cpuRisk) return { outcome: 'unknown', code: cpuRisk, ...toTargetFields(targets) }

  // A start blocker that doesn't block the migration is a local disk, which gets copied.
  const [localDisk] = targets.flatMap((node) => findBlocker(guest.startBlockers, node) ?? [])
  if (localDisk) return { outcome, code: 'copies-disk', values: localDisk.values, ...destination }
  return { outcome, code: outcome, ...destination }
}

/** Describes a migration that Proxmox refuses. `obstacles` has one entry for each blocked target. */
function predictRefusal(obstacles: readonly Obstacle[], targets: readonly string[]): GuestResult {
  const { why, key, storage } = obstacles[0]!
  const result = { values: { key, storage }, ...toTargetFields(targets) }

  const isCertain = obstacles.length === targets.length && obstacles.every((obstacle) => obstacle.why !== 'unknown')
  if (!isCertain) return { ...result, outcome: 'unknown', code: 'may-not-migrate', obstacle: why }
  if (why === 'mapped-live' || why === 'disk-lost')
    return { ...result, outcome: 'down', code: why, blocksShutdown: true }
  return { ...result, outcome: 'down', code: 'cannot-migrate', obstacle: why, blocksShutdown: true }
}

/** Returns the risk of live-migrating a VM with CPU type `host` from any source to any target, if there is one. */
function findCpuRisk(
  { cpuFeatures }: ClusterModel,
  { hasHostCpu }: ModelGuest,
  sources: readonly string[],
  targets: readonly string[],
): 'cpu' | 'cpu-unknown' | undefined {
  if (!hasHostCpu) return undefined

  const fits = sources.flatMap((source) => targets.map((target) => judgeCpuFit(cpuFeatures, source, target)))
  if (fits.includes('lacks-features')) return 'cpu'
  return fits.includes('unknown') ? 'cpu-unknown' : undefined
}

/** Predicts the node to which HA moves the guest once the failed node has returned. Empty if the guest stays put. */
function predictFailback(
  model: ClusterModel,
  guest: ModelGuest,
  targets: readonly string[],
  { action, afterLoss, afterReturn }: NodeFailure,
): Partial<Prediction> {
  const { node: home } = afterReturn.get(guest.sid)!
  if (home === afterLoss.get(guest.sid)!.node) return {}

  // Of the obstacles on the way from the guest's own node, these also apply to the way back.
  for (const { why } of guest.obstaclesByNode?.get(targets[0]!) ?? []) {
    if (why === 'mapped-live' || why === 'offline-only') return { home, failbackRisk: why }
  }

  // A VM keeps the CPU features of the node on which it was started.
  const startNodes = action === 'migrate' ? [guest.node] : targets
  const failbackRisk = findCpuRisk(model, guest, startNodes, [home])
  return failbackRisk ? { home, failbackRisk } : { home }
}

function lacksMemory({ nodes }: ClusterModel, { memory }: ModelGuest, to: string): boolean {
  const target = nodes.find(({ name }) => name === to)
  return target !== undefined && target.maxMemory > 0 && memory > freeMemoryOf(target)
}
