/**
 * Finds the guests that an incident has left on other nodes, and offers to move them back (failback).
 *
 * When pve1 fails, Proxmox's high availability restarts its guests elsewhere, and they can stay there after pve1 has
 * returned. The incident remembers where each one ran before.
 */
import { interpolate } from '../../../core/language.ts'
import { type Action, runAction } from '../../../core/message.ts'
import type { Strings } from '../../../core/ports.ts'
import { type AffectedGuest, type Incident, isActive } from '../incidents.ts'
import { followsGuests } from '../outage.ts'

/** A guest that ran on `from` when the incident began, and was last seen on `node`. */
export interface DisplacedGuest extends AffectedGuest {
  from: string
  node: string
}

const isDisplaced = (guest: AffectedGuest): guest is DisplacedGuest =>
  guest.from !== undefined && guest.node !== undefined && guest.from !== guest.node

/** Only the failure of a node or of the cluster displaces guests. In other incidents somebody has wanted the move. */
export const listDisplacedGuests = (incident: Incident): DisplacedGuest[] =>
  followsGuests(incident) ? incident.affected.filter(isDisplaced) : []

export const failbackLineOf = ({ id }: Incident): string => `ha failback ${id}`

/** The button of a resolved card. An incident that somebody has resolved while its node is still offline has none. */
export function suggestFailback(incident: Incident, strings: Strings): Action | undefined {
  const guests = listDisplacedGuests(incident).filter(({ isDeleted }) => !isDeleted)
  if (guests.length === 0 || incident.problems.some(isActive)) return undefined

  const { toNode, toNodes } = strings.incidents.failback
  const hasOneHome = guests.every(({ from }) => from === guests[0]!.from)
  const label = interpolate(hasOneHome ? toNode : toNodes, { count: guests.length, node: guests[0]!.from })
  return { id: runAction(failbackLineOf(incident)), label }
}
