/**
 * Checks the shared storages for `quorum check` by querying each node directly. Proxmox's cluster-wide list keeps
 * showing a dead storage as available for five minutes, and unlike the bot, `quorum check` has no background monitoring
 * that would have noticed the failure.
 */
import { probeStorages } from '../../cluster/storage/storage-probes.ts'
import { neverRead, type Reading } from '../../features/health/report.ts'
import { unknown } from '../../features/health/unknown.ts'
import type { Proxmox, Resources } from '../../proxmox/port.ts'

/**
 * Returns the resources with corrected storage states, and a health report section listing the nodes that didn't
 * respond.
 */
export async function askStorages(
  proxmox: Proxmox,
  listed: Resources,
): Promise<{ resources: Resources; reading: Reading }> {
  const { storages, unreadByNode } = await probeStorages(proxmox, listed, ({ shared }) => shared)
  const unknowns = [...unreadByNode].map(([node, { kind, detail }]) => ({
    ...unknown(kind, node, detail),
    check: 'storage',
  }))
  // `neverRead` is an empty section, so this one has no findings and only lists the nodes that we couldn't query.
  return { resources: { ...listed, storages }, reading: { ...neverRead, unknowns } }
}
