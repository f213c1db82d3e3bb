/**
 * Simulates a full storage by filling it with data that belongs to no volume, and frees that space again. Both exported
 * functions throw a `RangeError` if the node can't reach the storage.
 */
import { getFreeBytes } from '../endpoints/storage/storage-volumes.ts'
import { writeLog } from '../logs/journal.ts'
import { kernel } from '../logs/kernel-messages.ts'
import type { SimCluster, SimNode } from '../model/model.ts'
import { type Backing, findBacking } from '../model/storages.ts'

/** Uses up all free space on the storage. For a thin LVM pool, also logs the warnings that a real node would. */
export function fillStorage(sim: SimCluster, node: SimNode, storage: string): void {
  const backing = requireBacking(sim, node, storage)
  const freeBytes = getFreeBytes(backing)
  backing.baseUsed += freeBytes
  backing.fillerBytes = (backing.fillerBytes ?? 0) + freeBytes

  if (node.config.storages.get(storage)?.type !== 'lvmthin') return
  writeLog({ sim, node }, [
    { program: 'dmeventd', text: 'WARNING: Thin pool pve-data-tpool data is now 100.00% full.' },
    kernel('device-mapper: thin: 252:4: switching pool to out-of-data-space (queue IO) mode'),
  ])
}

/** Frees the space that `fillStorage` used up. VMs that froze stay frozen until a user resumes them. */
export function freeStorage(sim: SimCluster, node: SimNode, storage: string): void {
  const backing = requireBacking(sim, node, storage)
  backing.baseUsed -= backing.fillerBytes ?? 0
  delete backing.fillerBytes
}

function requireBacking(sim: SimCluster, node: SimNode, storage: string): Backing {
  const entry = node.config.storages.get(storage)
  const backing = entry && findBacking(sim, node, entry)
  if (!backing) throw new RangeError(`${node.name} reaches no storage ${storage}.`)
  return backing
}
