import type { StartBlocker } from '../prediction/start-blockers.ts'
import {
  entryOf,
  isOffline,
  masterSilence,
  type Reason,
  reason,
  silentAfterSeconds,
  type WhyFacts,
} from './why-facts.ts'
import { explainNode, explainNoTarget, leavingMaintenance } from './why-node.ts'

/**
 * Explains why a guest is in its state and on its node. Checked in this order, and the first that has an answer is the main
 * reason: the cluster (no quorum, HA disarmed…), the guest's HA state, the rules that chose its node. Further reasons
 * follow. Empty: unknown.
 */
export function whyOf(facts: WhyFacts): Reason[] {
  const decisive = explainCluster(facts) ?? explainState(facts) ?? explainNode(facts)
  return [...lostDisks(facts), ...decisive, ...additionalReasons(facts, decisive)]
}

/** Proxmox shows a guest as running although it is blocked because a disk cannot be reached. */
function lostDisks({ guest, lost = [] }: WhyFacts): Reason[] {
  if (guest?.status !== 'running') return []
  return lost.map(({ key, storage }) => reason('disk-lost', { key, storage, node: guest.node }))
}

/** Reasons that concern all guests, and those of guests that HA does not manage. */
function explainCluster(facts: WhyFacts): Reason[] | undefined {
  const { sid, guest, entries } = facts
  const entry = entryOf(facts)
  if (!guest && !entry) return [reason('no-guest', { sid })]
  const quorum = entries.find(({ type }) => type === 'quorum')
  if (quorum && !quorum.quorate) return [reason('no-quorum', { node: quorum.node })]
  if (!entry) return guest ? unmanaged(guest, facts) : undefined
  if (entry.state === 'deleting') return [reason('let-go')]
  if (entry.requestState === 'ignored') return [reason('ignored')]
  return disarmed(facts) ?? withoutManager(facts)
}

function unmanaged({ template, status, node }: NonNullable<WhyFacts['guest']>, facts: WhyFacts): Reason[] {
  if (template) return [reason('is-template')]
  if (isOffline(facts, node)) return [reason('node-offline', { node })]
  return [status === 'running' ? reason('runs-unmanaged', { node }) : explainStopped(facts, node)]
}

/** The last task tells who stopped a guest that HA does not manage. */
function explainStopped({ lastTask }: WhyFacts, node: string): Reason {
  if (!lastTask) return reason('off-unmanaged', { node })
  const { type } = lastTask
  if (/^(?:qm|vz)(?:stop|shutdown)$/.test(type))
    return reason('stopped-by', { type, node: lastTask.node, user: lastTask.user })
  if (/^(?:qm|vz)(?:start|reboot|reset)$/.test(type)) return reason('stopped-without-task')
  return reason(/^(?:qm|vz)(?:create|clone|restore)$/.test(type) ? 'never-started' : 'off-unmanaged', { node })
}

function disarmed({ entries }: WhyFacts): Reason[] | undefined {
  const fencing = entries.find(({ type }) => type === 'fencing')
  const mode = fencing?.resourceMode ?? ''
  if (fencing?.armedState === 'disarmed') return [reason('disarmed', { mode })]
  if (fencing?.armedState === 'disarming') return [reason('disarming', { mode })]
  return undefined
}

/** No HA manager is active, or it no longer updates its status. */
function withoutManager(facts: WhyFacts): Reason[] | undefined {
  const master = facts.entries.find(({ type }) => type === 'master')
  const queued = entryOf(facts)?.state === 'queued' ? [reason('queued')] : []
  if (!master) return [...queued, reason('no-master')]
  const seconds = masterSilence(facts.entries)
  return seconds > silentAfterSeconds ? [reason('master-silent', { node: master.node, seconds })] : undefined
}

