/**
 * Finds network cards that refer to a bridge that their node doesn't have. Proxmox shows such a guest as running,
 * although its link is down and its next start will fail.
 *
 * Proxmox omits a bridge or SDN network from its list if our API token isn't allowed to see it. So we only report an
 * unlisted bridge as missing if the token can see all of them.
 */
import { known, type Observed, observe, unobserved } from '../../core/observed.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { getPrivilegeCoverage } from '../access/rights.ts'
import type { Nic } from './config/nics.ts'

/** Either of these privileges makes a bridge visible. */
const bridgePrivileges = ['SDN.Audit', 'SDN.Use']

/**
 * Returns the network cards whose bridge is missing, or an unknown result if we can't tell. Makes at most two requests.
 */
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

  // Check each individual zone or bridge too, because a role set on one replaces the inherited role.
  const specificPaths = Object.keys(permissions.value).filter((path) => path.startsWith('/sdn/zones/'))
  const isVisible = (path: string): boolean =>
    bridgePrivileges.some((privilege) => getPrivilegeCoverage(permissions.value, path, privilege) === 'everywhere')
  // `{zone}` is a placeholder, so the first check asks whether the privilege applies to every zone.
  const seesAll = isVisible('/sdn/zones/{zone}') && specificPaths.every(isVisible)
  return seesAll ? known(unlisted) : unobserved('privilege', 'SDN.Audit (/sdn)')
}
