/**
 * Health check that finds storages that are unavailable on a node, nearly full, or about to fill up according to their
 * usage history. Shared storages are checked once for the cluster, and local ones on each node.
 *
 * It also checks LVM thin pools, which allocate space on demand and track it in a separate metadata area. That area can
 * fill up while the storage still shows free space.
 */
import { readForecast } from '../../../cluster/storage/forecast.ts'
import { getStorageKey, isUsable, judgeStorage } from '../../../cluster/storage/lost-storages.ts'
import { storageLabel } from '../../../cluster/storage/volumes.ts'
import type { StorageOnNode } from '../../../proxmox/port.ts'
import { type Check, type CheckContext, defineFindingKind, finding, type Result } from '../check.ts'
import { unknown, unknownAfter } from '../unknown.ts'

/** A severity applies if the usage is at least `percent`, or the storage is forecast to be full within `days`. */
const limits = { critical: { percent: 95, days: 3 }, warning: { percent: 85, days: 30 } }

const adviceEn = { advice: 'Free some space: `/pve storage contents {storage} node:{node}`' } as const
const adviceEs = { advice: 'Libera espacio: `/pve storage contents {storage} node:{node}`' } as const

const unreadable = defineFindingKind({
  id: 'storage-unreadable',
  severity: 'critical',
  isPostedElsewhere: true,
  en: {
    says: 'Storage {storage} is unavailable on {node}.',
    advice: 'Guests with disks on it hang or cannot start there: `/pve storage show {storage}`',
  },
  es: {
    says: 'El almacenamiento {storage} no está disponible en {node}.',
    advice: 'Los guests con discos en él se cuelgan o no pueden iniciar ahí: `/pve storage show {storage}`',
  },
})
const filling = defineFindingKind({
  id: 'storage-filling',
  severity: 'warning',
  en: { ...adviceEn, says: '{label} is at {percent} % and will be full around {day}.' },
  es: { ...adviceEs, says: '{label} está al {percent} % y se llenará hacia el {day}.' },
})
const nearlyFull = defineFindingKind({
  id: 'storage-nearly-full',
  severity: 'warning',
  en: { ...adviceEn, says: '{label} is {percent} % full.' },
  es: { ...adviceEs, says: '{label} está al {percent} %.' },
})
const fullSoon = defineFindingKind({ ...filling, id: 'storage-full-soon', severity: 'critical' })
const full = defineFindingKind({ ...nearlyFull, id: 'storage-full', severity: 'critical' })

const metadataNearlyFull = defineFindingKind({
  id: 'thin-metadata-nearly-full',
  severity: 'warning',
  en: {
    says: 'The metadata of thin pool {pool} on {node} is {percent} % full. At 100 % the pool fails, even with free space.',
    advice: 'Enlarge it on the node: `lvextend --poolmetadatasize +1G {pool}`',
  },
  es: {
    says: 'Los metadatos del thin pool {pool} en {node} están al {percent} %. Al 100 % el pool falla, aunque tenga espacio libre.',
    advice: 'Amplíalos en el nodo: `lvextend --poolmetadatasize +1G {pool}`',
  },
})
const metadataFull = defineFindingKind({ ...metadataNearlyFull, id: 'thin-metadata-full', severity: 'critical' })

export const storage: Check = {
  id: 'storage',
  title: { en: 'Storage', es: 'Almacenamiento' },
  kinds: [unreadable, full, metadataFull, fullSoon, filling, nearlyFull, metadataNearlyFull],
  async checkCluster(context) {
    const entries = context.resources.storages.filter(
      ({ shared, node }) => shared && context.onlineNodes.includes(node),
    )

    // A shared storage is listed once per node with the same usage, so check only one of its usable entries. Keep all
    // unusable entries, so that we report each node that has lost it.
    const usableByName = new Map<string, StorageOnNode>()
    for (const entry of entries.filter(isUsable)) {
      if (!usableByName.has(entry.storage)) usableByName.set(entry.storage, entry)
    }
    return checkStorages(context, [...usableByName.values(), ...entries.filter((entry) => !isUsable(entry))])
  },
  async checkNode(context, node) {
    const local = context.resources.storages.filter((entry) => !entry.shared && entry.node === node)
    const results = await Promise.all([checkStorages(context, local), checkThinPools(context, node)])
    return results.flat()
  },
}

/** Checks the metadata usage of a node's thin pools. The usage that Proxmox shows for the storage only covers data. */
async function checkThinPools({ proxmox }: CheckContext, node: string): Promise<Result[]> {
  try {
    const pools = await proxmox.thinPools(node)
    return pools.flatMap(({ name: pool, metadataBytes, metadataUsedBytes }) => {
      const percent = metadataBytes === 0 ? 0 : Math.round((metadataUsedBytes / metadataBytes) * 100)
      if (percent < limits.warning.percent) return []

      const kind = percent >= limits.critical.percent ? metadataFull : metadataNearlyFull
      return [finding(kind, `${node}/${pool}`, { node, pool, percent })]
    })
  } catch (error) {
    return [unknownAfter(error, node)]
  }
}

async function checkStorages(context: CheckContext, storages: readonly StorageOnNode[]): Promise<Result[]> {
  const results: Result[] = []
  for (const entry of storages) results.push(...(await checkStorage(context, entry)))
  return results
}

async function checkStorage({ proxmox, resources }: CheckContext, entry: StorageOnNode): Promise<Result[]> {
  const { storage, node, used = 0, total = 0 } = entry
  const subject = entry.shared ? storage : `${storage}/${node}`
  const verdict = judgeStorage(entry, resources.storages)
  if (verdict === 'lost') return [finding(unreadable, getStorageKey(entry), { storage, node })]
  if (verdict === 'unknown') return [unknown('no-answer', getStorageKey(entry))]
  // Skip storages without usage figures, such as one that only provides iSCSI LUNs.
  if (total === 0 || used === 0) return []

  const percent = Math.round((used / total) * 100)
  const values = { label: storageLabel(entry), storage, node, percent, type: entry.type }

  const forecast = await readForecast(proxmox, entry)
  // If the usage is growing, prefer a finding that says when the storage will be full.
  if (forecast.kind === 'fills') {
    const valuesWithDate = { ...values, atSeconds: forecast.fullAtMs / 1000 }
    if (percent >= limits.critical.percent || forecast.daysLeft <= limits.critical.days)
      return [finding(fullSoon, subject, valuesWithDate)]
    if (percent >= limits.warning.percent || forecast.daysLeft <= limits.warning.days)
      return [finding(filling, subject, valuesWithDate)]
  }

  if (percent >= limits.critical.percent) return [finding(full, subject, values)]
  if (percent >= limits.warning.percent) return [finding(nearlyFull, subject, values)]

  const isHistoryUnreadable = forecast.kind === 'unknown' && forecast.reason === 'unreadable'
  return isHistoryUnreadable ? [unknown('unread-history', subject)] : []
}
