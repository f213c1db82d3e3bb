/**
 * Decides whether a node has room for the copy of a restore test.
 *
 * The copy shares its storage and its node with real guests. A thin pool that runs full stops them all, and a node without
 * memory kills one. So each disk counts with its full size, a reserve must stay free, and a figure that cannot be read
 * is no room.
 */
import { z } from 'zod'
import { freeMemoryOf, readNodesWithoutCaches } from '../../cluster/guests/free-memory.ts'
import { UserError } from '../../core/errors.ts'
import { hasStatistics } from '../../core/evidence/node-liveness.ts'
import { defineTexts } from '../../core/language.ts'
import { observe } from '../../core/observed.ts'
import type { Proxmox } from '../../proxmox/port.ts'

/** The shares that must still be free while the copy runs. */
const storageReserve = 0.1
const memoryReserve = 0.05

export const RoomNeeded = z.object({
  /** It is 0 for a copy that will not be started. */
  memoryBytes: z.number(),
  bytesByStorage: z.record(z.string(), z.number()),
})
export type RoomNeeded = z.output<typeof RoomNeeded>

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
export async function requireRoom(proxmox: Proxmox, node: string, needed: RoomNeeded, guest: string): Promise<void> {
  if (needed.memoryBytes > 0) {
    const nodes = await readNodesWithoutCaches(proxmox, await proxmox.resources())
    const target = nodes.find(({ name }) => name === node)
    if (!target || !hasStatistics(target)) throw UserError.unchecked('room-unknown', { place: node })

    const freeBytes = freeMemoryOf(target)
    const needBytes = needed.memoryBytes + Math.ceil(target.maxMemory * memoryReserve)
    if (freeBytes < needBytes) throw UserError.unchecked('no-memory-for-copy', { node, freeBytes, needBytes, guest })
  }

  for (const [storage, bytes] of Object.entries(needed.bytesByStorage)) {
    const state = await observe(proxmox.storageState(node, storage))
    const { total, free: freeBytes } = state.isKnown && state.value.active ? state.value : {}
    if (total === undefined || freeBytes === undefined) throw UserError.unchecked('room-unknown', { place: storage })

    const needBytes = bytes + Math.ceil(total * storageReserve)
    if (freeBytes < needBytes) throw UserError.unchecked('no-space-for-copy', { storage, freeBytes, needBytes, guest })
  }
}
