/**
 * Checks that a node has enough disk space and memory for a restore test, which restores a backup as a temporary copy
 * of the guest.
 *
 * The copy shares its storage and node with production guests. A full thin pool would stop all of them, and a node that
 * runs out of memory kills one. So we require a reserve to stay free, and fail if a figure can't be read. Each disk
 * counts at its full size, unless its storage is thin-provisioned and we know how much data the backup holds.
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

/** The fractions of the total storage and memory that must remain free while the copy runs. */
const storageReserve = 0.1
const memoryReserve = 0.05

export const RoomNeeded = z.object({
  /** 0 if the copy won't be started. */
  memoryBytes: z.number(),
  /** The full size of the disks on each storage. */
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
    'no-memory-for-copy': 'El nodo {node} tiene {free} de memoria libre, y la copia necesita {need}, con una reserva.',
    'no-space-for-copy': {
      says: 'El almacenamiento {storage} tiene {free} libres, y la copia necesita {need}, con una reserva.',
      hint: '`backup verify {guest} storage:STORAGE`. Si sus discos son thin y están casi vacíos, agrega `anyway:true`',
    },
    'room-unknown': 'No se sabe si la copia cabe: no se puede leer el espacio o la memoria libre de {place}.',
    'copy-size-unknown': 'No se sabe si la copia cabe: no se puede leer del respaldo el tamaño de sus discos.',
  },
})

/**
 * Throws unless the copy fits into the node's memory and on all its target storages.
 * @param guest how to refer to the tested guest in the command that the error suggests
 * @throws UserError `no-memory-for-copy`, `no-space-for-copy` or `room-unknown`
 */
export async function requireRoom(proxmox: Proxmox, node: string, test: PlannedTest, guest: string): Promise<void> {
  await requireMemory(proxmox, node, test.needed.memoryBytes, guest)

  for (const [storage, diskBytes] of Object.entries(test.needed.bytesByStorage)) {
    const state = await observe(proxmox.storageState(node, storage))
    const { total, free: freeBytes } = state.isKnown && state.value.active ? state.value : {}
    if (total === undefined || freeBytes === undefined) throw UserError.unchecked('room-unknown', { place: storage })

    const reserveBytes = Math.ceil(total * storageReserve)
    if (freeBytes >= diskBytes + reserveBytes) continue

    // The full-size disks don't fit, but on thin storage their actual data may.
    const needBytes = Math.min(diskBytes, await readWrittenBytes(proxmox, storage, test)) + reserveBytes
    if (freeBytes < needBytes) throw UserError.unchecked('no-space-for-copy', { storage, freeBytes, needBytes, guest })
  }
}

/**
 * Throws unless the node has `bytes` of free memory plus the reserve. The ZFS cache counts as free.
 * @throws UserError `no-memory-for-copy` or `room-unknown`
 */
export async function requireMemory(proxmox: Proxmox, node: string, bytes: number, guest: string): Promise<void> {
  if (bytes === 0) return

  const nodes = await readNodesWithoutCaches(proxmox, await proxmox.resources())
  const target = nodes.find(({ name }) => name === node)
  if (!target || !hasStatistics(target)) throw UserError.unchecked('room-unknown', { place: node })

  const freeBytes = freeMemoryOf(target)
  const needBytes = bytes + Math.ceil(target.maxMemory * memoryReserve)
  if (freeBytes < needBytes) throw UserError.unchecked('no-memory-for-copy', { node, freeBytes, needBytes, guest })
}

/** Returns how much the whole backup would write to this storage, as we don't know which disk holds the data. */
async function readWrittenBytes(proxmox: Proxmox, storage: string, { subject, needed }: PlannedTest): Promise<number> {
  const diskBytes = Object.values(needed.bytesByStorage).reduce((sum, bytes) => sum + bytes, 0)
  const configs = await bestEffort(proxmox.storageConfig(), 'the disks then count at their full size', [])
  const isOnThinStorage = configs.some((config) => config.storage === storage && isThin(config, subject.kind))
  return isOnThinStorage ? readDataBytes(proxmox, subject, diskBytes) : diskBytes
}
