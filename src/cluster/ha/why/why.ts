/**
 * The reasoning of the command `why`: from the facts about a guest to a list of reason codes. Their texts are in
 * texts.ts.
 *
 * Proxmox shows a guest's state but not its cause. Most causes lie in high availability (HA), where a manager (the CRM)
 * decides what should run where, and a service on each node (the LRM) carries that out. For example, the manager's
 * state `fence` means that it waits to be sure that a failed node is off, and `recovery` that it has found no new node
 * yet.
 *
 * An `explain…` function that returns undefined has nothing to say, and the next one is asked.
 */
import { isPauseTask, isSwitchedOff, judgeGuest } from '../../../core/evidence/guest-condition.ts'
import {
  type HaVerdict,
  hasGap,
  judgeHa,
  type Protection,
  protectionOf,
  secondsSinceManagerUpdate,
  silentAfterSeconds,
} from '../../../core/evidence/ha-protection.ts'
import { listAbsentNodes } from '../../../core/evidence/node-liveness.ts'
import { findHaObstacle } from '../../guests/site-advice.ts'
import { findBlocker, type StartBlocker } from '../../guests/start-blockers.ts'
import { allowedNodes } from '../affinity.ts'
import { hasNoTarget } from '../prediction/codes.ts'
import { reason, type WhyReason } from './reason.ts'
import { findHaEntry, type HaStatusEntry, type WhyFacts, type WhyGuest } from './why-facts.ts'
import { explainLeavingMaintenance, explainNoTarget, explainPlacement } from './why-node.ts'

/**
 * Explains why a guest is in its state and on its node. The main reasons come from the first of these that has any: the
 * cluster (no quorum, HA disarmed), the guest's HA state, and the rules that chose its node. If nothing explains it, the list
 * is empty.
 */
export function findReasons(facts: WhyFacts): WhyReason[] {
  const conditionReasons = explainCondition(facts)
  const haReasons =
    explainCluster(facts) ?? explainHaState(facts) ?? (conditionReasons.length > 0 ? [] : explainPlacement(facts))
  const mainReasons = withOwnAct(facts, withBackup(facts, [...conditionReasons, ...haReasons]))
  return [...explainLostDisks(facts), ...mainReasons, ...listAdditionalReasons(facts, mainReasons)]
}

/** What the tasks and HA seem to say of a guest that its backup keeps from running. */
const reasonsReplacedByBackup: readonly WhyReason['code'][] = [
  'off-unmanaged',
  'stopped-by',
  'stopped-without-task',
  'never-started',
  'off-as-wanted',
  'runs-unmanaged',
  'runs-alone',
  'runs-unreplicated',
  'runs-tied',
  'runs-unjudged',
  'runs-as-wanted',
  'on-favourite',
  'not-avoided',
  'follows',
  'starting',
]

/** The backup follows any reason that remains, such as HA's state `error`, because that outlasts it. */
function withBackup({ guest }: WhyFacts, reasons: WhyReason[]): WhyReason[] {
  if (!guest?.backup) return reasons
  if (judgeGuest(guest) !== 'in-backup') return [...reasons, reason('backup-runs')]
  return [...reasons.filter(({ code }) => !reasonsReplacedByBackup.includes(code)), explainBackup(guest)]
}

/** What Proxmox seems to say of a guest that a job of Quorum has stopped. */
const reasonsReplacedByJob: readonly WhyReason['code'][] = [
  'off-unmanaged',
  'stopped-by',
  'stopped-without-task',
  'never-started',
]

function withOwnAct({ ownAct }: WhyFacts, reasons: WhyReason[]): WhyReason[] {
  if (ownAct === undefined) return reasons
  return [
    ...reasons.filter(({ code }) => !reasonsReplacedByJob.includes(code)),
    reason('own-act', { sentence: ownAct }),
  ]
}

function explainBackup({ status, backupProgress }: WhyGuest): WhyReason {
  if (backupProgress === 'interrupted') return reason(status === 'paused' ? 'backup-paused' : 'backup-stopped')
  if (backupProgress === 'left-running') return reason('backup-not-cause')
  return reason(backupProgress === 'was-off' ? 'backup-while-off' : 'backup-unclear')
}

/** Explains a guest that has a process and does not work. HA takes it for running. */
function explainCondition({ guest, lastTask }: WhyFacts): WhyReason[] {
  if (!guest || guest.status === 'no-answer') return []

  const condition = judgeGuest(guest)
  const { status, node } = guest
  if (condition === 'paused' && lastTask && isPauseTask(lastTask)) {
    return [reason('paused-by', { type: lastTask.type, node: lastTask.node, user: lastTask.user })]
  }
  if (condition === 'paused' || condition === 'halted' || condition === 'start-failed' || condition === 'unfamiliar') {
    return [reason(condition, { status })]
  }
  return guest.isSilent ? [reason('silent', { node })] : []
}

