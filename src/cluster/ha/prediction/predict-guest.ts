/**
 * Predicts what Proxmox's high availability (HA) does with one guest when its node fails or is shut down.
 *
 * HA has one manager for the cluster, which chooses a new node by its rules, and a service on each node (the LRM),
 * which starts the guest. Both need quorum, a majority of the cluster's votes. The manager does not check whether the
 * guest can start on the node that it chooses: after a failed start it tries up to `maxRelocate` other nodes, and then
 * gives up.
 *
 * For example, a VM whose bridge exists on pve3 but not on pve2 may fail on pve2 first and then run on pve3. Such
 * obstacles are called start blockers. Where several nodes are possible and only some would work, the outcome can be
 * `unknown`.
 */
import { hasGap } from '../../../core/evidence/ha-protection.ts'
import { hasSecondNode } from '../../../core/evidence/second-node.ts'
import { freeMemoryOf } from '../../guests/free-memory.ts'
import { vmidOfSid } from '../../guests/ha-state.ts'
import { findHaObstacle } from '../../guests/site-advice.ts'
import { findBlocker, type StartBlocker } from '../../guests/start-blockers.ts'
import { findNodeAffinity, listResourceAffinities } from '../affinity.ts'
import type { ClusterModel, ManagedGuest, ModelGuest } from '../cluster-model.ts'
import { chooseRecoveryNode, findFailbackTarget, findPossibleNodes, type Placement } from '../selection.ts'
import type { LossKind, Prediction, PredictionCode } from './impact.ts'
import type { QuorumOutcome } from './quorum-outcome.ts'

/** A node that fails, and the cluster without it. */
export interface NodeFailure {
  node: string
  kind: LossKind
  /** Where guests under HA are, including those that were already moved away from the node. */
  places: Record<string, Placement>
  /** `countActiveGuests` of `places`, for the nodes in `online`. */
  guestCounts: ReadonlyMap<string, number>
  /** The guests under HA. A node can have thousands, so they are not searched for each. */
  managedBySid: ReadonlyMap<string, ManagedGuest>
  /** The other nodes that may receive guests. */
  online: readonly string[]
  quorum: QuorumOutcome
}

/** What becomes of the guest; `predictGuest` adds which guest it is. */
type Result = Pick<Prediction, 'outcome' | 'code'> & Partial<Prediction>

export function predictGuest(model: ClusterModel, guest: ModelGuest, failure: NodeFailure): Prediction {
  const { sid, name, node } = guest
  const result = predict(model, guest, failure)

  const values: Prediction['values'] = { node, guest: vmidOfSid(sid), ...result.values }
  if (result.outcome === 'moves' && failure.quorum === 'assumed') result.needsQdevice = true
  if (result.to !== undefined) values.to = result.to
  return { sid, name, from: node, ...result, values }
}

/** The first condition that applies decides. */
function predict(model: ClusterModel, guest: ModelGuest, failure: NodeFailure): Result {
  const managed = failure.managedBySid.get(guest.sid)
  const isIgnored = managed?.wanted === 'ignored'

  if (!guest.running && (!managed || isIgnored)) return { outcome: 'off', code: 'is-off' }
  if (isIgnored) return { outcome: 'down', code: 'ignored' }
  if (!managed) return predictUnmanaged(model, guest)

  if (managed.state === 'error') return { outcome: 'down', code: 'in-error' }

  const { protection } = managed
  if (protection?.verdict === 'unknown') return { outcome: 'unknown', code: 'ha-unknown', reason: protection.reason }

  const shouldRun = managed.wanted === 'started' || managed.wanted === 'enabled'
  if (!shouldRun && !guest.running) return predictStopped(model, managed, failure)

  if (model.disarmed) return { outcome: 'down', code: 'disarmed' }
  if (hasGap(protection, 'no-manager')) return { outcome: 'down', code: 'no-manager' }
  if (managed.state === 'freeze') return { outcome: 'waits', code: 'is-frozen' }
  if (managed.node === undefined) return { outcome: 'down', code: 'not-taken' }

  const action = decideShutdownAction(model, failure)
  if (action === 'freeze') return { outcome: 'waits', code: 'frozen', values: { policy: model.policy } }
  if (!hasSecondNode(model.nodes)) return { outcome: 'waits', code: 'only-node' }
  if (failure.quorum === 'lost') return { outcome: 'down', code: 'no-quorum' }
  if (model.votesUnread) return { outcome: 'unknown', code: 'votes-unread', reason: model.votesUnread }
  if (failure.quorum === 'unknown') return { outcome: 'unknown', code: 'quorum-unknown' }

  // The node's own HA service migrates its guests, but a recovery needs only that of the target.
  if (action === 'migrate' && hasGap(protection, 'dead-lrm'))
    return { outcome: 'down', code: 'dead-lrm', values: { dead: failure.node } }
  return predictPlacement(model, guest, managed, failure, action)
}