/** Explains the HA manager's state of the guest. */
function explainState(facts: WhyFacts): Reason[] | undefined {
  const entry = entryOf(facts)!
  const { sid, guest, resource } = facts
  const { node } = entry
  const managed = facts.manager?.services[sid]
  const state = entry.crmState ?? entry.state ?? ''
  if (entry.state === 'queued') return [...templateReason(facts), reason('queued')]
  if (entry.state === 'clearing error flag') return [reason('clearing', { node })]
  if (state === 'error') return [...templateReason(facts), explainError(facts)]
  if (state === 'freeze') return [reason(isOffline(facts, node) ? 'frozen-node-gone' : 'frozen', { node })]
  if (state === 'fence') return [reason('fencing', { node })]
  if (state === 'recovery') return [explainNoTarget(facts, node)]
  if (isOffline(facts, guest?.node ?? node) && state !== 'stopped') {
    return [reason('node-offline', { node: guest?.node ?? node })]
  }
  if (state === 'migrate' || state === 'relocate' || state === 'request_start_balance') {
    return [...leavingMaintenance(facts, node), reason('moving', { node, target: managed?.target ?? '?', how: state })]
  }
  if (entry.state === 'stopping' || state === 'request_stop') return [reason('stopping', { node })]
  if (entry.state === 'disabled') return [reason('off-disabled', { node })]
  if (state === 'stopped' && (resource?.state ?? entry.requestState) === 'stopped') {
    return [reason('off-as-wanted', { node })]
  }
  if (entry.state === 'starting' || state === 'request_start' || state === 'stopped') {
    return [...templateReason(facts), explainStart(facts, node, guest?.status === 'running')]
  }
  return undefined
}

const templateReason = ({ guest }: WhyFacts) => (guest?.template ? [reason('template')] : [])

/** Three causes: it is on another node than HA expects, its start failed on too many nodes, or something the API does not tell. */
function explainError({ sid, manager, resource, guest, entries }: WhyFacts): Reason {
  const failed = manager?.services[sid]?.failedNodes ?? []
  const { maxRestart: restart = 1, maxRelocate: relocate = 1 } = resource ?? {}
  const node = entries.find((entry) => entry.sid === sid)?.node
  if (guest && node && guest.node !== node) return reason('wrong-node', { node, real: guest.node })
  return failed.length > relocate
    ? reason('gave-up', { nodes: failed.join(', '), restart, relocate })
    : reason('error', { nodes: failed.join(', ') })
}

function explainStart(facts: WhyFacts, node: string, isRunning: boolean): Reason {
  const { sid, manager } = facts
  const failed = manager?.services[sid]?.failedNodes ?? []
  if (failed.length > 0 && !isRunning) return reason('failed-starts', { nodes: failed.join(', '), node })
  const lrm = manager?.lrms[node]?.state
  const hasNoLock = lrm === 'wait_for_agent_lock' || lrm === 'lost_agent_lock'
  return reason(hasNoLock ? 'waits-for-lock' : 'starting', { node })
}

const reasonOfBlocker: Record<StartBlocker['code'], Reason['code']> = {
  'ha-template': 'is-template',
  'ha-local-disk': 'storage-lacking',
  'ha-cdrom': 'storage-lacking',
  'ha-storage': 'storage-lacking',
  'ha-no-replica': 'replica-lacking',
  'ha-host-file': 'device-lacking',
  'ha-passthrough': 'device-lacking',
  'ha-bridge': 'bridge-lacking',
  'ha-mapping': 'mapping-lacking',
  'ha-start-unknown': 'start-unknown',
}

/** An ignored rule, a storage or device that is missing on other nodes, a lock, a failed task. */
function additionalReasons(facts: WhyFacts, decisive: readonly Reason[]): Reason[] {
  const { sid, guest, ignored, startBlockers = [], lastFailed } = facts
  if (decisive.some(({ code }) => code === 'no-guest' || code === 'no-quorum')) return []
  const rules = ignored
    .filter(({ sids }) => sids.includes(sid))
    .map(({ rule, raw }) => ({ ...reason('rule-ignored', { rule }), raw }))
  const storages = entryOf(facts) ? startBlockers.map(({ code, values }) => reason(reasonOfBlocker[code], values)) : []
  const lock = guest?.lock === undefined ? [] : [reason('locked', { lock: guest.lock })]
  if (!lastFailed) return [...rules, ...storages, ...lock]
  const { type, node, cause = '', raw } = lastFailed
  return [...rules, ...storages, ...lock, { ...reason('last-failure', { type, node, cause }), raw }]
}