/** Proxmox shows a guest as running although it is blocked because a disk cannot be reached. */
function explainLostDisks({ guest, lost = [] }: WhyFacts): WhyReason[] {
  if (guest?.status !== 'running') return []
  return lost.map(({ key, storage }) => reason('disk-lost', { key, storage, node: guest.node }))
}

/** Finds reasons that concern all guests, and those of guests that HA does not manage. */
function explainCluster(facts: WhyFacts): WhyReason[] | undefined {
  const { sid, guest, entries } = facts
  const entry = findHaEntry(facts)
  if (!guest && !entry) return [reason('no-guest', { sid })]

  const quorum = entries.find(({ type }) => type === 'quorum')
  if (quorum && !quorum.quorate) return [reason('no-quorum', { node: quorum.node })]

  if (!entry) return guest && [explainUnmanaged(facts, guest)]
  if (entry.state === 'deleting') return [reason('let-go')]
  if (entry.requestState === 'ignored') return [reason('ignored')]

  const ha = judgeHa(entries, listAbsentNodes(facts.nodes))
  return explainDisarmed(facts) ?? explainMissingManager(facts, ha) ?? explainProtection(protectionOf(ha, sid), entry)
}

function explainProtection(protection: Protection, { node }: HaStatusEntry): WhyReason[] | undefined {
  if (protection.verdict === 'unknown') return [reason('ha-unknown', { word: protection.reason.detail })]
  return hasGap(protection, 'dead-lrm') ? [reason('dead-lrm', { node })] : undefined
}

function explainUnmanaged(facts: WhyFacts, { template, status, lock, node }: WhyGuest): WhyReason {
  if (template) return reason('is-template')
  if (isOffline(facts, node)) return reason('node-offline', { node })
  if (isSwitchedOff({ status, lock })) return explainStopped(facts, node)
  return facts.isOwn ? reason('runs-quorum', { node }) : explainRunning(facts, node)
}

const reasonByObstacle = {
  'only-node': 'runs-alone',
  'no-replica': 'runs-unreplicated',
  tied: 'runs-tied',
  unknown: 'runs-unjudged',
} as const

function explainRunning({ nodes, startBlockers = [] }: WhyFacts, node: string): WhyReason {
  const obstacle = findHaObstacle(nodes, startBlockers)
  return reason(obstacle ? reasonByObstacle[obstacle] : 'runs-unmanaged', { node })
}

/** The last task tells who stopped a guest that HA does not manage. */
function explainStopped({ lastTask, lastFailed, hasFailedStart }: WhyFacts, node: string): WhyReason {
  if (hasFailedStart && lastFailed && lastFailed.stoppedBy === undefined) return explainFailure(lastFailed)
  if (!lastTask) return reason('off-unmanaged', { node })

  // The task types of VMs begin with "qm", and those of containers with "vz".
  const action = /^(?:qm|vz)(.+)$/.exec(lastTask.type)?.[1]
  switch (action) {
    case 'stop':
    case 'shutdown':
      return reason('stopped-by', { type: lastTask.type, node: lastTask.node, user: lastTask.user })
    case 'start':
    case 'reboot':
    case 'reset':
      return lastFailed?.stoppedBy === undefined ? reason('stopped-without-task') : reason('off-unmanaged', { node })
    case 'create':
    case 'clone':
    case 'restore':
      return reason('never-started', { node })
    default:
      return reason('off-unmanaged', { node })
  }
}

function explainDisarmed({ entries }: WhyFacts): WhyReason[] | undefined {
  const fencing = entries.find(({ type }) => type === 'fencing')
  const mode = fencing?.resourceMode ?? ''

  if (fencing?.armedState === 'disarmed') return [reason('disarmed', { mode })]
  if (fencing?.armedState === 'disarming') return [reason('disarming', { mode })]
  return undefined
}

function explainMissingManager(facts: WhyFacts, { manager }: HaVerdict): WhyReason[] | undefined {
  const master = facts.entries.find(({ type }) => type === 'master')
  if (!master || manager.verdict === 'missing') {
    const isQueued = findHaEntry(facts)?.state === 'queued'
    return isQueued ? [reason('queued'), reason('no-master')] : [reason('no-master')]
  }

  const seconds = secondsSinceManagerUpdate(facts.entries)
  if (seconds > silentAfterSeconds) return [reason('master-silent', { node: master.node, seconds })]

  // If all HA services have ended together, no timestamp is newer than the manager's.
  return manager.verdict === 'silent' ? [reason('master-dead', { node: master.node })] : undefined
}

