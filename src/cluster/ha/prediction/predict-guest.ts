/**
 * Decides the outcome for one guest when its node fails or is shut down, and gives the reason as the key of a text.
 *
 * It first checks whether HA acts at all: that takes quorum, a working manager, and a guest that HA manages. Then it
 * reads where the guest has ended in the rounds that predict-guests.ts has played.
 *
 * The manager does not check whether a guest can start on the node that it chooses. For example, a VM whose bridge
 * exists on pve3 but not on pve2 may fail on pve2 first and then run on pve3. Such obstacles are called start blockers.
 * Where several nodes are possible and only some would work, the outcome is `unknown`.
 */
import { hasGap } from '../../../core/evidence/ha-protection.ts'
import { hasSecondNode } from '../../../core/evidence/second-node.ts'
import { judgeCpuFit } from '../../guests/cpu-features.ts'
import { freeMemoryOf } from '../../guests/free-memory.ts'
import { vmidOfSid } from '../../guests/ha-state.ts'
import { findHaObstacle } from '../../guests/site-advice.ts'
import { findBlocker, type StartBlocker } from '../../guests/start-blockers.ts'
import {
  findAppliedAffinity,
  findUnfamiliarRule,
  lastResortPriority,
  listCompanions,
  listResourceAffinities,
  listSeparatedSids,
  preferredNodes,
  priorityOf,
} from '../affinity.ts'
import { type ClusterModel, isStartedState, type ManagedGuest, type ModelGuest } from '../cluster-model.ts'
import { NodeSelector } from '../selection.ts'
import type { LossKind, Prediction, PredictionCode } from './impact.ts'
import type { PlayedService, Scoring } from './manager.ts'
import { indexModel } from './model-index.ts'
import type { QuorumOutcome } from './quorum-outcome.ts'

/** What HA does with the guests of the node: recover them elsewhere, freeze them until it is back, or migrate them first. */
export type ShutdownAction = 'recover' | 'freeze' | 'migrate'

/** The loss of a node, and what the HA manager would make of it. */
export interface NodeFailure {
  node: string
  kind: LossKind
  quorum: QuorumOutcome
  action: ShutdownAction
  scoring: Scoring
  /** The other nodes that may receive guests, and those that may not because they are in maintenance mode. */
  online: readonly string[]
  maintenanceNodes: readonly string[]
  /** The HA guests by id, once the manager has settled without the node and once the node is back. */
  afterLoss: ReadonlyMap<string, PlayedService>
  afterReturn: ReadonlyMap<string, PlayedService>
}

/** What becomes of the guest; `predictGuest` adds which guest it is. */
type Result = Pick<Prediction, 'outcome' | 'code'> & Partial<Prediction>

export function predictGuest(model: ClusterModel, guest: ModelGuest, failure: NodeFailure): Prediction {
  const { sid, name, node } = guest
  const result = predict(model, guest, failure)

  const values: Prediction['values'] = { node, guest: vmidOfSid(sid), ...result.values }
  if (result.outcome === 'moves' && failure.quorum === 'assumed') result.needsQdevice = true
  if (model.hasGroups && values.rule !== undefined) result.isByGroup = true
  if (result.to !== undefined) values.to = result.to
  return { sid, name, from: node, ...result, values }
}

