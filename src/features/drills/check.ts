/**
 * The safety checks before a drill, which breaks a node on purpose to see whether Proxmox HA recovers its guests.
 *
 * A drill must not cause a real outage. The cluster has to keep quorum (the majority of its votes) and Ceph enough
 * copies without the node. HA must work: its manager, and the LRM (local resource manager) that starts guests on each
 * node. No backup or migration may run, and Quorum itself must survive the fault.
 *
 * The checks are pure. Each passes, warns or fails, and all are returned, so that a person sees every obstacle at once.
 */
import { type CephLoss, isLayoutUnknown } from '../../cluster/ceph/loss.ts'
import { sidOf, vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { findBlocker } from '../../cluster/guests/start-blockers.ts'
import { type ClusterModel, openNodesOf, votersOf } from '../../cluster/ha/cluster-model.ts'
import { isUnsettled, judgeStop, type NodeStop } from '../../cluster/ha/node-stop.ts'
import { isBlockedByHardware } from '../../cluster/ha/prediction/codes.ts'
import type { Impact, LossKind, Prediction } from '../../cluster/ha/prediction/impact.ts'
import { listStoppedParts } from '../../cluster/ha/prediction/own-loss.ts'
import { predictQuorum } from '../../cluster/ha/prediction/quorum-outcome.ts'
import type { OwnLocation } from '../../cluster/hosts/own-place.ts'
import { listNodesWithView, quorumWithout, type Voters } from '../../cluster/hosts/quorum.ts'
import { hasPowerDevice, type PowerControl } from '../../cluster/nodes/power-device.ts'
import type { StorageCut } from '../../cluster/storage/storage-cut.ts'
import type { HaVerdict } from '../../core/evidence/ha-protection.ts'
import { hasSecondNode } from '../../core/evidence/second-node.ts'
import { interpolate } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import { isMoving } from './downtime.ts'
import type { drillEn } from './texts.ts'

/** The key of a check in `texts.ts`, where one sentence says that it passed and another says what to do if it did not. */
export type CheckCode = keyof typeof drillEn.checks

/** One condition of a drill. A drill runs only if no check fails. */
export interface DrillCheck {
  code: CheckCode
  result: 'pass' | 'warn' | 'fail'
  /** The guests, tasks or storages that are in the way. */
  about: string
  /** The guests that must be accepted by name for the check to pass. */
  accept?: readonly string[]
  /** The command after which it would pass. */
  remedy?: string
}

/** What else goes on in the cluster, and where Quorum runs. */
export interface ClusterActivity {
  /** Proxmox tasks that a fault would break, such as backups and migrations. A replication is no task. */
  tasks: readonly string[]
  /** The ids of Quorum's running jobs that concern the drill. */
  jobs: readonly string[]
  /** The ids of the open incidents. */
  incidents: readonly string[]
  own: OwnLocation
  /** Quorum reaches the cluster only through this node. */
  isOnlyWay: boolean
}

interface CommonFacts extends ClusterActivity {
  model: ClusterModel
  cephLoss: CephLoss
  impact: Impact
  /** The state of the node's local resource manager, such as `active` or `idle`, if it was read and HA knows the node. */
  lrm: string | undefined
  haVerdict: HaVerdict
  /** HA runs guests on the node. */
  hasServices: boolean
  /** Guests not managed by HA that may go down too, by name or VMID. */
  accepted: readonly string[]
}

export interface NodeFaultFacts extends CommonFacts {
  kind: LossKind
  powerControl: PowerControl
  /** Proxmox has a Wake-on-LAN address for the node. It uses no other. */
  hasWakeAddress: boolean
  /** The drill tests that HA moves nothing. */
  expectsNothing: boolean
}

export interface StorageFaultFacts extends CommonFacts {
  cut: StorageCut
  powerControl: Pick<PowerControl, 'canCutStorage'>
}

/** The checks before a node is shut down, rebooted, or loses its power or network, in the order in which people read them. */
export function checkNodeFault(facts: NodeFaultFacts): DrillCheck[] {
  if (!hasSecondNode(facts.model.nodes)) return [failed('second-node')]

  const { kind, impact } = facts
  const checks = [
    ...checkCluster(facts, kind),
    ...checkFailover(facts),
    ...checkStorages(facts),
    ...checkGuests(facts),
    ...checkOwnServices(facts),
    ...checkPowerControl(facts),
  ]

  if (impact.after.quorate) checks.push(warnIf('master', impact.isMaster))

  const withoutTarget = impact.predictions.filter(({ blocksShutdown }) => blocksShutdown)
  if (withoutTarget.length > 0) checks.push(failIfAny('target', nameGuests(withoutTarget)))

  return checks
}

export function checkStorageFault(facts: StorageFaultFacts): DrillCheck[] {
  if (!hasSecondNode(facts.model.nodes)) return [failed('second-node')]

  const { model: cluster, impact, cut, powerControl } = facts
  const hanging = impact.predictions.filter(({ outcome }) => outcome === 'stalls')
  const hangingWithoutHa = hanging.filter(({ sid }) => !cluster.managed.some((resource) => resource.sid === sid))
  const unreadable = impact.predictions.filter(({ outcome }) => outcome === 'unknown')

  const storageIf = (isProblem: boolean) => (isProblem ? [cut.storage] : [])
  const isAlreadyUnreachable = cut.shared && !cut.reachedBy.includes(impact.node)
  const isUnused = cut.shared && hanging.length === 0
  const isSeenByNoOtherNode = cut.reachedBy.every((node) => node === impact.node)
  const otherLostStorages = cut.gone.slice(1)

  return [
    // A node whose disks hang may not stay up, so quorum is checked as if the whole node failed.
    ...checkCluster(facts, 'network'),
    failIfAny('shared', storageIf(!cut.shared)),
    failIfAny('reached', storageIf(isAlreadyUnreachable)),
    failIfAny('used', storageIf(isUnused)),
    failIfAny('read', nameGuests(unreadable)),
    failUnlessAccepted('stalls', hangingWithoutHa, facts.accepted),
    warnIfAny('goes-with', otherLostStorages),
    warnIfAny('seen', storageIf(isSeenByNoOtherNode)),
    ...checkOwnServices(facts),
    failIf('lab', !powerControl.canCutStorage),
  ]
}

/** The cluster must be able to lose the node, and must not be busy with something else. */
function checkCluster(facts: CommonFacts, kind: LossKind): DrillCheck[] {
  const stop = judgeStop(facts.model, facts.cephLoss, { node: facts.impact.node, kind })
  return [
    ...checkQuorum(facts.impact.node, votersOf(facts.model)),
    ...checkCeph(stop),
    ...checkHa(facts),
    failIfAny('busy', facts.tasks),
    failIfAny('jobs', facts.jobs),
    warnIfAny('incidents', facts.incidents),
  ]
}

export function checkQuorum(node: string, voters: Voters): DrillCheck[] {
  if (!hasSecondNode(voters.members)) return [failed('quorum')]

  const outcome = predictQuorum(node, voters)
  const { margin, assumedNodes = [] } = quorumWithout(node, voters)
  if (outcome === 'kept') return [passed('quorum'), warnIf('margin', !margin)]

  const isUnread = outcome === 'assumed' || (outcome === 'unknown' && voters.unread !== undefined)
  if (isUnread) return [failed('votes-read', nameQdeviceServices(assumedNodes))]
  return [failed('quorum', nameQdeviceServices(listNodesWithView(voters.qdevice, 'ended', 'disconnected')))]
}

const nameQdeviceServices = (nodes: readonly string[]): string =>
  nodes.length === 0 ? '' : `corosync-qdevice: ${nodes.join(', ')}`

function checkCeph({ cephLoss, objections }: NodeStop): DrillCheck[] {
  if (cephLoss.verdict === 'no-ceph') return []
  if (cephLoss.verdict === 'unknown' || isLayoutUnknown(cephLoss)) return [failed('ceph-read')]
  if (cephLoss.verdict === 'degraded' || objections.includes('ceph-degraded')) return [failed('ceph-degraded')]
  return [passed('ceph-degraded'), failIf('ceph-copies', objections.includes('ceph-unsafe'))]
}

function checkHa(facts: CommonFacts): DrillCheck[] {
  const { model: cluster, haVerdict } = facts

  // A disarmed HA freezes all guests, which the check `armed` already reports.
  const isFrozenByDisarming = (resource: ClusterModel['managed'][number]) =>
    cluster.disarmed && resource.state === 'freeze'
  const unsettled = cluster.managed.filter((resource) => isUnsettled(resource) && !isFrozenByDisarming(resource))
  const unsettledSids = unsettled.map(({ sid }) => sid)

  const checks = [failIf('armed', cluster.disarmed), checkLrm(facts), failIfAny('in-error', unsettledSids)]

  const doubts = listHaDoubts(haVerdict)
  if (doubts.length > 0 && !cluster.disarmed) checks.push(failIfAny('ha-works', doubts))
  return checks
}

function checkLrm({ lrm, hasServices }: CommonFacts): DrillCheck {
  // A node in maintenance cannot be told from one that is shutting down.
  const needsActiveLrm = hasServices || lrm === 'maintenance'
  if (!needsActiveLrm || lrm === 'active') return passed('lrm')
  return lrm === undefined ? failed('lrm-unknown') : failed('lrm', lrm)
}

/** The parts of HA that are not known to work, by Proxmox's names. Any node may have to start a guest. */
function listHaDoubts({ manager, lrms, guests }: HaVerdict): string[] {
  if (manager.verdict !== 'active' && manager.verdict !== 'idle') return ['master']

  const doubtfulLrms = [...lrms].filter(([, { verdict }]) => verdict !== 'alive')
  if (doubtfulLrms.length > 0) return doubtfulLrms.map(([node]) => `lrm ${node}`)

  return [...guests].flatMap(([sid, guest]) => (guest.verdict === 'unknown' ? `${sid}: ${guest.reason.detail}` : []))
}

/** A drill in which HA moves no guest proves nothing, unless that is what it is meant to show. */
function checkFailover(facts: NodeFaultFacts): DrillCheck[] {
  const { kind, model: cluster, impact, expectsNothing } = facts
  const checks: DrillCheck[] = []
  const areOptionsUnread = cluster.scheduler === 'unknown'
  if (areOptionsUnread) checks.push(warned('options'))

  if (kind === 'migrate') {
    checks.push(cluster.policy === 'migrate' ? passed('policy') : failed('policy', cluster.policy))
  }

  // Without quorum, with HA disarmed or with a storage lost nothing can move, which other checks already report.
  const hasLostStorage = checkStorages(facts).length > 0
  const canMoveGuests = impact.after.quorate && !cluster.disarmed && !hasLostStorage
  const isInDoubt = impact.predictions.some(({ outcome, code }) => outcome === 'unknown' && code !== 'may-not-start')
  const shouldMoveGuests = canMoveGuests && !expectsNothing
  if (impact.predictions.some(isUnpredictable)) checks.push(failed('moves-unknown'))
  else if (impact.predictions.some(isMoving)) checks.push(passed('moves-nothing'))
  else if (shouldMoveGuests) checks.push(isInDoubt ? failed('moves-unknown') : failWithoutMoves(facts))

  return checks
}

/** A drill is judged by its prediction, and no other check reports these reasons for an unknown one. */
const isUnpredictable = ({ code }: Prediction): boolean =>
  ['rule-unknown', 'version-unknown', 'order-unknown', 'cpu-unknown', 'is-moving', 'never-settles'].includes(code)

/** Under the default policy, HA freezes the guests of a node that reboots, but recovers those of one that shuts down. */
function failWithoutMoves({ kind, model, impact, hasServices }: NodeFaultFacts): DrillCheck {
  const check = failed('moves-nothing')
  const wouldShutdownMove = kind === 'reboot' && model.policy === 'conditional' && hasServices
  return wouldShutdownMove ? { ...check, remedy: `drill plan ${impact.node} kind:shutdown` } : check
}

/** Names the lost storages that keep a guest from starting elsewhere, or on its own node when that is back. */
function checkStorages({ model, impact }: NodeFaultFacts): DrillCheck[] {
  const blockedSids = new Set(impact.predictions.filter(isBlockedByHardware).map(({ sid }) => sid))
  const running = model.guests.filter((guest) => guest.node === impact.node && guest.running)

  const lost = new Set<string>()
  for (const { sid, node, lostDrives = [], startBlockers } of running) {
    for (const { storage } of lostDrives) lost.add(`${storage} (${node})`)
    for (const { isOutage, values } of startBlockers) {
      if (isOutage && blockedSids.has(sid)) lost.add(`${values.storage} (${values.nodes})`)
    }
  }
  return lost.size === 0 ? [] : [{ ...failIfAny('storages', [...lost]), remedy: 'storage list' }]
}

/** Looks for guests that would stay down, lose data, or be short of memory on their new node. */
function checkGuests({ kind, model: cluster, impact, accepted }: NodeFaultFacts): DrillCheck[] {
  const { node, predictions } = impact

  const withoutHa = predictions.filter(({ code }) => code === 'not-ha' || code === 'not-ha-boots')
  // Quorum's own guest fails the check `lives`, and no `accept:` helps until it has moved.
  const includesOwnGuest = withoutHa.some(({ isOwnWithoutHa }) => isOwnWithoutHa)
  const checks = includesOwnGuest ? [] : [failUnlessAccepted('not-ha', withoutHa, accepted)]

  if (kind === 'shutdown' || kind === 'reboot') {
    const running = cluster.guests.filter((guest) => guest.node === node && guest.running)
    const ignoringShutdown = running.filter((guest) => guest.listens === false)
    checks.push(warnIfAny('acpi', nameGuests(ignoringShutdown)))
  }

  const startedAtBoot = listStartedAtBoot(cluster, node)
  if (startedAtBoot.length > 0) checks.push(warnIfAny('onboot', nameGuests(startedAtBoot)))

  const boundToHardware = predictions.filter(isBlockedByHardware)
  const unreplicatedSids = new Set(cluster.guests.filter(lacksOnlyReplication).map(({ sid }) => sid))
  const unreplicated = boundToHardware.filter(({ sid }) => unreplicatedSids.has(sid))
  const needsOnlyReplication = unreplicated.length > 0 && unreplicated.length === boundToHardware.length
  // What is unknown fails the check `read`, and must not pass this one.
  const areDrivesJudged = boundToHardware.length > 0 || predictions.every(({ code }) => code !== 'start-unknown')
  if (areDrivesJudged)
    checks.push(failIfAny(needsOnlyReplication ? 'replicated' : 'drives', nameGuests(boundToHardware)))

  const withoutConfig = new Set(
    cluster.guests.filter((guest) => guest.node === node && isConfigUnread(guest)).map(({ sid }) => sid),
  )
  const unreadable = predictions.filter(({ code, sid }) => code === 'start-unknown' || withoutConfig.has(sid))
  if (unreadable.length > 0) checks.push(failIfAny('read', nameGuests(unreadable)))

  const mayCrash = predictions.filter(({ code, failbackRisk }) => code === 'cpu' || failbackRisk === 'cpu')
  if (mayCrash.length > 0) checks.push(failIfAny('cpu', nameGuests(mayCrash)))

  const replicated = predictions.filter(({ replica }) => replica)
  if (replicated.length > 0) checks.push(warnIfAny('replica', nameGuests(replicated)))

  const outdated = replicated.filter(({ replica }) => replica === 'stale')
  if (outdated.length > 0) checks.push(warnIfAny('replica-stale', nameGuests(outdated)))

  // ZFS keeps the previous replica if a run is cut off, so this is no reason to refuse.
  const syncing = cluster.guests.filter(
    (guest) => guest.node === node && guest.replicas?.some(({ isSyncing }) => isSyncing),
  )
  if (syncing.length > 0) checks.push(warnIfAny('replicating', nameGuests(syncing)))

  const shortOfMemory = predictions.filter(({ tight }) => tight)
  checks.push(warnIfAny('memory', nameGuests(shortOfMemory)))

  return checks
}

const lacksOnlyReplication = ({ startBlockers }: ClusterModel['guests'][number]): boolean =>
  startBlockers.length > 0 && startBlockers.every(({ isReplicable }) => isReplicable)

const isConfigUnread = ({ drives, startBlockers }: ClusterModel['guests'][number]): boolean =>
  drives === undefined && startBlockers.some(({ code }) => code === 'ha-start-unknown')

/** The guests that are off and have `onboot`. A boot leaves those of HA to HA. */
export function listStartedAtBoot({ guests, managed }: ClusterModel, node: string): ClusterModel['guests'] {
  const managedSids = new Set(managed.filter(({ wanted }) => wanted !== 'ignored').map(({ sid }) => sid))
  const off = guests.filter((guest) => guest.node === node && !guest.running && !managedSids.has(guest.sid))
  return off.filter(({ onBoot }) => onBoot)
}

/** Quorum itself must survive the fault, and must see the cluster meanwhile. */
function checkOwnServices(facts: CommonFacts): DrillCheck[] {
  return [checkOwnPlace(facts), failIf('only-way', facts.isOnlyWay)]
}

function checkOwnPlace({ own, impact, model }: CommonFacts): DrillCheck {
  const stoppedParts = listStoppedParts(own, impact)
  if (own.kind === 'guest' && stoppedParts.includes('bot')) {
    const check = failed('lives', own.guest.name)
    const guest = model.guests.find(({ sid }) => sid === sidOf(own.guest))
    const target = guest && findMigrationTarget(model, guest)
    return target ? { ...check, remedy: `vm migrate ${own.guest.vmid} ${target} local:true` } : check
  }

  if (stoppedParts.length > 0) return failIfAny('lives', stoppedParts)
  if (own.kind === 'unknown') return warned('own-place', own.stated)
  return passed(own.kind === 'not-found' ? 'lives' : 'own-place')
}

function findMigrationTarget(model: ClusterModel, guest: ClusterModel['guests'][number]): string | undefined {
  if (guest.offlineOnlyDevices?.length) return undefined

  const blockers = guest.migrationBlockers ?? guest.startBlockers
  return openNodesOf(model).find(({ name }) => name !== guest.node && !findBlocker(blockers, name))?.name
}

/** Something must be able to cause the fault, and to power the node on afterwards. */
function checkPowerControl(facts: NodeFaultFacts): DrillCheck[] {
  const { kind, powerControl } = facts
  const checks: DrillCheck[] = []
  if (kind === 'power') checks.push(failIf('means', !powerControl.canCutPower))
  if (kind === 'network') checks.push(failIf('lab', !powerControl.canCutNetwork))
  if (kind !== 'reboot') checks.push(checkPowerOn(facts))
  return checks
}

function checkPowerOn({ powerControl, hasWakeAddress }: NodeFaultFacts): DrillCheck {
  if (powerControl.restore === 'wake') return warnIf('wake', !hasWakeAddress)
  // Only workers have the login of a power device, so the job tests it, right before the fault.
  if (hasPowerDevice(powerControl)) return passed('device')
  return warnIf('restore', powerControl.restore === 'person')
}

const passed = (code: CheckCode): DrillCheck => ({ code, result: 'pass', about: '' })
const warned = (code: CheckCode, about = ''): DrillCheck => ({ code, result: 'warn', about })
const failed = (code: CheckCode, about = ''): DrillCheck => ({ code, result: 'fail', about })

const warnIf = (code: CheckCode, isProblem: boolean): DrillCheck => (isProblem ? warned(code) : passed(code))
const failIf = (code: CheckCode, isProblem: boolean): DrillCheck => (isProblem ? failed(code) : passed(code))

function warnIfAny(code: CheckCode, problems: readonly string[]): DrillCheck {
  return problems.length > 0 ? warned(code, problems.join(', ')) : passed(code)
}

function failIfAny(code: CheckCode, problems: readonly string[]): DrillCheck {
  return problems.length > 0 ? failed(code, problems.join(', ')) : passed(code)
}

/** Fails until every guest is accepted by name. `accept` then lists all of them, so that it can be copied. */
function failUnlessAccepted(code: CheckCode, guests: readonly Prediction[], accepted: readonly string[]): DrillCheck {
  const notAccepted = guests.filter((guest) => !isAccepted(guest, accepted))
  if (notAccepted.length === 0) return passed(code)
  return { ...failIfAny(code, nameGuests(notAccepted)), accept: guests.map(({ name }) => name) }
}

/** People may type the HA id of a guest (`vm:100`), its VMID or its name. */
function isAccepted({ sid, name }: Prediction, accepted: readonly string[]): boolean {
  const spellings = [sid, String(vmidOfSid(sid)), name.toLowerCase()]
  return accepted.some((typed) => spellings.includes(typed.toLowerCase()))
}

function nameGuests(guests: readonly { name: string; sid: string }[]): string[] {
  return guests.map(({ name, sid }) => `${name} (${sid})`)
}

/** What a check found, and what to do first if it did not pass. */
export function describeCheck(check: DrillCheck, node: string, texts: Strings['ha']['drill']): string {
  const { code, result, about, accept = [] } = check
  const template = result === 'pass' ? texts.checks[code] : texts.failedChecks[code]
  const text = interpolate(template, { node, about, accept: accept.join(',') })
  const finding = about === '' || template.includes('{about}') ? text : `${text} (${about})`
  return check.remedy === undefined ? finding : `${finding}\n\`${check.remedy}\``
}