/** `entry.state` is the state that Proxmox shows to people, and `crmState` is the HA manager's internal one. */
function explainHaState(facts: WhyFacts): WhyReason[] | undefined {
  const entry = findHaEntry(facts)!
  const { node } = entry
  const crmState = entry.crmState ?? entry.state ?? ''

  if (entry.state === 'queued') return [...explainTemplate(facts), reason('queued')]
  if (entry.state === 'clearing error flag') return [reason('clearing', { node })]
  if (crmState === 'error') return [...explainTemplate(facts), explainError(facts)]

  if (crmState === 'freeze') return [reason(isOffline(facts, node) ? 'frozen-node-gone' : 'frozen', { node })]

  const findsNoNode = isOffline(facts, node) && facts.prediction !== undefined && hasNoTarget(facts.prediction)
  if (crmState === 'recovery' || findsNoNode) return [explainNoTarget(facts, node)]
  if (crmState === 'fence') return [reason('fencing', { node })]

  const guestNode = facts.guest?.node ?? node
  if (isOffline(facts, guestNode) && crmState !== 'stopped') return [reason('node-offline', { node: guestNode })]

  const isMoving = ['migrate', 'relocate', 'request_start_balance'].includes(crmState)
  if (isMoving) {
    const target = facts.manager?.services[facts.sid]?.target ?? '?'
    return [...explainLeavingMaintenance(facts, node), reason('moving', { node, target, how: crmState })]
  }

  return explainPowerState(facts, entry, crmState)
}

function explainPowerState(facts: WhyFacts, entry: HaStatusEntry, crmState: string): WhyReason[] | undefined {
  const { node } = entry
  if (entry.state === 'stopping' || crmState === 'request_stop') return [reason('stopping', { node })]
  if (entry.state === 'disabled') return [reason('off-disabled', { node })]

  const requestedState = facts.resource?.state ?? entry.requestState
  if (crmState === 'stopped' && requestedState === 'stopped') return [reason('off-as-wanted', { node })]

  const isStarting = entry.state === 'starting' || crmState === 'request_start' || crmState === 'stopped'
  if (isStarting) return [...explainTemplate(facts), explainStart(facts, node)]
  return undefined
}

function explainTemplate({ guest }: WhyFacts): WhyReason[] {
  return guest?.template ? [reason('template')] : []
}

/** The API does not tell why a guest is in the state "error", but two of the causes can be inferred. */
function explainError({ sid, manager, resource, guest, entries }: WhyFacts): WhyReason {
  const expectedNode = entries.find((entry) => entry.sid === sid)?.node
  if (guest && expectedNode && guest.node !== expectedNode) {
    return reason('wrong-node', { node: expectedNode, real: guest.node })
  }

  const failedNodes = manager?.services[sid]?.failedNodes ?? []
  const nodes = failedNodes.join(', ')
  const { maxRestart = 1, maxRelocate = 1 } = resource ?? {}
  if (failedNodes.length > maxRelocate) return reason('gave-up', { nodes, restart: maxRestart, relocate: maxRelocate })

  return reason('error', { nodes })
}

function explainStart({ sid, guest, manager }: WhyFacts, node: string): WhyReason {
  const failedNodes = manager?.services[sid]?.failedNodes ?? []
  if (failedNodes.length > 0 && guest?.status !== 'running') {
    return reason('failed-starts', { nodes: failedNodes.join(', '), node })
  }

  const lrmState = manager?.lrms[node]?.state
  const isWaitingForLock = lrmState === 'wait_for_agent_lock' || lrmState === 'lost_agent_lock'
  return reason(isWaitingForLock ? 'waits-for-lock' : 'starting', { node })
}

const reasonByBlocker: Record<StartBlocker['code'], WhyReason['code']> = {
  'ha-template': 'is-template',
  'ha-local-disk': 'storage-lacking',
  'ha-cdrom': 'storage-lacking',
  'ha-storage': 'storage-lacking',
  'ha-no-replica': 'replica-lacking',
  'ha-snippet': 'snippet-lacking',
  'ha-host-file': 'device-lacking',
  'ha-passthrough': 'device-lacking',
  'ha-bridge': 'bridge-lacking',
  'ha-mapping': 'mapping-lacking',
  'ha-start-unknown': 'start-unknown',
}

