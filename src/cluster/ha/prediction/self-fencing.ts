/**
 * Warns that guests on other nodes would go down too if losing one node cost the cluster its quorum.
 *
 * A node that runs HA guests resets itself after a minute without quorum ("self-fencing"). That stops all its guests,
 * including those that HA doesn't manage.
 */
import { isSwitchedOff } from '../../../core/evidence/guest-condition.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { interpolate } from '../../../core/language.ts'
import type { Strings } from '../../../core/ports.ts'
import { disarmedState, type HaSnapshot } from '../../guests/ha-state.ts'
import { joinGuestNames } from '../../guests/selection.ts'
import { listOwnParts, type OwnLocation } from '../../hosts/own-place.ts'
import type { NodeStop } from '../node-stop.ts'

/**
 * Returns a warning that lists those nodes and guests, and a second if Quorum itself runs there. Empty if none apply.
 */
export function warnOfSelfFencing(
  { impact, objections }: Pick<NodeStop, 'impact' | 'objections'>,
  ha: HaSnapshot,
  own: OwnLocation,
  strings: Strings,
): string[] {
  if (!objections.includes('quorum-lost') || disarmedState(ha) !== undefined) return []

  const nodes = listUpNodes(ha.nodes).filter(
    (name) => name !== impact.node && ha.guests.some(({ node, haState }) => node === name && haState === 'started'),
  )
  const guests = ha.guests.filter((guest) => nodes.includes(guest.node) && !isSwitchedOff(guest))
  if (guests.length === 0) return []

  const { selfFencing, livesBot } = strings.ha.impact.card
  const warning = interpolate(selfFencing, { nodes: nodes.join(', '), guests: joinGuestNames(guests, strings) })
  return nodes.some((node) => listOwnParts(own, node).length > 0) ? [warning, livesBot] : [warning]
}
