/**
 * Works out the answer of the `why` command, such as "its node pve1 is offline and being fenced". It turns the facts
 * about a guest into a list of reason codes, whose texts are in `texts.ts`.
 *
 * Proxmox shows a guest's state but not the cause. Most causes lie in high availability (HA), where a manager (the CRM)
 * decides what should run where, and a service on each node (the LRM) carries that out. For example, the manager's
 * state `fence` means that it's waiting to be sure that a failed node is off, and `recovery` means that it hasn't found
 * a new node yet.
 *
 * When an `explain…` function returns `undefined`, it found no explanation and the caller tries the next one.
 */
import { isPauseTask, isSwitchedOff, judgeGuest } from '../../../core/evidence/guest-condition.ts'
import {
  type HaVerdict,
  hasGap,
  isHaMoving,
  judgeHa,
  type Protection,
  protectionOf,
  secondsSinceManagerUpdate,
  silentAfterSeconds,
} from '../../../core/evidence/ha-protection.ts'
import { listAbsentNodes } from '../../../core/evidence/node-liveness.ts'
import { vmidOfSid } from '../../guests/ha-state.ts'
import { findHaObstacle } from '../../guests/site-advice.ts'
import { findBlocker } from '../../guests/start-blockers.ts'
import type { Stranding } from '../../guests/stranded/stranded.ts'
import { restrictToNodesLine } from '../failover/restricted-group.ts'
import { hasNoTarget } from '../prediction/codes.ts'
import { reason, type WhyReason } from './reason.ts'
import { findHaEntry, type HaStatusEntry, type WhyFacts, type WhyGuest } from './why-facts.ts'
import { commandFor, explainFailover } from './why-failover.ts'
import { explainLeavingMaintenance, explainNoTarget, explainPlacement } from './why-node.ts'

/**
 * Returns the reasons for a guest's state and node, or an empty list if nothing explains them. In order, they are:
 *
 * 1. Disks that the running guest can't reach.
 * 2. A problem with its process, such as being paused.
 * 3. The first explanation found in the cluster's state (no quorum, HA disarmed), the guest's HA state, or its rules.
 * 4. A backup or Quorum job that is working on it, which may replace some of the above.
 * 5. Other problems, such as a lock or a failed task.
 *
 * A stranded guest only gets that reason and its lock, because the rest follows from it or assumes that the guest's
 * disks are on its node.
 */
export function findReasons(facts: WhyFacts): WhyReason[] {
  if (facts.stranding && hasQuorum(facts)) return [...explainStranding(facts, facts.stranding), ...explainLock(facts)]

  const conditionReasons = explainCondition(facts)
  const haReasons =
    explainCluster(facts) ?? explainHaState(facts) ?? (conditionReasons.length > 0 ? [] : explainPlacement(facts))
  const mainReasons = withQuorumJob(facts, withBackup(facts, [...conditionReasons, ...haReasons]))
  return [...explainLostDisks(facts), ...mainReasons, ...listAdditionalReasons(facts, mainReasons)]
}

const hasQuorum = ({ entries }: WhyFacts): boolean => entries.every(({ type, quorate }) => type !== 'quorum' || quorate)

function explainStranding(facts: WhyFacts, { lacks, key, storage }: Stranding): WhyReason[] {
  const { node } = facts.guest!
  const stranded = reason(lacks === 'storage' ? 'stranded-storage' : 'stranded-disk', { node, key, storage })
  const target = facts.manager?.services[facts.sid]?.target
  return target === undefined ? [stranded] : [stranded, reason('move-fails', { node, target })]
}

