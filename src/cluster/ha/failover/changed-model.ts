/**
 * Models the cluster as it will be after some changes to the HA configuration. This lets a command predict the effect
 * of node failures for a configuration that hasn't been written to Proxmox yet.
 */

import type { HaSnapshot } from '../../guests/ha-state.ts'
import { isStartedState } from '../../guests/ha-state.ts'
import { type Affinities, listLinkedSids } from '../affinity.ts'
import { areEqual, type HaChange, type RuleChange } from '../changes.ts'
import type { ClusterModel, ManagedGuest } from '../cluster-model.ts'
import type { MigrationFacts } from '../migration.ts'
import { applyChangesToModel, toEffectiveAffinities } from '../misplaced-guests.ts'

/**
 * Returns the HA IDs of the guests that are affected by `changes` and that HA is supposed to keep running.
 * @param pending the subset of `changes` that the snapshot doesn't include yet
 */
export function listStartedSids(
  snapshot: HaSnapshot,
  changes: readonly HaChange[],
  pending: readonly HaChange[],
): Set<string> {
  const states = new Map(snapshot.managed.map(({ sid, state }): [string, string] => [sid, state]))
  for (const { what, id, to } of pending) {
    if (what === 'resource') states.set(id, to?.state ?? 'removed')
  }

  const affectedSids = listAffectedSids(toEffectiveAffinities(snapshot, pending), changes)
  return new Set(affectedSids.filter((sid) => isStartedState(states.get(sid) ?? 'removed')))
}

/**
 * Lists the guests whose failover the changes can affect. These are the guests that the changes mention, followed by
 * all guests that together or apart rules link to them, directly or through other guests.
 * @param affinities the rules after the changes
 */
function listAffectedSids(affinities: Affinities, changes: readonly HaChange[]): string[] {
  const sids = new Set(changes.flatMap((change) => (change.what === 'resource' ? change.id : [])))
  for (const change of changes) {
    if (change.what === 'rule') for (const sid of listChangedMembers(change)) sids.add(sid)
    if (change.what !== 'group') continue

    const group = affinities.nodeAffinities.find(({ name }) => name === change.id)
    for (const sid of group?.sids ?? []) sids.add(sid)
  }

  return listLinkedSids(affinities, sids)
}

/**
 * Returns the HA IDs of the guests that a rule change affects. If a group (a `prefer` rule) only gains or loses guests,
 * these are just the added and removed ones. Otherwise they are all old and new members.
 */
export function listChangedMembers({ was, to }: RuleChange): string[] {
  const before = new Set(was?.sids)
  const after = new Set(to?.sids)
  const members = [...new Set([...after, ...before])]

  const onlyMembersChanged =
    was?.kind === 'prefer' && to !== null && areEqual({ ...was, sids: [] }, { ...to, sids: [] })
  return onlyMembersChanged ? members.filter((sid) => before.has(sid) !== after.has(sid)) : members
}

/**
 * Returns a model of the cluster after HA has applied the changes and started its guests, but before it migrates any.
 * @param readSids the guests whose configuration was fetched. All other guests are evaluated by the HA rules alone.
 */
export function modelChanges(
  facts: MigrationFacts,
  changes: readonly HaChange[],
  readSids: ReadonlySet<string>,
): ClusterModel {
  const model = applyChangesToModel(facts.model, facts.snapshot.ha, changes)
  const nodeBySid = new Map(model.guests.map(({ sid, node }) => [sid, node]))

  const managed = model.managed.map((resource) => assumeStarted(resource, nodeBySid.get(resource.sid)))
  const startedSids = new Set(managed.filter(({ state }) => state === 'started').map(({ sid }) => sid))
  const guests = model.guests.map((guest) => ({
    ...guest,
    running: guest.running || startedSids.has(guest.sid),
    startBlockers: readSids.has(guest.sid) ? guest.startBlockers : [],
  }))
  return { ...model, managed, guests }
}

/**
 * Returns the guest as already started if HA is about to start it. The HA manager needs a round or two to pick up a new
 * guest and start it, and an idle manager wakes up to do so.
 */
function assumeStarted(resource: ManagedGuest, guestNode: string | undefined): ManagedGuest {
  const { wanted, node, state = '' } = resource
  if (!isStartedState(wanted) || guestNode === undefined) return resource

  if (node === undefined)
    return { ...resource, node: guestNode, state: 'started', protection: { verdict: 'protected' } }
  return ['stopped', 'request_start'].includes(state) ? { ...resource, state: 'started' } : resource
}
