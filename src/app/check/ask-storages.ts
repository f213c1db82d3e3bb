/**
 * Asks the nodes about their network storages. The cluster's list calls a dead one available for five minutes, and
 * `quorum check` has no watcher that would know better.
 */
import { probeStorages } from '../../cluster/storage/storage-probes.ts'
import { neverRead, type Reading } from '../../features/health/report.ts'
import { unknown } from '../../features/health/unknown.ts'
import type { Proxmox, Resources } from '../../proxmox/port.ts'

/** Returns the corrected list, and a part of the health report with the nodes that did not answer. */
export async function askStorages(
  proxmox: Proxmox,
  listed: Resources,
): Promise<{ resources: Resources; reading: Reading }> {
  const { storages, unreadByNode } = await probeStorages(proxmox, listed, ({ shared }) => shared)
  const unknowns = [...unreadByNode].map(([node, { kind, detail }]) => ({
    ...unknown(kind, node, detail),
    check: 'storage',
  }))
  return { resources: { ...listed, storages }, reading: { ...neverRead, unknowns } }
}
