/**
 * Decides whether a node has room for the copy of a restore test.
 *
 * The copy shares its storage and its node with real guests. A thin pool that runs full stops them all, and a node without
 * memory kills one. So a reserve must stay free, and a figure that cannot be read is no room. A disk counts with its full
 * size, unless its storage is thin and the amount of its data is known.
 */

import { z } from 'zod'
import { freeMemoryOf, readNodesWithoutCaches } from '../../cluster/guests/free-memory.ts'
import { isThin } from '../../cluster/storage/storage-features.ts'
import { UserError } from '../../core/errors.ts'
import { hasStatistics } from '../../core/evidence/node-liveness.ts'
import { defineTexts } from '../../core/language.ts'
import { bestEffort, observe } from '../../core/observed.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { readDataBytes } from './backup-data.ts'
import type { TestSubject } from './restore-tests.ts'

/** The shares that must still be free while the copy runs. */
const storageReserve = 0.1
const memoryReserve = 0.05

export const RoomNeeded = z.object({
  /** It is 0 for a copy that will not be started. */
  memoryBytes: z.number(),
  /** The disks at their full size. */
  bytesByStorage: z.record(z.string(), z.number()),
})
export type RoomNeeded = z.output<typeof RoomNeeded>

interface PlannedTest {
  subject: TestSubject
  needed: RoomNeeded
}

export const roomErrors = defineTexts({
  en: {
    'no-memory-for-copy': {
      says: 'Node {node} has {free} of free memory, and the copy needs {need}, including a reserve.',
      hint: 'backup verify {guest} node:NODE',
    },
    'no-space-for-copy': {
      says: 'Storage {storage} has {free} free, and the copy needs {need}, including a reserve.',
      hint: '`backup verify {guest} storage:STORAGE`. If its disks are thin and mostly empty, add `anyway:true`',
    },
    'room-unknown': {
      says: 'It is unknown whether the copy fits: the free space or memory of {place} cannot be read.',
      hint: 'status',
    },
    'copy-size-unknown': {
      says: 'It is unknown whether the copy fits: the size of its disks cannot be read from the backup.',
      hint: 'backup list {guest}',
    },
  },
  es: {
    'no-memory-for-copy': {
      says: 'El nodo {node} tiene {free} de memoria libre, y la copia necesita {need}, con una reserva.',
      hint: 'backup verify {guest} node:NODE',
    },
    'no-space-for-copy': {
      says: 'El almacenamiento {storage} tiene {free} libres, y la copia necesita {need}, con una reserva.',
      hint: '`backup verify {guest} storage:STORAGE`. Si sus discos son thin y están casi vacíos, agrega `anyway:true`',
    },
    'room-unknown': {
      says: 'No se sabe si la copia cabe: no se puede leer el espacio o la memoria libre de {place}.',
      hint: 'status',
    },
    'copy-size-unknown': {
      says: 'No se sabe si la copia cabe: no se puede leer del respaldo el tamaño de sus discos.',
      hint: 'backup list {guest}',
    },
  },
})

/**
 * @param guest names the tested guest in the next step of a refusal
 * @throws UserError `no-memory-for-copy`, `no-space-for-copy`, `room-unknown`
 */
export async function requireRoom(proxmox: Proxmox, node: string, test: PlannedTest, guest: string): Promise<void> {
  await requireMemory(proxmox, node, test.needed.memoryBytes, guest)

  for (const [storage, diskBytes] of Object.entries(test.needed.bytesByStorage)) {
    const state = await observe(proxmox.storageState(node, storage))
    const { total, free: freeBytes } = state.isKnown && state.value.active ? state.value : {}
    if (total === undefined || freeBytes === undefined) throw UserError.unchecked('room-unknown', { place: storage })

    const reserveBytes = Math.ceil(total * storageReserve)
    if (freeBytes >= diskBytes + reserveBytes) continue

    const needBytes = Math.min(diskBytes, await readWrittenBytes(proxmox, storage, test)) + reserveBytes
    if (freeBytes < needBytes) throw UserError.unchecked('no-space-for-copy', { storage, freeBytes, needBytes, guest })
  }
}

/** @throws UserError `no-memory-for-copy`, `room-unknown` */
export async function requireMemory(proxmox: Proxmox, node: string, bytes: number, guest: string): Promise<void> {
  if (bytes === 0) return

  const nodes = await readNodesWithoutCaches(proxmox, await proxmox.resources())
  const target = nodes.find(({ name }) => name === node)
  if (!target || !hasStatistics(target)) throw UserError.unchecked('room-unknown', { place: node })

  const freeBytes = freeMemoryOf(target)
  const needBytes = bytes + Math.ceil(target.maxMemory * memoryReserve)
  if (freeBytes < needBytes) throw UserError.unchecked('no-memory-for-copy', { node, freeBytes, needBytes, guest })
}

/** What the whole backup would take on this storage, since it is unknown which of its disks has the data. */
async function readWrittenBytes(proxmox: Proxmox, storage: string, { subject, needed }: PlannedTest): Promise<number> {
  const diskBytes = Object.values(needed.bytesByStorage).reduce((sum, bytes) => sum + bytes, 0)
  const configs = await bestEffort(proxmox.storageConfig(), 'the disks then count at their full size', [])
  const isOnThinStorage = configs.some((config) => config.storage === storage && isThin(config, subject.kind))
  return isOnThinStorage ? readDataBytes(proxmox, subject, diskBytes) : diskBytes
}
