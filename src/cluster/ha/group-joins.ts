/** Plans the part of `ha add web1 guests:db1 group:prod` that concerns guests which HA manages already. */
import { UserError } from '../../core/errors.ts'
import type { GuestFacts } from '../guests/guest.ts'
import type { HaSnapshot } from '../guests/ha-state.ts'
import type { HaChange } from './changes.ts'
import { isStartedState } from './cluster-model.ts'
import { isInError } from './config-plan.ts'
import { changeResource, failbackAfterJoining, type NodeGroup } from './groups.ts'

/** A guest that HA manages already, and that only joins the group. */
export interface Join {
  sid: string
  node: string
  failback: boolean
  isMember: boolean
  isStarted: boolean
  change: HaChange
}

/** @throws UserError `ha-error-first` */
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
