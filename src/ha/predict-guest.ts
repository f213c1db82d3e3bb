import { numberOf } from '../guests/ha-state.ts'
import type { ShutdownPolicy } from '../proxmox/port.ts'
import { nodeAffinityOf, resourceAffinitiesOf } from './affinity.ts'
import type { ClusterModel, ModelGuest } from './cluster-model.ts'
import type { LossKind, Prediction, PredictionCode } from './impact.ts'
import { chooseNode, findFailbackTarget, type Placement } from './selection.ts'
import { findBlocker, type StartBlocker } from './start-blockers.ts'

/** A node that fails, and the cluster without it. */
export interface Failure {
  node: string
  kind: LossKind
  /** Where guests under HA are, including those that were already moved away from the node. */
  places: Record<string, Placement>
  /** The other nodes that are online. */
  online: readonly string[]
  isQuorate: boolean
}

type Managed = ClusterModel['managed'][number]
/** What becomes of the guest; `predictGuest` adds which guest it is. */
type Result = Pick<Prediction, 'outcome' | 'code'> & Partial<Prediction>

/** Predicts what becomes of a guest on a node that fails. */
export function predictGuest(model: ClusterModel, guest: ModelGuest, failure: Failure): Prediction {
  const { sid, name, node } = guest
  const result = predict(model, guest, failure)
  return { sid, name, from: node, ...result, values: { node, guest: numberOf(sid), ...result.values } }
}

/** The first condition that applies decides. */
function predict(model: ClusterModel, guest: ModelGuest, failure: Failure): Result {
  const managed = model.managed.find(({ sid }) => sid === guest.sid)
  const isIgnored = managed?.wanted === 'ignored'
  if (!guest.running && (!managed || isIgnored)) return { outcome: 'off', code: 'is-off' }
  if (isIgnored) return { outcome: 'down', code: 'ignored' }
  if (!managed) return guest.onBoot ? { outcome: 'waits', code: 'not-ha-boots' } : { outcome: 'down', code: 'not-ha' }
  if (managed.state === 'error') return { outcome: 'down', code: 'in-error' }
  const isWanted = managed.wanted === 'started' || managed.wanted === 'enabled'
  if (!isWanted && !guest.running) return predictStopped(model, managed, failure)
  if (model.disarmed || managed.state === 'freeze') return { outcome: 'down', code: 'disarmed' }
  if (managed.node === undefined) return { outcome: 'down', code: 'not-taken' }
  const action = shutdownAction(failure.kind, model.policy)
  if (action === 'freeze') return { outcome: 'waits', code: 'frozen', values: { policy: model.policy } }
  if (!failure.isQuorate) return { outcome: 'down', code: 'no-quorum' }
  return predictPlacement(model, guest, managed, failure, action)
}

/** What HA does with the guests of the node: recover them elsewhere, freeze them until it is back, or migrate them first. */
type ShutdownAction = 'recover' | 'freeze' | 'migrate'

/** For a planned shutdown the cluster's shutdown policy decides. */
function shutdownAction(kind: LossKind, policy: ShutdownPolicy): ShutdownAction {
  if (kind === 'power' || kind === 'network') return 'recover'
  if (kind === 'migrate' || policy === 'migrate') return 'migrate'
  if (policy === 'freeze') return 'freeze'
  return kind === 'reboot' && policy === 'conditional' ? 'freeze' : 'recover'
}

/** HA moves a stopped guest as well, so that it can be started; a disabled one stays. */
function predictStopped(model: ClusterModel, { sid, wanted, node }: Managed, failure: Failure): Result {
  const isMoved =
    wanted === 'stopped' &&
    node !== undefined &&
    failure.isQuorate &&
    !model.disarmed &&
    shutdownAction(failure.kind, model.policy) === 'recover'
  const to = isMoved ? chooseNode({ ...failure, sid, affinities: model.affinities }) : undefined
  return { outcome: 'off', code: 'is-off', ...(to === undefined ? {} : { to }) }
}

