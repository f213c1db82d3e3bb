/**
 * Judges a node's bridges and SDN vnets for the network cards of a new guest. Proxmox creates the guest whatever they
 * are, and only its start fails.
 */
import type { CommonPlanContext } from '../../../core/command.ts'
import { interpolate } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { GuestNetwork } from '../../../proxmox/port.ts'
import { printOptions } from '../config/grammar.ts'
import type { Nic } from '../config/nics.ts'
import { type Connection, canConnect, describeNic } from '../network.ts'

/** Empty if they are unknown. Proxmox also lists none to a token without `SDN.Audit`. */
const readNetworks = ({ proxmox, signal }: CommonPlanContext, node: string): Promise<GuestNetwork[]> =>
  bestEffort(proxmox.guestNetworks(node, { signal, wait: 'probe' }), 'no card says that the guest can start', [])

/** Whether a node is known to take the cards that the guest would get there. */
export const createNetworkTest =
  (context: CommonPlanContext, listCards: (networks: GuestNetwork[]) => readonly Connection[]) =>
  async (node: string): Promise<boolean> => {
    const networks = await readNetworks(context, node)
    return listCards(networks).every((card) => canConnect(networks, card))
  }

/** For a copy that stays stopped, whose cards can still be changed. */
export async function warnOfUnfitCards(
  context: CommonPlanContext,
  node: string,
  cards: readonly Nic[],
): Promise<Field[]> {
  const strings = context.services.strings[context.caller.language]
  const networks = cards.length > 0 ? await readNetworks(context, node) : []
  const unfit = cards.filter((card) => !canConnect(networks, card))
  if (networks.length === 0 || unfit.length === 0) return []

  const lines = unfit.map(({ key, bridge, vlan }) => {
    const network = describeNic(printOptions({ bridge, tag: vlan }), strings)
    return interpolate(strings.newGuest.unfitCard, { key, network, node })
  })
  return [{ name: strings.newGuest.cannotStart, value: lines.join('\n'), tone: 'warning' }]
}
