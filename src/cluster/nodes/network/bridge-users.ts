/**
 * Finds the guests that depend on one of a node's network interfaces, so that `node network` can warn about them or
 * reject the change.
 *
 * Proxmox lets you remove a bridge that guests still use. Their links go down and their next start fails. A guest also
 * depends on everything below its bridge, such as a VLAN, a bond and the bond's ports. No API call lists the users of a
 * bridge, so we read the guests' configurations, including those of stopped guests.
 */

import { joinFirstNames } from '../../../core/cards/name-list.ts'
import { UserError } from '../../../core/errors.ts'
import { readResources } from '../../../core/guests/find.ts'
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import { describeReason, type Reason } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Guest, Proxmox } from '../../../proxmox/port.ts'
import { createConfigReader } from '../../guests/config/config-reader.ts'
import { parseNics } from '../../guests/config/nics.ts'
import { guestTitle } from '../../guests/guest.ts'
import { withLowerInterfaces } from './network.ts'
import type { NodeNetwork } from './network-plan.ts'

const texts = defineTexts({
  en: {
    users: 'These guests on {node} depend on {iface}, and can lose their network: {guests}.',
    sdn: 'These guests on {node} use other networks, such as those of SDN, which may depend on {iface}: {guests}.',
    elsewhere: 'HA could no longer start these guests on {node}, because they use {iface}: {guests}.',
    unread: 'Whether these guests depend on {iface} is unknown: {guests}. Reason: {reason}',
  },
  es: {
    users: 'Estos guests de {node} dependen de {iface} y pueden quedarse sin red: {guests}.',
    sdn: 'Estos guests de {node} usan otras redes, como las de SDN, que pueden depender de {iface}: {guests}.',
    elsewhere: 'HA ya no podría iniciar estos guests en {node}, porque usan {iface}: {guests}.',
    unread: 'No se sabe si estos guests dependen de {iface}: {guests}. Motivo: {reason}',
  },
})

/** The bridges that each guest uses (`read`), and the guests whose configuration we couldn't get (`unread`). */
export interface GuestBridges {
  read: { guest: Guest; bridges: string[] }[]
  unread: { guest: Guest; reason: Reason }[]
  /** Set if the guest list may be incomplete, to the reason why. */
  hiddenReason: Reason | undefined
}

export async function readGuestBridges(
  proxmox: Proxmox,
  isWanted: (guest: Guest) => boolean,
  options: { signal?: AbortSignal } = {},
): Promise<GuestBridges> {
  const { guests, nodes, hidden = [] } = await readResources(proxmox, options.signal)
  const hiddenReason = hidden.find(({ list }) => list === 'guests')?.reason
  const result: GuestBridges = { read: [], unread: [], hiddenReason }

  const readConfig = createConfigReader(proxmox, nodes, options)
  await requestEach(guests.filter(isWanted), async (guest) => {
    const config = await readConfig(guest)
    if (!config.isKnown) result.unread.push({ guest, reason: config.reason })
    else result.read.push({ guest, bridges: parseNics(config.value).flatMap(({ bridge }) => bridge ?? []) })
  })
  return result
}

function formatGuestNames(entries: readonly { guest: Guest }[], language: Language): string {
  const guests = entries.map(({ guest }) => guest).sort((a, b) => a.vmid - b.vmid)
  return joinFirstNames(guests.map(guestTitle), language)
}

/**
 * Throws unless we can confirm that no guest on the node uses the bridge.
 * @throws UserError `network-bridge-used`, or `network-guests-unread` if we can't tell.
 */
export function refuseUsedBridge(
  { read, unread, hiddenReason }: GuestBridges,
  { node, iface }: { node: string; iface: string },
  language: Language,
): void {
  const users = read.filter(({ guest, bridges }) => guest.node === node && bridges.includes(iface))
  if (users.length > 0)
    throw new UserError('network-bridge-used', { node, iface, guests: formatGuestNames(users, language) })

  const unreadHere = unread.filter(({ guest }) => guest.node === node)
  const reason = unreadHere[0]?.reason ?? hiddenReason
  if (!reason) return

  const subjects = unreadHere.length > 0 ? formatGuestNames(unreadHere, language) : node
  throw new UserError('network-guests-unread', { node, iface, subjects, reason: describeReason(reason, language) })
}

/** Returns the warnings to show before the interface is removed or changed in a way that affects its traffic. */
export function describeAffectedGuests(
  { read, unread }: GuestBridges,
  networks: readonly NodeNetwork[],
  { iface, isBridgeRemoval, language }: { iface: string; isBridgeRemoval: boolean; language: Language },
): string[] {
  const strings = texts[language]
  const warnings: string[] = []

  for (const { node, interfaces } of networks) {
    // A bridge that the node doesn't list may be an SDN network, whose dependencies we can't see.
    const isUnlisted = (bridge: string): boolean => !interfaces.some((entry) => entry.iface === bridge)
    const onNode = read.filter(({ guest }) => guest.node === node)
    // `users` depend on the interface, and `sdn` may. `elsewhere` use the removed bridge, and may be on any node.
    const groups = {
      users: onNode.filter(({ bridges }) => withLowerInterfaces(interfaces, bridges).has(iface)),
      sdn: onNode.filter(({ bridges }) => bridges.some(isUnlisted)),
      elsewhere: isBridgeRemoval ? read.filter(({ bridges }) => bridges.includes(iface)) : [],
    }
    for (const key of ['users', 'sdn', 'elsewhere'] as const) {
      if (groups[key].length === 0) continue
      warnings.push(interpolate(strings[key], { node, iface, guests: formatGuestNames(groups[key], language) }))
    }
  }

  if (unread[0]) {
    const reason = describeReason(unread[0].reason, language)
    warnings.push(interpolate(strings.unread, { iface, guests: formatGuestNames(unread, language), reason }))
  }
  return warnings
}
