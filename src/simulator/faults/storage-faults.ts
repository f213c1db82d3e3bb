/** Fills a storage with data that belongs to no volume. Both functions throw a `RangeError` unless the node reaches it. */
import { getFreeBytes } from '../endpoints/storage/storage-volumes.ts'
import { writeLog } from '../logs/journal.ts'
import { kernel } from '../logs/kernel-messages.ts'
import type { SimCluster, SimNode } from '../model/model.ts'
import { type Backing, findBacking } from '../model/storages.ts'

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

/** Frees what `fillStorage` took. VMs that froze stay frozen until somebody resumes them. */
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
