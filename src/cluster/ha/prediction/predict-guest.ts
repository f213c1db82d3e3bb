/**
 * Predicts the outcome for one guest when its node fails or is shut down. The result has a reason `code`, such as
 * `no-quorum`, which is the key of the sentence shown to the user.
 *
 * This file checks whether HA would act at all, which requires quorum, a working HA manager and a guest that HA
 * manages. If it would, `predict-placement.ts` works out where the guest ends up.
 */

import { hasGap } from '../../../core/evidence/ha-protection.ts'
import { hasSecondNode } from '../../../core/evidence/second-node.ts'
import { isStartedState, vmidOfSid } from '../../guests/ha-state.ts'
import { findHaObstacle } from '../../guests/site-advice.ts'
import { findUnfamiliarRule, listSeparatedSids } from '../affinity.ts'
import type { ClusterModel, ManagedGuest, ModelGuest } from '../cluster-model.ts'
import type { Prediction } from './impact.ts'
import { indexModel } from './model-index.ts'
import { type GuestResult, type NodeFailure, toTargetFields } from './node-failure.ts'
import { predictPlacement } from './predict-placement.ts'

/** Returns the full prediction for a guest, including the `values` for the placeholders in its reason. */
export function predictGuest(model: ClusterModel, guest: ModelGuest, failure: NodeFailure): Prediction {
  const { sid, name, node } = guest
  const result = predictOutcome(model, guest, failure)

  const values: Prediction['values'] = { node, guest: vmidOfSid(sid), ...result.values }
  // `assumed` means that quorum depends on a QDevice vote that we couldn't confirm.
  if (result.outcome === 'moves' && failure.quorum === 'assumed') result.needsQdevice = true
  if (result.to !== undefined) values.to = result.to
  return { sid, name, from: node, ...result, values }
}

/**
 * Returns the outcome for the first condition that applies. The checks are, in order:
 *
 * 1. The guest: is it managed by HA, in a usable state and supposed to run?
 * 2. HA: is it armed, does it have a manager, and has it picked up the guest?
 * 3. The cluster: does the shutdown policy move guests, and do the other nodes keep quorum?
 * 4. The simulation: can we trust it for this guest, and where did it put the guest?
 */
function predictOutcome(model: ClusterModel, guest: ModelGuest, failure: NodeFailure): GuestResult {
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
  // The HA manager only records a node for a guest once it has picked the guest up.
  if (managed.node === undefined) return { outcome: 'down', code: 'not-taken' }
  // The guest still runs, but its requested state is no longer `started`. HA will stop it, so treat it as stopped.
  if (!shouldRun) return predictStopped(model, managed, failure)

  const { action } = failure
  if (action === 'freeze') return { outcome: 'waits', code: 'frozen', values: { policy: model.policy } }
  if (!hasSecondNode(model.nodes)) return { outcome: 'waits', code: 'only-node' }
  if (failure.quorum === 'lost') return { outcome: 'down', code: 'no-quorum' }
  if (model.votesUnread) return { outcome: 'unknown', code: 'votes-unread', reason: model.votesUnread }
  if (failure.quorum === 'unknown') return { outcome: 'unknown', code: 'quorum-unknown' }

  // A migration needs this node's HA service (LRM) to work, while a recovery only needs the target's.
  if (action === 'migrate' && hasGap(protection, 'dead-lrm'))
    return { outcome: 'down', code: 'dead-lrm', values: { dead: failure.node } }
  return findUncertainty(model, guest.sid, failure) ?? predictPlacement(model, guest, failure)
}

/** A guest without HA only comes back if it starts at boot. `haObstacle` says why `ha add` wouldn't protect it. */
function predictUnmanaged({ nodes }: ClusterModel, { onBoot, startBlockers }: ModelGuest): GuestResult {
  const result: GuestResult = onBoot ? { outcome: 'waits', code: 'not-ha-boots' } : { outcome: 'down', code: 'not-ha' }
  const haObstacle = findHaObstacle(nodes, startBlockers)
  return haObstacle ? { ...result, haObstacle } : result
}

/** Predicts the outcome for a stopped HA guest. HA moves these too, so that they can be started on the new node. */
function predictStopped(model: ClusterModel, { sid, node }: ManagedGuest, failure: NodeFailure): GuestResult {
  const isHaWorking = (failure.quorum === 'kept' || failure.quorum === 'assumed') && !model.disarmed
  const isMoved = isHaWorking && node !== undefined && !findUnfamiliarRule(model.affinities, sid)
  const targets = isMoved ? (failure.afterLoss.get(sid)?.firstChoices ?? []) : []
  return { outcome: 'off', code: 'is-off', ...toTargetFields(targets) }
}

/** Returns an `unknown` outcome if the simulation can't be trusted for this guest, and `undefined` otherwise. */
function findUncertainty(model: ClusterModel, sid: string, failure: NodeFailure): GuestResult | undefined {
  const { affinities, nodes } = model

  // While a guest moves, the cluster's guest list and the HA manager briefly disagree about its node.
  if (indexModel(model).managedBySid.get(sid)?.node !== failure.node) return { outcome: 'unknown', code: 'is-moving' }

  // A rule with settings that we don't recognize could send the guest anywhere.
  const rule = findUnfamiliarRule(affinities, sid)
  if (rule)
    return { outcome: 'unknown', code: 'rule-unknown', values: { rule: rule.name, keys: rule.unknownKeys.join(', ') } }

  // If a guest that must stay apart from this one is on another failed node, both may compete for the same target. The
  // winner depends on which node HA fences first, which we can't know.
  for (const otherSid of listSeparatedSids(affinities, sid)) {
    const { node, state = '' } = indexModel(model).managedBySid.get(otherSid) ?? {}
    const isOnFailedNode = node !== failure.node && nodes.some(({ name, online }) => name === node && !online)
    if (isOnFailedNode && ['started', 'fence'].includes(state))
      return { outcome: 'unknown', code: 'order-unknown', values: { other: node! } }
  }
  return undefined
}
