/**
 * Finds storages that aren't serving data, for cluster overviews such as `status` and `down`.
 *
 * Guests with disks on such a storage hang, while Proxmox and HA still report them as running. The cluster's resource
 * list doesn't show which guests use a storage, so we report the storage itself.
 *
 * We query Ceph directly, because its storage can still be listed as active when too few copies are left to serve I/O.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Resources } from '../../proxmox/port.ts'
import { findStorageFaults, hasLostStorage, isUsable } from '../storage/lost-storages.ts'
import { isCephType } from '../storage/storage-types.ts'
import { listProblems } from './problems.ts'
import { type CephReader, type CephReading, readCeph } from './read.ts'
import { judgeRedundancy } from './redundancy.ts'

export interface StorageOutage {
  state: 'failed' | 'warning'
  /** A short phrase for the card's title, such as "Ceph is unavailable". */
  summary: string
  cause: string
  /** What the user should do next, including a command to run. */
  action: string
}

const en = {
  ceph: 'Ceph is unavailable',
  cephUnknown: 'state of Ceph unknown',
  storage: 'storage {storages} cannot be read',
  cause: 'Storage {storages} cannot be read on {nodes}. Guests with disks on it may hang.',
  noFailover: 'Storage {storages} cannot be read on {nodes}. HA cannot start guests with disks on it there.',
} as const

const texts = defineTexts({
  en,
  es: {
    ceph: 'Ceph no está disponible',
    cephUnknown: 'estado de Ceph desconocido',
    storage: 'el almacenamiento {storages} no se puede leer',
    cause: 'El almacenamiento {storages} no se puede leer en {nodes}. Los guests con discos en él pueden bloquearse.',
    noFailover:
      'El almacenamiento {storages} no se puede leer en {nodes}. HA no puede iniciar ahí los guests con discos en él.',
  },
})

/** Returns an outage if Ceph can't serve data or its state is unknown. Being degraded isn't an outage. */
export function findCephOutage(reading: CephReading, language: Language): StorageOutage | undefined {
  const servesData = reading.state === 'running' && judgeRedundancy(reading.status) !== 'unavailable'
  const problems = listProblems(reading, language)
  // If Ceph serves data, only report that its state is in doubt. Otherwise take the first problem, which is the worst.
  const problem = servesData ? problems.find(({ code }) => code === 'UNKNOWN') : problems[0]
  if (!problem) return undefined

  const { cause, next } = problem
  const action = `${next}\n\`/pve ceph status\``
  if (problem.code === 'UNKNOWN') return { state: 'warning', summary: texts[language].cephUnknown, cause, action }
  return { state: 'failed', summary: texts[language].ceph, cause, action }
}

/** Returns the storages for guest disks on the online nodes that have at least one guest that isn't stopped. */
function listDiskStorages({ nodes, guests, storages }: Resources): Resources['storages'] {
  const busyNodes = new Set(guests.filter(({ status }) => status !== 'stopped').map(({ node }) => node))
  const nodeNames = listUpNodes(nodes).filter((name) => busyNodes.has(name))
  return storages.filter(
    ({ node, content }) => nodeNames.includes(node) && (content.includes('images') || content.includes('rootdir')),
  )
}

/** Like `findStorageOutage`, but reads Ceph's status first if the guests may use Ceph. Otherwise makes no request. */
export async function readStorageOutage(
  proxmox: CephReader,
  resources: Resources,
  language: Language,
  options: CallOptions,
): Promise<StorageOutage | undefined> {
  const ceph = listDiskStorages(resources).some(isCephType) ? await readCeph(proxmox, options) : undefined
  return findStorageOutage(resources, ceph, language)
}

/** Returns a Ceph outage if there is one, or else an outage for any unusable storages that guests may depend on. */
export function findStorageOutage(
  resources: Resources,
  ceph: CephReading | undefined,
  language: Language,
): StorageOutage | undefined {
  const cephOutage = ceph && findCephOutage(ceph, language)
  if (cephOutage) return cephOutage

  const lostStorages = listDiskStorages(resources).filter((row) => !isUsable(row))
  return describeLostStorages(lostStorages, 'cause', language)
}

/**
 * Returns an outage if any node has lost a shared storage for guest disks. On a node without guests this does no harm
 * yet, but HA may choose that node for a failover.
 */
export function findFailoverOutage(resources: Resources, language: Language): StorageOutage | undefined {
  const faults = findStorageFaults(resources)
  // Only consider the shared storages that nodes with active guests have, but check those on every node.
  const sharedNames = new Set(
    listDiskStorages(resources)
      .filter(({ shared }) => shared)
      .map(({ storage }) => storage),
  )
  const lostStorages = resources.storages.filter(
    ({ node, storage }) => sharedNames.has(storage) && hasLostStorage(faults, node, storage),
  )
  return describeLostStorages(lostStorages, 'noFailover', language)
}

function describeLostStorages(
  lostStorages: Resources['storages'],
  cause: 'cause' | 'noFailover',
  language: Language,
): StorageOutage | undefined {
  const [first] = lostStorages
  if (!first) return undefined

  const joinDistinct = (key: 'storage' | 'node') => [...new Set(lostStorages.map((row) => row[key]))].join(', ')
  const values = { storages: joinDistinct('storage'), nodes: joinDistinct('node') }
  return {
    state: 'warning',
    summary: interpolate(texts[language].storage, values),
    cause: interpolate(texts[language][cause], values),
    action: `\`/pve storage show ${first.storage}\``,
  }
}

export const describeOutage = ({ cause, action }: StorageOutage): string => `${cause} ${action}`
