/**
 * Finds the guests whose network depends on an interface of a node.
 *
 * Proxmox removes a bridge that guests use: their links go down, and their next start fails. A guest also depends on all
 * that is below its bridge, such as a VLAN, a bond and its ports. No call lists the users of a bridge, so the
 * configurations of the guests are read, also of those that are stopped.
 */

import { joinFirstNames } from '../../../core/cards/name-list.ts'
import { UserError } from '../../../core/errors.ts'
import { readResources } from '../../../core/guests/find.ts'
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import { describeReason, observe, type Reason, type Unobserved } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Guest, Proxmox } from '../../../proxmox/port.ts'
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

export interface GuestBridges {
  read: { guest: Guest; bridges: string[] }[]
  unread: { guest: Guest; reason: Reason }[]
  /** Why the list of guests may lack some. */
  hiddenReason: Reason | undefined
}

export async function readGuestBridges(
  proxmox: Proxmox,
  isWanted: (guest: Guest) => boolean,
  options: { signal?: AbortSignal } = {},
): Promise<GuestBridges> {
  const { guests, hidden = [] } = await readResources(proxmox, options.signal)
  const hiddenReason = hidden.find(({ list }) => list === 'guests')?.reason
  const result: GuestBridges = { read: [], unread: [], hiddenReason }

  // Each call to a node that does not answer takes seconds to fail, so its other guests are not tried.
  const failureByNode = new Map<string, Unobserved>()
  await requestEach(guests.filter(isWanted), async (guest) => {
    const config = failureByNode.get(guest.node) ?? (await observe(proxmox.guestConfig(guest, options)))
    if (config.isKnown) {
      result.read.push({ guest, bridges: parseNics(config.value).flatMap(({ bridge }) => bridge ?? []) })
      return
    }

    result.unread.push({ guest, reason: config.reason })
    if (config.reason.kind === 'no-answer' || config.reason.kind === 'offline') failureByNode.set(guest.node, config)
  })
  return result
}

function nameGuests(entries: readonly { guest: Guest }[], language: Language): string {
  const guests = entries.map(({ guest }) => guest).sort((a, b) => a.vmid - b.vmid)
  return joinFirstNames(guests.map(guestTitle), language)
}

/** @throws UserError `network-bridge-used`, or `network-guests-unread` if nothing shows that the bridge is unused */
export function refuseUsedBridge(
  { read, unread, hiddenReason }: GuestBridges,
  { node, iface }: { node: string; iface: string },
  language: Language,
): void {
  const users = read.filter(({ guest, bridges }) => guest.node === node && bridges.includes(iface))
  if (users.length > 0) throw new UserError('network-bridge-used', { node, iface, guests: nameGuests(users, language) })

  const unreadHere = unread.filter(({ guest }) => guest.node === node)
  const reason = unreadHere[0]?.reason ?? hiddenReason
  if (!reason) return

  const subjects = unreadHere.length > 0 ? nameGuests(unreadHere, language) : node
  throw new UserError('network-guests-unread', { node, iface, subjects, reason: describeReason(reason, language) })
}

/** The warnings of a plan that removes the interface, or changes how it carries traffic. */
export function describeAffectedGuests(
  { read, unread }: GuestBridges,
  networks: readonly NodeNetwork[],
  { iface, isBridgeRemoval, language }: { iface: string; isBridgeRemoval: boolean; language: Language },
): string[] {
  const strings = texts[language]
  const warnings: string[] = []

  for (const { node, interfaces } of networks) {
    const isUnlisted = (bridge: string): boolean => !interfaces.some((entry) => entry.iface === bridge)
    const onNode = read.filter(({ guest }) => guest.node === node)
    const groups = {
      users: onNode.filter(({ bridges }) => withLowerInterfaces(interfaces, bridges).has(iface)),
      sdn: onNode.filter(({ bridges }) => bridges.some(isUnlisted)),
      elsewhere: isBridgeRemoval ? read.filter(({ bridges }) => bridges.includes(iface)) : [],
    }
    for (const key of ['users', 'sdn', 'elsewhere'] as const) {
      if (groups[key].length === 0) continue
      warnings.push(interpolate(strings[key], { node, iface, guests: nameGuests(groups[key], language) }))
    }
  }

  if (unread[0]) {
    const reason = describeReason(unread[0].reason, language)
    warnings.push(interpolate(strings.unread, { iface, guests: nameGuests(unread, language), reason }))
  }
  return warnings
}
