/**
 * Checks whether a node has the bridges and SDN vnets that a new guest's network interfaces ("cards" here) need.
 * Proxmox doesn't check this when it creates the guest, so the problem would only show when the guest fails to start.
 */
import type { CommonPlanContext } from '../../../core/command.ts'
import { interpolate } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { GuestNetwork } from '../../../proxmox/port.ts'
import { printOptions } from '../config/grammar.ts'
import type { Nic } from '../config/nics.ts'
import { type Connection, canConnect, describeNic } from '../network.ts'

/**
 * Returns the node's networks, or `[]` if the request fails. Proxmox also returns none to a token without `SDN.Audit`.
 * Ignoring a failure is safe, because no message then claims that the guest can start.
 */
const readNetworks = ({ proxmox, signal }: CommonPlanContext, node: string): Promise<GuestNetwork[]> =>
  bestEffort(proxmox.guestNetworks(node, { signal, wait: 'probe' }), 'no card says that the guest can start', [])

/** Returns a function that tests whether a node is known to have a network for each interface from `listCards`. */
export const createNetworkTest =
  (context: CommonPlanContext, listCards: (networks: GuestNetwork[]) => readonly Connection[]) =>
  async (node: string): Promise<boolean> => {
    const networks = await readNetworks(context, node)
    return listCards(networks).every((card) => canConnect(networks, card))
  }

/**
 * Returns a warning field listing the interfaces that can't connect on this node, or nothing if the networks are
 * unknown. A warning is enough for a copy that stays stopped, because the user can still change its interfaces.
 */
export async function warnOfUnfitCards(
  context: CommonPlanContext,
  node: string,
  cards: readonly Nic[],
): Promise<Field[]> {
  const { strings } = context
  const networks = cards.length > 0 ? await readNetworks(context, node) : []
  const unfit = cards.filter((card) => !canConnect(networks, card))
  if (networks.length === 0 || unfit.length === 0) return []

  const lines = unfit.map(({ key, bridge, vlan }) => {
    const network = describeNic(printOptions({ bridge, tag: vlan }), strings)
    return interpolate(strings.newGuest.unfitCard, { key, network, node })
  })
  return [{ name: strings.newGuest.cannotStart, value: lines.join('\n'), tone: 'warning' }]
}
