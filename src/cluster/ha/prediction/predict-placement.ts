/**
 * Reads from the played rounds of the HA manager where a guest ends, and checks whether it can run there.
 *
 * The manager does not check whether a guest can start on the node that it chooses. For example, a VM whose bridge
 * exists on pve3 but not on pve2 may fail on pve2 first and then run on pve3. Such obstacles are called start blockers.
 * Where several nodes are possible and only some would work, the outcome is `unknown`.
 */
import { judgeCpuFit } from '../../guests/cpu-features.ts'
import { freeMemoryOf } from '../../guests/free-memory.ts'
import { findBlocker, type StartBlocker } from '../../guests/start-blockers.ts'
import { listCompanions } from '../affinity.ts'
import type { ClusterModel, ModelGuest } from '../cluster-model.ts'
import { codeByBlocker } from './codes.ts'
import { explainRecovery, predictWithoutTarget } from './explain-target.ts'
import type { Prediction } from './impact.ts'
import type { PlayedService } from './manager.ts'
import { type GuestResult, type NodeFailure, toTargetFields } from './node-failure.ts'

export function predictPlacement(model: ClusterModel, guest: ModelGuest, failure: NodeFailure): GuestResult {
  const { sid, startBlockers, migrationBlockers = startBlockers } = guest
  const isMigration = failure.action === 'migrate'
  const blockers = isMigration ? migrationBlockers : startBlockers
  const service = failure.afterLoss.get(sid)!

  if (service.firstChoices.length === 0) {
    const result = predictWithoutTarget(model, sid, failure)
    if (isMigration) result.blocksShutdown = true
    return result
  }

  // A guest that HA has restarted and then cannot migrate any further keeps running where it is.
  const hasArrived = service.node !== failure.node && service.state !== 'error'
  const targets = hasArrived && service.state === 'moving' ? [service.node] : service.possibleNodes

  const withoutLrm = predictWithoutLrm(model, targets)
  if (hasArrived && withoutLrm) return withoutLrm

  for (const node of targets) {
    const blocker = findBlocker(blockers, node)
    if (blocker?.code === 'ha-start-unknown')
      return { outcome: 'unknown', code: 'start-unknown', values: { ...blocker.values, to: targets.join(', ') } }
  }
  if (!hasArrived) return predictFailedStart(guest, blockers, service, failure)

  // The guest may have to stay together with other guests. If the scheduler puts those on a node where this guest
  // cannot start, HA moves it back to that node after each failed start, so the outcome is unknown.
  const blockedChoice = service.firstChoices.find((node) => findBlocker(blockers, node))
  const mayBePulledBack = failure.scoring === 'unpredictable' && listCompanions(model.affinities, sid).length > 1
  if (blockedChoice !== undefined && mayBePulledBack) {
    const { values } = findBlocker(blockers, blockedChoice)!
    return { outcome: 'unknown', code: 'may-not-start', values: { ...values, failed: blockedChoice } }
  }

  const destination = { ...toTargetFields(targets), ...predictFailback(model, guest, targets, failure) }
  // A scheduler that weighs memory avoids a full node.
  if (targets.every((node) => lacksMemory(model, guest, node))) destination.tight = true

  if (isMigration) return predictMigration(model, guest, targets, destination)

  const replicas = (guest.replicas ?? []).filter(({ node }) => targets.includes(node))
  if (replicas.length > 0) destination.replica = replicas.some(({ isStale }) => isStale) ? 'stale' : 'synced'
  return { outcome: 'moves', ...explainRecovery(model, guest, targets, failure), ...destination }
}

/**
 * Returns the outcome if a target's LRM (the HA service that starts guests on a node) is dead or in an unknown state.
 * The manager can choose such a node all the same, and a dead LRM never starts the guest.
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

/**
 * Explains a guest that HA gives up on, or keeps trying to migrate, because it cannot run on the nodes that HA chooses.
 */
function predictFailedStart(
  guest: ModelGuest,
  blockers: readonly StartBlocker[],
  service: PlayedService,
  { online }: NodeFailure,
): GuestResult {
  const failedNodes = service.state === 'error' ? [...new Set(service.failedNodes)] : [service.target ?? service.node]
  const blocker = findBlocker(blockers, failedNodes[0]!)
  if (!blocker) return { outcome: 'unknown', code: 'never-settles' }

  const { code, values } = blocker
  const mayStart = service.possibleNodes.length > 0
  if (mayStart)
    return { outcome: 'unknown', code: 'may-not-start', values: { ...values, failed: failedNodes.join(', ') } }

  const isLeftOutOfReplica = code === 'ha-local-disk' && (guest.replicas ?? []).length > 0
  const predictionCode = isLeftOutOfReplica ? 'no-replica' : codeByBlocker[code]
  const triedNodes = service.firstChoices.includes(failedNodes[0]!) ? service.firstChoices : failedNodes.slice(0, 1)
  const result: GuestResult = { outcome: 'down', code: predictionCode, values, ...toTargetFields(triedNodes) }

  const couldStartElsewhere = online.some((node) => !findBlocker(blockers, node))
  if (couldStartElsewhere) result.values = { ...values, tried: failedNodes.join(', ') }
  return result
}

function predictMigration(
  model: ClusterModel,
  guest: ModelGuest,
  targets: readonly string[],
  destination: Partial<Prediction>,
): GuestResult {
  const [key] = guest.offlineOnlyDevices ?? []
  if (key !== undefined) return { outcome: 'down', code: 'mapped-live', values: { key }, ...toTargetFields(targets) }

  const outcome = guest.sid.startsWith('ct:') ? 'relocates' : 'migrates'
  const lostDisk = guest.lostDrives?.find(({ cdrom }) => !cdrom)
  if (lostDisk && outcome === 'migrates') {
    return {
      outcome: 'down',
      code: 'disk-lost',
      values: { key: lostDisk.key, storage: lostDisk.storage },
      blocksShutdown: true,
    }
  }

  const cpuRisk = findCpuRisk(model, guest, [guest.node], targets)
  if (cpuRisk) return { outcome: 'unknown', code: cpuRisk, ...toTargetFields(targets) }

  const [localDisk] = targets.flatMap((node) => findBlocker(guest.startBlockers, node) ?? [])
  if (localDisk) return { outcome, code: 'copies-disk', values: localDisk.values, ...destination }
  return { outcome, code: outcome, ...destination }
}

/** Checks the CPUs for a live migration from any of the sources to any of the targets. */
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

/** Predicts the node to which HA moves the guest once the failed node has returned, if it moves it at all. */
function predictFailback(
  model: ClusterModel,
  guest: ModelGuest,
  targets: readonly string[],
  { action, afterLoss, afterReturn }: NodeFailure,
): Partial<Prediction> {
  const { node: home } = afterReturn.get(guest.sid)!
  if (home === afterLoss.get(guest.sid)!.node) return {}
  if (guest.offlineOnlyDevices?.length) return { home, failbackRisk: 'mapped-live' }

  // A VM keeps the CPU features of the node on which it was started.
  const startNodes = action === 'migrate' ? [guest.node] : targets
  const failbackRisk = findCpuRisk(model, guest, startNodes, [home])
  return failbackRisk ? { home, failbackRisk } : { home }
}

function lacksMemory({ nodes }: ClusterModel, { memory }: ModelGuest, to: string): boolean {
  const target = nodes.find(({ name }) => name === to)
  return target !== undefined && target.maxMemory > 0 && memory > freeMemoryOf(target)
}
