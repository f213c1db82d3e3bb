/**
 * Asks the nodes about their network storages. The cluster's list calls a dead one available for five minutes, and
 * `quorum check` has no watcher that would know better.
 */
import { getStorageKey, markLostStorages } from '../../cluster/storage/lost-storages.ts'
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { observe } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import { neverRead, type Reading } from '../../features/health/report.ts'
import { unknown } from '../../features/health/unknown.ts'
import type { Proxmox, Resources } from '../../proxmox/port.ts'

/** Returns the corrected list, and a part of the health report with the nodes that did not answer. */
export async function askStorages(
  proxmox: Proxmox,
  listed: Resources,
): Promise<{ resources: Resources; reading: Reading }> {
  const networkRows = listed.storages.filter(({ shared, status }) => shared && status === 'available')
  const nodes = listUpNodes(listed.nodes).filter((name) => networkRows.some(({ node }) => node === name))
  const lostKeys: string[] = []
  const unknowns: Reading['unknowns'][number][] = []

  const answers = await requestEach(nodes, async (node) => ({
    node,
    states: await observe(proxmox.storageActivity(node)),
  }))
  for (const { node, states } of answers) {
    if (states.isKnown) {
      const inactive = states.value.filter(({ active }) => !active)
      lostKeys.push(...inactive.map(({ storage }) => getStorageKey({ storage, node })))
    } else {
      unknowns.push({ ...unknown(states.reason.kind, node, states.reason.detail), check: 'storage' })
    }
  }

  return { resources: markLostStorages(listed, lostKeys), reading: { ...neverRead, unknowns } }
}
