/**
 * Plans the part of `ha add web1 guests:db1 group:prod` that applies to guests that HA already manages. Those don't
 * need to be added, and only join the group.
 */

import { UserError } from '../../core/errors.ts'
import type { GuestFacts } from '../guests/guest.ts'
import type { HaSnapshot } from '../guests/ha-state.ts'
import { isStartedState } from '../guests/ha-state.ts'
import type { HaChange } from './changes.ts'
import { isInError } from './config-plan.ts'
import { changeResource, failbackAfterJoining, type NodeGroup } from './groups.ts'

/** A guest that HA already manages and that joins the group. */
export interface Join {
  sid: string
  node: string
  failback: boolean
  /** Whether the guest is in the group already. */
  isMember: boolean
  isStarted: boolean
  change: HaChange
}

/**
 * Returns a `Join` for each of the guests that HA already manages, and skips the others.
 * @throws UserError `ha-error-first` if one of them is in HA's `error` state
 */
export function planJoins(
  snapshot: HaSnapshot,
  guests: readonly GuestFacts[],
  groups: readonly NodeGroup[],
  group: NodeGroup,
): Join[] {
  return guests.flatMap(({ sid, guest: { name, vmid, node } }) => {
    const resource = snapshot.managed.find((managed) => managed.sid === sid)
    if (!resource) return []
    if (isInError(snapshot, sid)) throw new UserError('ha-error-first', { name, guest: vmid })

    // With rules (Proxmox VE 9), the rule lists the guest and only its failback changes. Before, the guest names its
    // group.
    const failback = snapshot.rules ? failbackAfterJoining(resource, groups, group) : !group.nofailback
    const change = changeResource(snapshot, sid, snapshot.rules ? { failback } : { group: group.name })
    return {
      sid,
      node,
      failback,
      change,
      isMember: group.sids.includes(sid),
      isStarted: isStartedState(resource.state),
    }
  })
}