/** The first condition that applies decides. */
function predict(model: ClusterModel, guest: ModelGuest, failure: NodeFailure): Result {
  const managed = indexModel(model).managedBySid.get(guest.sid)
  const isIgnored = managed?.wanted === 'ignored'

  if (!guest.running && (!managed || isIgnored)) return { outcome: 'off', code: 'is-off' }
  if (isIgnored) return { outcome: 'down', code: 'ignored' }
  if (!managed) return predictUnmanaged(model, guest)

  if (managed.state === 'error') return { outcome: 'down', code: 'in-error' }

  const { protection } = managed
  if (protection?.verdict === 'unknown') return { outcome: 'unknown', code: 'ha-unknown', reason: protection.reason }

  if (!isStartedState(managed.wanted)) return predictStopped(model, managed, failure)

  if (model.disarmed) return { outcome: 'down', code: 'disarmed' }
  if (hasGap(protection, 'no-manager')) return { outcome: 'down', code: 'no-manager' }
  if (managed.state === 'freeze') return { outcome: 'waits', code: 'is-frozen' }
  if (managed.node === undefined) return { outcome: 'down', code: 'not-taken' }

  const { action } = failure
  if (action === 'freeze') return { outcome: 'waits', code: 'frozen', values: { policy: model.policy } }
  if (!hasSecondNode(model.nodes)) return { outcome: 'waits', code: 'only-node' }
  if (failure.quorum === 'lost') return { outcome: 'down', code: 'no-quorum' }
  if (model.votesUnread) return { outcome: 'unknown', code: 'votes-unread', reason: model.votesUnread }
  if (failure.quorum === 'unknown') return { outcome: 'unknown', code: 'quorum-unknown' }

  // The node's own HA service migrates its guests, but a recovery needs only that of the target.
  if (action === 'migrate' && hasGap(protection, 'dead-lrm'))
    return { outcome: 'down', code: 'dead-lrm', values: { dead: failure.node } }
  return findDoubt(model, guest.sid, failure) ?? predictPlacement(model, guest, failure)
}

function predictUnmanaged({ nodes }: ClusterModel, { onBoot, startBlockers }: ModelGuest): Result {
  const result: Result = onBoot ? { outcome: 'waits', code: 'not-ha-boots' } : { outcome: 'down', code: 'not-ha' }
  const haObstacle = findHaObstacle(nodes, startBlockers)
  return haObstacle ? { ...result, haObstacle } : result
}

/** HA moves a stopped guest as well, so that it can be started there. */
function predictStopped(model: ClusterModel, { sid, node }: ManagedGuest, failure: NodeFailure): Result {
  const isHaWorking = (failure.quorum === 'kept' || failure.quorum === 'assumed') && !model.disarmed
  const isMoved = isHaWorking && node !== undefined && !findUnfamiliarRule(model.affinities, sid)
  const targets = isMoved ? (failure.afterLoss.get(sid)?.firstChoices ?? []) : []
  return { outcome: 'off', code: 'is-off', ...toTargetFields(targets) }
}

/** If only one node is possible, it is the certain target. */
function toTargetFields(nodes: readonly string[]): Pick<Prediction, 'to' | 'possibleTargets'> {
  if (nodes.length === 0) return {}
  if (nodes.length === 1) return { to: nodes[0]! }
  return { possibleTargets: nodes.toSorted() }
}

/** Returns an unknown outcome if the rounds that were played cannot be trusted for this guest. */
function findDoubt(model: ClusterModel, sid: string, failure: NodeFailure): Result | undefined {
  const { affinities, nodes } = model

  const rule = findUnfamiliarRule(affinities, sid)
  if (rule)
    return { outcome: 'unknown', code: 'rule-unknown', values: { rule: rule.name, keys: rule.unknownKeys.join(', ') } }

  // Guests of two failed nodes can compete for a node, and the node that HA fences first wins.
  for (const otherSid of listSeparatedSids(affinities, sid)) {
    const { node, state = '' } = indexModel(model).managedBySid.get(otherSid) ?? {}
    const isOnFailedNode = node !== failure.node && nodes.some(({ name, online }) => name === node && !online)
    if (isOnFailedNode && ['started', 'fence'].includes(state))
      return { outcome: 'unknown', code: 'order-unknown', values: { other: node! } }
  }
  return undefined
}