/** Reasons that would be misleading while a backup is what keeps the guest from running. */
const reasonsReplacedByBackup: readonly WhyReason['code'][] = [
  'off-unmanaged',
  'stopped-by',
  'stopped-without-task',
  'went-down-with-node',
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

/** Appends the reason for a running backup. It goes last, because a reason such as HA's `error` outlasts the backup. */
function withBackup({ guest }: WhyFacts, reasons: WhyReason[]): WhyReason[] {
  if (!guest?.backup) return reasons
  // `in-backup` means that the guest is off or paused during the backup. Otherwise, just mention the backup.
  if (judgeGuest(guest) !== 'in-backup') return [...reasons, reason('backup-runs')]
  return [...reasons.filter(({ code }) => !reasonsReplacedByBackup.includes(code)), explainBackup(guest)]
}

/** Reasons that would be misleading if a Quorum job has stopped the guest. */
const reasonsReplacedByJob: readonly WhyReason['code'][] = [
  'off-unmanaged',
  'stopped-by',
  'stopped-without-task',
  'went-down-with-node',
  'never-started',
]

/** Appends the sentence about a Quorum job that is working on the guest or has stopped it (`ownAct`), if any. */
function withQuorumJob({ ownAct }: WhyFacts, reasons: WhyReason[]): WhyReason[] {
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

/** Explains a guest whose process exists but isn't working, such as a paused VM. HA considers such a guest running. */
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

/**
 * Reports the unreachable disks of a running guest. Proxmox shows it as running although it's blocked on those disks.
 */
function explainLostDisks({ guest, lost = [] }: WhyFacts): WhyReason[] {
  if (guest?.status !== 'running') return []
  return lost.map(({ key, storage }) => reason('disk-lost', { key, storage, node: guest.node }))
}

/**
 * Returns the reasons that make the guest's HA state irrelevant: the guest doesn't exist, the cluster has no quorum, HA
 * doesn't manage the guest, or HA itself isn't working.
 */
function explainCluster(facts: WhyFacts): WhyReason[] | undefined {
  const { sid, guest, entries } = facts
  const entry = findHaEntry(facts)
  if (!guest && entry?.state !== 'deleting') return [reason('no-guest', { sid })]

  const quorum = entries.find(({ type }) => type === 'quorum')
  if (quorum && !quorum.quorate) return [reason('no-quorum', { node: quorum.node })]

  // Without an entry in the HA status, HA doesn't manage the guest.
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

/** Explains a running guest that HA doesn't manage, including any obstacle to adding it to HA. */
function explainRunning({ nodes, startBlockers = [] }: WhyFacts, node: string): WhyReason {
  const obstacle = findHaObstacle(nodes, startBlockers)
  return reason(obstacle ? reasonByObstacle[obstacle] : 'runs-unmanaged', { node })
}

/** Explains from its last task, or from an incident, why a guest that HA doesn't manage is stopped. */
function explainStopped({ lastTask, lastFailed, hasFailedStart, lostNode }: WhyFacts, node: string): WhyReason {
  if (hasFailedStart && lastFailed && lastFailed.stoppedBy === undefined) return explainFailure(lastFailed)
  // Check the incident before the last task. That task may be an earlier migration, or the stop that the node's own
  // shutdown began, and neither says that the guest went down with its node.
  if (lostNode !== undefined) return reason('went-down-with-node', { node: lostNode })
  if (!lastTask) return reason('off-unmanaged', { node })

  // Task types start with `qm` for VMs and `vz` for containers, so `qmstop` and `vzstop` both give `stop`.
  const action = /^(?:qm|vz)(.+)$/.exec(lastTask.type)?.[1]
  switch (action) {
    case 'stop':
    case 'shutdown':
      return reason('stopped-by', { type: lastTask.type, node: lastTask.node, user: lastTask.user })
    // These tasks don't stop a guest, so unless a user cancelled the task, something else must have stopped it.
    case 'start':
    case 'resume':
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

  // If all HA services died together, no timestamp is newer than the manager's and `seconds` stays low, so check this
  // too.
  return manager.verdict === 'silent' ? [reason('master-dead', { node: master.node })] : undefined
}

/**
 * Explains the guest's HA state, or returns `undefined` if there is nothing special about it. `entry.state` is the
 * state that Proxmox displays, and `crmState` is the HA manager's internal one.
 */
function explainHaState(facts: WhyFacts): WhyReason[] | undefined {
  const entry = findHaEntry(facts)!
  const { node } = entry
  const crmState = entry.crmState ?? entry.state ?? ''

  if (entry.state === 'queued') return [...explainTemplate(facts), reason('queued')]
  if (entry.state === 'clearing error flag') return [reason('clearing', { node })]
  if (crmState === 'error') return [...explainTemplate(facts), explainError(facts)]

  if (crmState === 'freeze') return [reason(isOffline(facts, node) ? 'frozen-node-gone' : 'frozen', { node })]

  // If the guest's node has failed, the prediction lets us report a missing target before HA has looked for one.
  const findsNoNode = isOffline(facts, node) && facts.prediction !== undefined && hasNoTarget(facts.prediction)
  if (crmState === 'recovery' || findsNoNode) return [explainNoTarget(facts, node)]
  if (crmState === 'fence') return [reason('fencing', { node })]

  const guestNode = facts.guest?.node ?? node
  if (isOffline(facts, guestNode) && crmState !== 'stopped') return [reason('node-offline', { node: guestNode })]

  if (isHaMoving(crmState)) return [...explainLeavingMaintenance(facts, node), explainMove(facts, node, crmState)]

  return explainPowerState(facts, entry, crmState)
}

/**
 * Explains a move by HA. Proxmox refuses to migrate a locked guest, or to a node without its storage, before it starts
 * a task. HA then stays in the same state and tries again, forever.
 */
function explainMove(facts: WhyFacts, node: string, how: string): WhyReason {
  const { sid, guest, affinities, nodes, startBlockers = [] } = facts
  const target = facts.manager?.services[sid]?.target ?? '?'
  const lacksStorage = (name: string): boolean =>
    startBlockers.some((blocker) => blocker.code === 'ha-storage' && !blocker.isOutage && findBlocker([blocker], name))
  if (!lacksStorage(target)) return reason(guest?.isLockStale ? 'move-fails' : 'moving', { node, target, how })

  const fitNodes = nodes.map(({ name }) => name).filter((name) => !findBlocker(startBlockers, name))
  return {
    ...reason('move-fails', { node, target }),
    repair: restrictToNodesLine(affinities, vmidOfSid(sid), fitNodes),
  }
}

function explainPowerState(facts: WhyFacts, entry: HaStatusEntry, crmState: string): WhyReason[] | undefined {
  const { node } = entry
  if (entry.state === 'stopping' || crmState === 'request_stop') return [reason('stopping', { node })]
  if (entry.state === 'disabled') return [reason('off-disabled', { node })]

  const requestedState = facts.resource?.state ?? entry.requestState
  if (crmState === 'stopped' && requestedState === 'stopped') return [reason('off-as-wanted', { node })]

  // If the manager's state is still `stopped` here, a start was requested and the manager hasn't acted on it yet.
  const isStarting = entry.state === 'starting' || crmState === 'request_start' || crmState === 'stopped'
  if (isStarting) return [...explainTemplate(facts), explainStart(facts, node)]
  return undefined
}

function explainTemplate({ guest }: WhyFacts): WhyReason[] {
  return guest?.template ? [reason('template')] : []
}

/**
 * Explains the HA state `error`. The API gives no cause, but we can infer two: a move outside HA, and failed starts.
 */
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

/** Returns other problems that are worth mentioning, even if they don't cause the guest's current state. */
function listAdditionalReasons(facts: WhyFacts, mainReasons: readonly WhyReason[]): WhyReason[] {
  if (mainReasons.some(({ code }) => code === 'no-guest' || code === 'no-quorum')) return []

  const { sid, ignored, lastFailed } = facts

  // List the lock first, because Proxmox rejects the other fixes while the guest is locked.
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

function isOffline({ nodes }: WhyFacts, nodeName: string): boolean {
  return nodes.some(({ name, online }) => name === nodeName && !online)
}
