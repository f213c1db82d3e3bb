/**
 * Finds storages that serve no data, for the cards that sum up a cluster.
 *
 * Guests with disks on such a storage hang, while Proxmox and its high availability go on calling them running. The
 * cluster's list does not say which guests those are, so the card names the storage.
 *
 * Ceph is asked directly, because its storage can still be listed as active when too few copies are left to serve I/O.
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
  /** A part of a title. */
  summary: string
  cause: string
  /** What to do, with its command. */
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

export function findCephOutage(reading: CephReading, language: Language): StorageOutage | undefined {
  const servesData = reading.state === 'running' && judgeRedundancy(reading.status) !== 'unavailable'
  const problems = listProblems(reading, language)
  const problem = servesData ? problems.find(({ code }) => code === 'UNKNOWN') : problems[0]
  if (!problem) return undefined

  const { cause, next } = problem
  const action = `${next}\n\`/pve ceph status\``
  if (problem.code === 'UNKNOWN') return { state: 'warning', summary: texts[language].cephUnknown, cause, action }
  return { state: 'failed', summary: texts[language].ceph, cause, action }
}

/** The storages for guests' disks on the nodes where one of these guests has a process. */
function listDiskStorages({ nodes, guests, storages }: Resources): Resources['storages'] {
  const busyNodes = new Set(guests.filter(({ status }) => status !== 'stopped').map(({ node }) => node))
  const nodeNames = listUpNodes(nodes).filter((name) => busyNodes.has(name))
  return storages.filter(
    ({ node, content }) => nodeNames.includes(node) && (content.includes('images') || content.includes('rootdir')),
  )
}

/** It takes one request if the guests may use Ceph, and otherwise none. */
export async function readStorageOutage(
  proxmox: CephReader,
  resources: Resources,
  language: Language,
  options: CallOptions,
): Promise<StorageOutage | undefined> {
  const ceph = listDiskStorages(resources).some(isCephType) ? await readCeph(proxmox, options) : undefined
  return findStorageOutage(resources, ceph, language)
}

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

/** A shared storage that a node without guests has lost stops nothing now, but HA may choose that node. */
export function findFailoverOutage(resources: Resources, language: Language): StorageOutage | undefined {
  const faults = findStorageFaults(resources)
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