function predictUnmanaged({ nodes }: ClusterModel, { onBoot, startBlockers }: ModelGuest): Result {
  const result: Result = onBoot ? { outcome: 'waits', code: 'not-ha-boots' } : { outcome: 'down', code: 'not-ha' }
  const haObstacle = findHaObstacle(nodes, startBlockers)
  return haObstacle ? { ...result, haObstacle } : result
}

/** What HA does with the guests of the node: recover them elsewhere, freeze them until it is back, or migrate them first. */
type ShutdownAction = 'recover' | 'freeze' | 'migrate'

const isInMaintenance = ({ nodes }: ClusterModel, node: string): boolean =>
  nodes.some(({ name, intake }) => name === node && intake === 'maintenance')

/** For a planned shutdown the cluster's shutdown policy decides, unless the node is in maintenance mode. */
function decideShutdownAction(model: ClusterModel, { node, kind }: Pick<NodeFailure, 'node' | 'kind'>): ShutdownAction {
  const { policy } = model
  if (kind === 'power' || kind === 'network') return 'recover'
  if (kind === 'migrate' || policy === 'migrate' || isInMaintenance(model, node)) return 'migrate'
  if (policy === 'freeze') return 'freeze'
  return kind === 'reboot' && policy === 'conditional' ? 'freeze' : 'recover'
}

/** HA moves a stopped guest as well, so that it can be started; a disabled or frozen one stays. */
function predictStopped(model: ClusterModel, { sid, wanted, node, state }: ManagedGuest, failure: NodeFailure): Result {
  const isMovable = wanted === 'stopped' && node !== undefined && state !== 'freeze'
  const isHaWorking = (failure.quorum === 'kept' || failure.quorum === 'assumed') && !model.disarmed
  const isMoved = isMovable && isHaWorking && decideShutdownAction(model, failure) === 'recover'
  if (!isMoved) return { outcome: 'off', code: 'is-off' }

  const targets = findPossibleNodes({ ...failure, sid, affinities: model.affinities }, model.scheduler)
  return { outcome: 'off', code: 'is-off', ...toTargetFields(targets) }
}

/** If only one node is possible, it is the certain target. */
function toTargetFields(nodes: string[]): Pick<Prediction, 'to' | 'possibleTargets'> {
  if (nodes.length === 0) return {}
  if (nodes.length === 1) return { to: nodes[0]! }
  return { possibleTargets: nodes.toSorted() }
}

/** The nodes on which HA may try to start a guest. */
interface Attempts {
  /** The first try is on one of these. */
  first: string[]
  /** It starts on one of these, unless HA gives up before. */
  targets: string[]
  /** The start fails on these, in the worst case on one after the other. */
  failed: string[]
  mayGiveUp: boolean
}

/**
 * Follows the HA manager: it chooses a node and, if the start fails there, tries others. Where several nodes are possible,
 * the worst case is assumed.
 */
function simulateAttempts(
  chooseNodes: (triedNodes: readonly string[]) => string[],
  blockers: readonly StartBlocker[],
  maxTryCount: number,
): Attempts {
  const first = chooseNodes([])
  const targets = new Set<string>()
  const failed: string[] = []

  while (failed.length < maxTryCount) {
    const possibleNodes = failed.length === 0 ? first : chooseNodes(failed)
    if (possibleNodes.length === 0) break

    for (const node of possibleNodes) {
      if (!findBlocker(blockers, node)) targets.add(node)
    }

    const blockedNode = possibleNodes.find((node) => !targets.has(node))
    if (blockedNode === undefined) return { first, targets: [...targets], failed, mayGiveUp: false }
    failed.push(blockedNode)
  }

  return { first, targets: [...targets], failed, mayGiveUp: true }
}

function predictPlacement(
  model: ClusterModel,
  guest: ModelGuest,
  managed: ManagedGuest,
  failure: NodeFailure,
  action: ShutdownAction,
): Result {
  const { sid, startBlockers, migrationBlockers = startBlockers } = guest
  const blockers = action === 'migrate' ? migrationBlockers : startBlockers
  const maxTryCount = action === 'recover' ? 1 + managed.maxRelocate : 1
  const { places, guestCounts, online } = failure
  const chooseNodes = (tried: readonly string[]): string[] =>
    findPossibleNodes({ sid, affinities: model.affinities, places, guestCounts, online, tried }, model.scheduler)

  const attempts = simulateAttempts(chooseNodes, blockers, maxTryCount)
  if (attempts.first.length === 0) {
    const result = predictWithoutTarget(model, sid, failure)
    if (action === 'migrate') result.blocksShutdown = true
    return result
  }

  for (const node of attempts.failed) {
    const { code, values } = findBlocker(blockers, node)!
    if (code !== 'ha-start-unknown') continue

    const to = attempts.first.length > 1 ? attempts.first.join(', ') : node
    return { outcome: 'unknown', code: 'start-unknown', values: { ...values, to } }
  }
  if (attempts.mayGiveUp) return predictFailedStart(guest, findBlocker(blockers, attempts.failed[0]!)!, attempts)

  const { targets } = attempts
  const withoutLrm = predictWithoutLrm(model, targets)
  if (withoutLrm) return withoutLrm

  const destination: Partial<Prediction> = toTargetFields(targets)
  const failbackNode = managed.failback ? findFailbackNode(model, sid, targets[0]!, failure) : undefined
  if (failbackNode !== undefined) destination.home = failbackNode
  // A scheduler that weighs memory avoids a full node.
  if (targets.every((node) => lacksMemory(model, guest, node))) destination.tight = true

  if (action === 'migrate') return predictMigration(guest, targets, destination)

  const replicas = (guest.replicas ?? []).filter(({ node }) => targets.includes(node))
  if (replicas.length > 0) destination.replica = replicas.some(({ isStale }) => isStale) ? 'stale' : 'synced'
  return { outcome: 'moves', ...explainRecovery(model, sid, attempts, failure), ...destination }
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
  sid: string,
  { first, targets }: Attempts,
  failure: NodeFailure,
): Pick<Result, 'code' | 'values'> {
  const failsAtFirst = first.every((node) => !targets.includes(node))
  if (failsAtFirst) return { code: 'after-failed-start', values: { first: first.join(', ') } }

  if (failure.kind === 'reboot') return { code: 'restarts-if-quick' }
  if (targets.length > 1) return { code: 'recovered-by-load' }
  return explainTarget(model, sid, targets[0]!, failure)
}

