/**
 * Finds the guests that an incident has left on other nodes, and offers to move them back (failback).
 *
 * When pve1 fails, HA restarts its guests elsewhere, and they may stay there after pve1 is back. The incident remembers
 * where each of them was running before.
 */
import type { Step } from '../../../cluster/ha/prediction/dead-node-step.ts'
import { interpolate } from '../../../core/language.ts'
import type { Strings } from '../../../core/ports.ts'
import { type AffectedGuest, type Incident, isActive } from '../incidents.ts'
import { isNodeOrClusterFailure } from '../outage.ts'

/** A guest that was running on `from` when the incident began, and was last seen on a different `node`. */
export interface DisplacedGuest extends AffectedGuest {
  from: string
  node: string
}

const isDisplaced = (guest: AffectedGuest): guest is DisplacedGuest =>
  guest.from !== undefined && guest.node !== undefined && guest.from !== guest.node

/** Lists the guests that a node or cluster failure has displaced. In other incidents, any move was intentional. */
export const listDisplacedGuests = (incident: Incident): DisplacedGuest[] =>
  isNodeOrClusterFailure(incident) ? incident.affected.filter(isDisplaced) : []

export const failbackLineOf = ({ id }: Incident): string => `ha failback ${id}`

/**
 * Returns the failback button for a resolved incident, or `undefined` if there is nothing to move. There is no button
 * either if a user resolved the incident while a problem, such as the offline node, is still active.
 */
export function suggestFailback(incident: Incident, strings: Strings): Step | undefined {
  const guests = listDisplacedGuests(incident).filter(({ isDeleted }) => !isDeleted)
  if (guests.length === 0 || incident.problems.some(isActive)) return undefined

  const { toNode, toNodes } = strings.incidents.failback
  const hasOneHome = guests.every(({ from }) => from === guests[0]!.from)
  const label = interpolate(hasOneHome ? toNode : toNodes, { count: guests.length, node: guests[0]!.from })
  return { line: failbackLineOf(incident), label }
}
