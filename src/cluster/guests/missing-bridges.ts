/**
 * Finds the bridges that guests name and their node does not have. Proxmox shows such a guest as running, although its
 * link is down and its next start fails.
 *
 * Proxmox leaves a bridge or SDN network out of its list if the token may not see it. So one that is not listed counts
 * as missing only if the token sees all of them.
 */
import { known, type Observed, observe, unobserved } from '../../core/observed.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { getPrivilegeCoverage } from '../access/rights.ts'
import type { Nic } from './config/nics.ts'

/** Either of these shows a bridge. */
const bridgePrivileges = ['SDN.Audit', 'SDN.Use']

/** Returns those of the network cards whose bridge is missing. It sends two requests at most. */
export async function readNicsWithoutBridge<Card extends Nic>(
  proxmox: Proxmox,
  node: string,
  nics: readonly Card[],
  signal: AbortSignal,
): Promise<Observed<(Card & { bridge: string })[]>> {
  const bridged = nics.filter((nic): nic is Card & { bridge: string } => nic.bridge !== undefined)
  if (bridged.length === 0) return known([])

  const bridges = await observe(proxmox.bridges(node, { signal }))
  if (!bridges.isKnown) return bridges

  const unlisted = bridged.filter(({ bridge }) => !bridges.value.includes(bridge))
  if (unlisted.length === 0) return known([])

  const permissions = await observe(proxmox.permissions({ signal }))
  if (!permissions.isKnown) return permissions

  // A role on a single zone or bridge replaces the inherited one.
  const singlePaths = Object.keys(permissions.value).filter((path) => path.startsWith('/sdn/zones/'))
  const isVisible = (path: string): boolean =>
    bridgePrivileges.some((privilege) => getPrivilegeCoverage(permissions.value, path, privilege) === 'everywhere')
  const seesAll = isVisible('/sdn/zones/{zone}') && singlePaths.every(isVisible)
  return seesAll ? known(unlisted) : unobserved('privilege', 'SDN.Audit (/sdn)')
}