/** Follows the HA manager: it chooses a node and, if the start fails there, tries others. */
function predictPlacement(
  model: ClusterModel,
  guest: ModelGuest,
  managed: Managed,
  failure: Failure,
  action: ShutdownAction,
): Result {
  const { sid, startBlockers, migrationBlockers = startBlockers } = guest
  const blockers = action === 'migrate' ? migrationBlockers : startBlockers
  const tried: string[] = []
  const choose = () => chooseNode({ ...failure, sid, affinities: model.affinities, tried })
  const first = choose()
  if (first === undefined) return predictWithoutTarget(model, sid, failure)
  const mostTries = action === 'recover' ? 1 + managed.maxRelocate : 1
  let to: string | undefined = first
  while (to !== undefined && findBlocker(blockers, to)) {
    const { code, values } = findBlocker(blockers, to)!
    if (code === 'ha-start-unknown') return { outcome: 'unknown', code: 'start-unknown', values: { ...values, to } }
    tried.push(to)
    to = tried.length < mostTries ? choose() : undefined
  }
  if (to === undefined) {
    const { code, values } = findBlocker(blockers, first)!
    const isLeftOutOfReplica = code === 'ha-local-disk' && (guest.replicas ?? []).length > 0
    return {
      outcome: 'down',
      code: isLeftOutOfReplica ? 'no-replica' : codeOfBlocker[code],
      values: { ...values, to: first },
      to: first,
    }
  }
  const home = managed.failback ? findHome(model, sid, to, failure) : undefined
  const target: Partial<Prediction> = {
    to,
    ...(home === undefined ? {} : { home }),
    ...(isTight(model, guest, to) ? { tight: true as const } : {}),
  }
  if (action === 'migrate') {
    const [key] = guest.offlineOnlyDevices ?? []
    if (key !== undefined) return { outcome: 'down', code: 'mapped-live', values: { key, to }, to }
    const how = sid.startsWith('ct:') ? 'relocates' : 'migrates'
    const localDisk = findBlocker(startBlockers, to)
    if (localDisk) return { outcome: how, code: 'copies-disk', values: { ...localDisk.values, to }, ...target }
    return { outcome: how, code: how, values: { to }, ...target }
  }
  const replica = guest.replicas?.find(({ node }) => node === to)
  if (replica) target.replica = replica.isStale ? 'stale' : 'synced'
  if (tried.length > 0) return { outcome: 'moves', code: 'after-failed-start', values: { to, first }, ...target }
  if (failure.kind === 'reboot') return { outcome: 'moves', code: 'restarts-if-quick', values: { to }, ...target }
  return { outcome: 'moves', ...reasonForTarget(model, sid, to, failure), ...target }
}

/** A rule with other guests, a node affinity, or else the number of guests on the node. */
function reasonForTarget(
  { affinities }: ClusterModel,
  sid: string,
  to: string,
  { places }: Failure,
): Pick<Prediction, 'code' | 'values'> {
  const together = resourceAffinitiesOf(affinities, 'together', sid).find(({ sids }) =>
    sids.some((one) => one !== sid && places[one]?.node === to),
  )
  if (together) return { code: 'recovered-with', values: { to, rule: together.name } }
  const affinity = nodeAffinityOf(affinities, sid)
  const ranked = affinity?.nodes.find(({ node }) => node === to)
  if (!affinity || !ranked) return { code: 'recovered', values: { to } }
  return { code: 'recovered-preferred', values: { to, rule: affinity.name, priority: ranked.priority } }
}

function predictWithoutTarget({ affinities }: ClusterModel, sid: string, { online }: Failure): Result {
  const affinity = nodeAffinityOf(affinities, sid)
  if (affinity?.strict && !affinity.nodes.some(({ node }) => online.includes(node))) {
    return { outcome: 'waits', code: 'strict', values: { rule: affinity.name } }
  }
  const [apart] = resourceAffinitiesOf(affinities, 'apart', sid)
  if (apart) return { outcome: 'waits', code: 'apart', values: { rule: apart.name } }
  return { outcome: 'waits', code: 'no-node' }
}

const codeOfBlocker: Record<StartBlocker['code'], PredictionCode> = {
  'ha-template': 'in-error',
  'ha-local-disk': 'local-disk',
  'ha-cdrom': 'cdrom',
  'ha-storage': 'storage',
  'ha-host-file': 'local-disk',
  'ha-passthrough': 'passthrough',
  'ha-no-replica': 'no-replica',
  'ha-bridge': 'bridge',
  'ha-mapping': 'mapping',
  'ha-start-unknown': 'start-unknown',
}

/** Whether a drive or device keeps the guest from getting to the node that HA chooses, or may do so. */
export const isBlockedByHardware = ({ code }: Pick<Prediction, 'code'>): boolean =>
  code === 'mapped-live' ||
  code === 'copies-disk' ||
  (code !== 'in-error' && Object.values(codeOfBlocker).includes(code))

/** The node to which HA moves the guest back (failback) when the failed node has returned. */
function findHome({ affinities }: ClusterModel, sid: string, at: string, failure: Failure): string | undefined {
  const places = { ...failure.places, [sid]: { node: at, idle: false } }
  return findFailbackTarget({ sid, affinities, places, online: [...failure.online, failure.node], at })
}

function isTight({ nodes }: ClusterModel, { memory }: ModelGuest, to: string): boolean {
  const target = nodes.find(({ name }) => name === to)
  return target !== undefined && target.maxMemory > 0 && target.memory + memory > target.maxMemory
}
