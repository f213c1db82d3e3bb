/**
 * Decides the outcome for one guest when its node fails or is shut down, and gives the reason as the key of a text.
 *
 * This file checks whether HA acts at all: that takes quorum, a working manager, and a guest that HA manages. If it
 * does, predict-placement.ts says where the guest ends.
 */
import { hasGap } from '../../../core/evidence/ha-protection.ts'
import { hasSecondNode } from '../../../core/evidence/second-node.ts'
import { vmidOfSid } from '../../guests/ha-state.ts'
import { findHaObstacle } from '../../guests/site-advice.ts'
import { findUnfamiliarRule, listSeparatedSids } from '../affinity.ts'
import { type ClusterModel, isStartedState, type ManagedGuest, type ModelGuest } from '../cluster-model.ts'
import type { Prediction } from './impact.ts'
import { indexModel } from './model-index.ts'
import { type GuestResult, type NodeFailure, toTargetFields } from './node-failure.ts'
import { predictPlacement } from './predict-placement.ts'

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
function predict(model: ClusterModel, guest: ModelGuest, failure: NodeFailure): GuestResult {
  const managed = indexModel(model).managedBySid.get(guest.sid)
  const isIgnored = managed?.wanted === 'ignored'

  if (!guest.running && (!managed || isIgnored)) return { outcome: 'off', code: 'is-off' }
  if (isIgnored) return { outcome: 'down', code: 'ignored' }
  if (!managed) return predictUnmanaged(model, guest)

  if (managed.state === 'error') return { outcome: 'down', code: 'in-error' }

  const { protection } = managed
  if (protection?.verdict === 'unknown') return { outcome: 'unknown', code: 'ha-unknown', reason: protection.reason }

  const shouldRun = isStartedState(managed.wanted)
  if (!shouldRun && !guest.running) return predictStopped(model, managed, failure)

  if (model.disarmed) return { outcome: 'down', code: 'disarmed' }
  if (hasGap(protection, 'no-manager')) return { outcome: 'down', code: 'no-manager' }
  if (managed.state === 'freeze') return { outcome: 'waits', code: 'is-frozen' }
  if (managed.node === undefined) return { outcome: 'down', code: 'not-taken' }
  // The guest still runs, but its requested state is no longer `started`. HA will stop it, so treat it as stopped.
  if (!shouldRun) return predictStopped(model, managed, failure)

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

function predictUnmanaged({ nodes }: ClusterModel, { onBoot, startBlockers }: ModelGuest): GuestResult {
  const result: GuestResult = onBoot ? { outcome: 'waits', code: 'not-ha-boots' } : { outcome: 'down', code: 'not-ha' }
  const haObstacle = findHaObstacle(nodes, startBlockers)
  return haObstacle ? { ...result, haObstacle } : result
}

/** HA moves a stopped guest as well, so that it can be started there. */
function predictStopped(model: ClusterModel, { sid, node }: ManagedGuest, failure: NodeFailure): GuestResult {
  const isHaWorking = (failure.quorum === 'kept' || failure.quorum === 'assumed') && !model.disarmed
  const isMoved = isHaWorking && node !== undefined && !findUnfamiliarRule(model.affinities, sid)
  const targets = isMoved ? (failure.afterLoss.get(sid)?.firstChoices ?? []) : []
  return { outcome: 'off', code: 'is-off', ...toTargetFields(targets) }
}

/** Returns an unknown outcome if the rounds that were played cannot be trusted for this guest. */
function findDoubt(model: ClusterModel, sid: string, failure: NodeFailure): GuestResult | undefined {
  const { affinities, nodes } = model

  // The cluster's list and the manager name different nodes for a moment while a guest moves.
  if (indexModel(model).managedBySid.get(sid)?.node !== failure.node) return { outcome: 'unknown', code: 'is-moving' }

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