function predictPlacement(model: ClusterModel, guest: ModelGuest, failure: NodeFailure): Result {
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

  for (const node of targets) {
    const blocker = findBlocker(blockers, node)
    if (blocker?.code === 'ha-start-unknown')
      return { outcome: 'unknown', code: 'start-unknown', values: { ...blocker.values, to: targets.join(', ') } }
  }
  if (!hasArrived) return predictFailedStart(guest, blockers, service, failure)

  // If its companions settle on a node where it cannot start, HA keeps pulling the guest back there.
  const blockedChoice = service.firstChoices.find((node) => findBlocker(blockers, node))
  const mayBePulledBack = failure.scoring === 'unpredictable' && listCompanions(model.affinities, sid).length > 1
  if (blockedChoice !== undefined && mayBePulledBack) {
    const { values } = findBlocker(blockers, blockedChoice)!
    return { outcome: 'unknown', code: 'may-not-start', values: { ...values, failed: blockedChoice } }
  }

  const withoutLrm = predictWithoutLrm(model, targets)
  if (withoutLrm) return withoutLrm

  const destination = { ...toTargetFields(targets), ...predictFailback(model, guest, targets, failure) }
  // A scheduler that weighs memory avoids a full node.
  if (targets.every((node) => lacksMemory(model, guest, node))) destination.tight = true

  if (isMigration) return predictMigration(model, guest, targets, destination)

  const replicas = (guest.replicas ?? []).filter(({ node }) => targets.includes(node))
  if (replicas.length > 0) destination.replica = replicas.some(({ isStale }) => isStale) ? 'stale' : 'synced'
  return { outcome: 'moves', ...explainRecovery(model, guest, targets, failure), ...destination }
}

/** The manager also chooses a node whose HA service is dead, and nothing starts the guest there. */
function predictWithoutLrm({ nodes }: ClusterModel, targets: readonly string[]): Result | undefined {
  for (const { name, lrm } of nodes) {
    if (!targets.includes(name)) continue
    if (lrm?.verdict === 'unknown') return { outcome: 'unknown', code: 'ha-unknown', reason: lrm.reason }
    if (lrm?.verdict === 'dead')
      return { outcome: targets.length === 1 ? 'down' : 'unknown', code: 'dead-lrm', values: { dead: name } }
  }
  return undefined
}

function explainRecovery(
  model: ClusterModel,
  { sid, startBlockers }: ModelGuest,
  targets: readonly string[],
  failure: NodeFailure,
): Pick<Result, 'code' | 'values'> {
  const { firstChoices } = failure.afterLoss.get(sid)!
  const failsAtFirst = firstChoices.every((node) => findBlocker(startBlockers, node))
  if (failsAtFirst) return { code: 'after-failed-start', values: { first: firstChoices.join(', ') } }

  if (failure.kind === 'reboot') return { code: 'restarts-if-quick' }
  if (targets.length > 1) return { code: 'recovered-by-load' }
  return explainTarget(model, sid, targets[0]!, failure)
}

/** Explains a guest that HA gives up on, or keeps trying to migrate, because it cannot run on the nodes that HA chooses. */
function predictFailedStart(
  guest: ModelGuest,
  blockers: readonly StartBlocker[],
  service: PlayedService,
  { online }: NodeFailure,
): Result {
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
  const result: Result = { outcome: 'down', code: predictionCode, values, ...toTargetFields(triedNodes) }

  const couldStartElsewhere = online.some((node) => !findBlocker(blockers, node))
  if (couldStartElsewhere) result.values = { ...values, tried: failedNodes.join(', ') }
  return result
}