function predictFailedStart(guest: ModelGuest, { code, values }: StartBlocker, attempts: Attempts): Result {
  const { first, targets, failed } = attempts
  if (targets.length > 0) {
    return { outcome: 'unknown', code: 'may-not-start', values: { ...values, failed: failed.join(', ') } }
  }

  const isLeftOutOfReplica = code === 'ha-local-disk' && (guest.replicas ?? []).length > 0
  const predictionCode = isLeftOutOfReplica ? 'no-replica' : codeByBlocker[code]
  return { outcome: 'down', code: predictionCode, values, ...toTargetFields(first) }
}

function predictMigration(guest: ModelGuest, targets: string[], destination: Partial<Prediction>): Result {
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

  const [localDisk] = targets.flatMap((node) => findBlocker(guest.startBlockers, node) ?? [])
  if (localDisk) return { outcome, code: 'copies-disk', values: localDisk.values, ...destination }
  return { outcome, code: outcome, ...destination }
}

/** A target is chosen by a rule with other guests, by a node affinity, or else by the scheduler. */
function explainTarget(
  { affinities, scheduler = 'basic' }: ClusterModel,
  sid: string,
  to: string,
  { places }: NodeFailure,
): Pick<Prediction, 'code' | 'values'> {
  const together = listResourceAffinities(affinities, 'together', sid).find(({ sids }) =>
    sids.some((otherSid) => otherSid !== sid && places[otherSid]?.node === to),
  )
  if (together) return { code: 'recovered-with', values: { to, rule: together.name } }

  const affinity = findNodeAffinity(affinities, sid)
  const ranked = affinity?.nodes.find(({ node }) => node === to)
  if (!affinity || !ranked) return { code: scheduler === 'basic' ? 'recovered' : 'recovered-only', values: { to } }
  return { code: 'recovered-preferred', values: { to, rule: affinity.name, priority: ranked.priority } }
}

function predictWithoutTarget(model: ClusterModel, sid: string, failure: NodeFailure): Result {
  const { affinities } = model
  const { online } = failure

  const inMaintenance = model.nodes
    .map(({ name }) => name)
    .filter((name) => name !== failure.node && isInMaintenance(model, name))
  const maintenanceNode = chooseRecoveryNode({ ...failure, sid, affinities, online: inMaintenance })
  if (maintenanceNode !== undefined)
    return { outcome: 'waits', code: 'in-maintenance', values: { closed: maintenanceNode } }

  const affinity = findNodeAffinity(affinities, sid)
  if (affinity?.strict && !affinity.nodes.some(({ node }) => online.includes(node))) {
    return { outcome: 'waits', code: 'strict', values: { rule: affinity.name } }
  }

  const [apart] = listResourceAffinities(affinities, 'apart', sid)
  if (apart) return { outcome: 'waits', code: 'apart', values: { rule: apart.name } }
  return { outcome: 'waits', code: 'no-node' }
}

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

/** The node to which HA moves the guest back (failback) when the failed node has returned. */
function findFailbackNode(
  model: ClusterModel,
  sid: string,
  currentNode: string,
  failure: NodeFailure,
): string | undefined {
  // The maintenance mode outlasts a reboot.
  if (isInMaintenance(model, failure.node)) return undefined

  const { affinities } = model
  const places = { ...failure.places, [sid]: { node: currentNode, idle: false } }
  return findFailbackTarget({ sid, affinities, places, online: [...failure.online, failure.node], at: currentNode })
}

function lacksMemory({ nodes }: ClusterModel, { memory }: ModelGuest, to: string): boolean {
  const target = nodes.find(({ name }) => name === to)
  return target !== undefined && target.maxMemory > 0 && memory > freeMemoryOf(target)
}