function listAdditionalReasons(facts: WhyFacts, mainReasons: readonly WhyReason[]): WhyReason[] {
  if (mainReasons.some(({ code }) => code === 'no-guest' || code === 'no-quorum')) return []

  const { sid, ignored, lastFailed } = facts

  // The lock is first, because Proxmox refuses the other repairs while it is there.
  const reasons = [...explainLock(facts), ...explainMissingBridges(facts), ...explainNetwork(facts)]

  for (const { rule, sids, raw } of ignored) {
    if (sids.includes(sid)) reasons.push({ code: 'rule-ignored', values: { rule }, raw })
  }

  if (findHaEntry(facts)) reasons.push(...explainFailover(facts))

  if (lastFailed?.stoppedBy !== undefined) {
    reasons.push(reason('last-cancelled', { user: lastFailed.stoppedBy, type: lastFailed.type, node: lastFailed.node }))
  } else if (lastFailed && !mainReasons.some(({ code }) => code === 'last-failure')) {
    reasons.push(explainFailure(lastFailed))
  }

  return reasons
}

function explainFailure({ type, node, cause = '', raw }: NonNullable<WhyFacts['lastFailed']>): WhyReason {
  return { code: 'last-failure', values: { type, node, cause }, raw }
}

/** The start of a command about the guest: `vm:100` and `unlock` give `vm unlock 100`. */
function commandFor({ sid }: WhyFacts, verb: string): string {
  const [type, vmid] = sid.split(':')
  return `${type} ${verb} ${vmid}`
}

function explainLock(facts: WhyFacts): WhyReason[] {
  if (facts.guest?.lock === undefined || facts.guest.backup) return []

  const { lock, isLockStale, node } = facts.guest
  if (!isLockStale) return [reason('locked', { lock })]

  // Proxmox has no API to unlock a container.
  if (facts.sid.startsWith('ct:')) return [reason('stale-container-lock', { lock, node })]
  return [{ ...reason('stale-lock', { lock }), repair: commandFor(facts, 'unlock') }]
}

function explainMissingBridges({ guest, nicsWithoutBridge = [] }: WhyFacts): WhyReason[] {
  if (!guest || guest.template) return []
  return nicsWithoutBridge.map(({ key, bridge }) => reason('bridge-missing', { key, bridge, node: guest.node }))
}

function explainNetwork(facts: WhyFacts): WhyReason[] {
  const { guest, unpluggedNics } = facts
  if (!unpluggedNics || guest?.template) return []

  const repair = `${commandFor(facts, 'nic set')} ${unpluggedNics[0]} connected:true`
  return [{ ...reason('unplugged', { keys: unpluggedNics.join(', ') }), repair }]
}

/** Explains what would keep HA from starting the guest on another node. */
function explainFailover(facts: WhyFacts): WhyReason[] {
  const { sid, guest, affinities, nodes, prediction, startBlockers = [] } = facts
  const nodeNames = nodes.map(({ name }) => name)
  const allowed = allowedNodes(affinities, sid, nodeNames)

  const reasons = startBlockers.map((blocker): WhyReason => {
    const blocked = { code: reasonByBlocker[blocker.code], values: blocker.values }
    const repair = allowed.some((node) => findBlocker([blocker], node)) ? findRepair(facts, blocker) : undefined
    return repair === undefined ? blocked : { ...blocked, repair }
  })

  // For a guest on a node in maintenance mode, the main reason says this already.
  const isSettled = guest?.status === 'running' && facts.manager?.nodes[guest.node] !== 'maintenance'
  const isKeptByRule = prediction !== undefined && hasNoTarget(prediction) && prediction.values.rule !== undefined
  if (!isSettled || !isKeptByRule) return reasons
  if (allowed.length > 1) return [...reasons, { ...reason('no-failover', { node: guest.node }), prediction }]

  // A strict rule is right for a guest that could not start elsewhere anyway.
  const rule = prediction.values.rule!
  const pinned = reason('pinned', { rule, node: allowed[0]! })
  return [...reasons, reasons.length > 0 ? pinned : { ...pinned, repair: `ha group set ${rule} restricted:false` }]
}

function findRepair(facts: WhyFacts, { code, isReplicable, values: { key } }: StartBlocker): string | undefined {
  if (code === 'ha-cdrom') return `${commandFor(facts, 'cdrom')} eject drive:${key}`
  return code === 'ha-local-disk' && !isReplicable ? `${commandFor(facts, 'disk move')} ${key}` : undefined
}

function isOffline({ nodes }: WhyFacts, nodeName: string): boolean {
  return nodes.some(({ name, online }) => name === nodeName && !online)
}