function predictMigration(
  model: ClusterModel,
  guest: ModelGuest,
  targets: readonly string[],
  destination: Partial<Prediction>,
): Result {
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

/** A target is chosen by a rule with other guests, by a node affinity, or else by the scheduler. */
function explainTarget(
  model: ClusterModel,
  sid: string,
  to: string,
  { afterLoss, scoring }: NodeFailure,
): Pick<Result, 'code' | 'values'> {
  const { affinities } = model
  const isOnTarget = (otherSid: string): boolean => {
    const other = afterLoss.get(otherSid)
    return other?.node === to && other.state !== 'stopped'
  }

  // The first of several companions chooses the node, and the others follow it.
  const isLeader = (otherSid: string): boolean =>
    otherSid < sid || indexModel(model).guestBySid.get(otherSid)?.node === to
  const together = listResourceAffinities(affinities, 'together', sid).find(({ sids }) =>
    sids.some((otherSid) => isOnTarget(otherSid) && isLeader(otherSid)),
  )
  if (together) return { code: 'recovered-with', values: { to, rule: together.name } }

  const affinity = findAppliedAffinity(affinities, sid)
  const priority = affinity && !affinity.avoidsNodes ? priorityOf(affinity, to) : lastResortPriority
  if (affinity && priority !== lastResortPriority)
    return { code: 'recovered-preferred', values: { to, rule: affinity.name, priority } }

  if (scoring === 'unpredictable') return { code: 'recovered-only' }
  if (affinity?.avoidsNodes && priorityOf(affinity, to) !== lastResortPriority)
    return { code: 'recovered-unavoided', values: { rule: affinity.name } }

  const { haLoadByNode, totalLoadByNode } = indexModel(model)
  const hasOtherLoad = model.nodes.some(({ name }) => haLoadByNode.get(name) !== totalLoadByNode.get(name))
  return { code: scoring === 'all-guests' && hasOtherLoad ? 'recovered-by-count' : 'recovered' }
}

/** Names what leaves the guest without a node: maintenance mode, a strict node affinity, or an apart rule. */
function predictWithoutTarget({ affinities }: ClusterModel, sid: string, failure: NodeFailure): Result {
  const { online, maintenanceNodes, afterLoss } = failure

  const listOccupiedNodes = (otherSid: string): string[] => {
    const other = afterLoss.get(otherSid)
    return other && other.state !== 'stopped' ? [other.node] : []
  }
  const withoutMaintenance = new NodeSelector(affinities, [...online, ...maintenanceNodes], listOccupiedNodes)
  const [closed] = withoutMaintenance.findBestNodes(sid).filter((node) => maintenanceNodes.includes(node))
  if (closed !== undefined) return { outcome: 'waits', code: 'in-maintenance', values: { closed } }

  const affinity = findAppliedAffinity(affinities, sid)
  const bestNodes = preferredNodes(affinities, sid, online)
  if (bestNodes.length === 0) {
    if (!affinity?.strict) return { outcome: 'waits', code: 'no-node' }
    return { outcome: 'waits', code: 'strict', values: { rule: affinity.name } }
  }

  const apartRules = listCompanions(affinities, sid).flatMap((member) =>
    listResourceAffinities(affinities, 'apart', member),
  )
  const occupiesBestNode = (otherSid: string) => listOccupiedNodes(otherSid).some((node) => bestNodes.includes(node))
  const apart = apartRules.find(({ sids }) => sids.some(occupiesBestNode)) ?? apartRules[0]
  if (!apart) return { outcome: 'waits', code: 'no-node' }
  if (!affinity || bestNodes.length === online.length)
    return { outcome: 'waits', code: 'apart', values: { rule: apart.name } }

  const values = { rule: apart.name, preference: affinity.name, nodes: bestNodes.join(', ') }
  return { outcome: 'waits', code: 'apart-on-preferred', values }
}

/** Returns whether HA finds no node at all for the guest, as opposed to choosing one on which it cannot run. */
export const hasNoTarget = ({ code }: Pick<Prediction, 'code'>): boolean =>
  ['strict', 'apart', 'apart-on-preferred', 'no-node', 'in-maintenance'].includes(code)

const codeByBlocker: Record<StartBlocker['code'], PredictionCode> = {
  'ha-template': 'in-error',
  'ha-local-disk': 'local-disk',
  'ha-cdrom': 'cdrom',
  'ha-storage': 'storage',
  'ha-snippet': 'snippet',
  'ha-host-file': 'local-disk',
  'ha-passthrough': 'passthrough',
  'ha-no-replica': 'no-replica',
  'ha-bridge': 'bridge',
  'ha-mapping': 'mapping',
  'ha-start-unknown': 'start-unknown',
}

/** Whether a drive or device keeps the guest from getting to the node that HA chooses, or may do so. */
export function isBlockedByHardware({ code }: Pick<Prediction, 'code'>): boolean {
  if (code === 'in-error' || code === 'start-unknown') return false
  return ['mapped-live', 'may-not-start', 'copies-disk', ...Object.values(codeByBlocker)].includes(code)
}

function lacksMemory({ nodes }: ClusterModel, { memory }: ModelGuest, to: string): boolean {
  const target = nodes.find(({ name }) => name === to)
  return target !== undefined && target.maxMemory > 0 && memory > freeMemoryOf(target)
}
