/**
 * The node and storage faults that the course's exam can hide in a student's simulated cluster. Each entry has the
 * `steps` that cause the fault, the `causes` that a student may report it as, and the `symptoms` that must be gone for
 * it to count as repaired. See fault.ts for all fields.
 *
 * To the rest of the cluster, a node without power looks just like one without network, so `offline` is a correct
 * diagnosis for both.
 *
 * Don't reorder the entries. Some stored attempts derive their faults from a random seed, by position in this list.
 */

import { defineTexts } from '../../../../core/language.ts'
import { call } from '../../starting-steps.ts'
import { backupStorage } from '../exam-cluster.ts'
import type { FaultRecipe } from './fault.ts'

export const clusterFaults = {
  'power-cut': {
    affects: 'node',
    causes: ['offline'],
    symptoms: ['offline'],
    steps: ({ nodes }) => nodes.map((node) => ({ kind: 'cut-power', node })),
    text: defineTexts({
      en: {
        hint: 'Count the nodes and their votes: `/pve quorum`',
        cause:
          '{subject} had lost its power. HA moves the critical services of such a node, and the others wait for it.',
        repair: '`/pve learn restore {subject}`',
      },
      es: {
        hint: 'Cuenta los nodos y sus votos: `/pve quorum`',
        cause:
          '{subject} se había quedado sin energía. HA mueve los servicios críticos de un nodo así, y los demás lo esperan.',
        repair: '`/pve learn restore {subject}`',
      },
    }),
  },
  'cut-cable': {
    affects: 'node',
    causes: ['offline', 'unplugged'],
    symptoms: ['offline'],
    steps: ({ nodes }) => nodes.map((node) => ({ kind: 'cut-network', node })),
    text: defineTexts({
      en: {
        hint: 'Count the nodes and their votes: `/pve quorum`',
        cause: 'The network cable of {subject} was cut. To the other nodes that looks the same as a power cut.',
        repair: '`/pve learn restore {subject}`',
      },
      es: {
        hint: 'Cuenta los nodos y sus votos: `/pve quorum`',
        cause:
          'El cable de red de {subject} estaba cortado. Para los demás nodos eso se ve igual que un corte de energía.',
        repair: '`/pve learn restore {subject}`',
      },
    }),
  },
  'lost-quorum': {
    affects: 'two-nodes',
    causes: ['quorum', 'offline'],
    symptoms: ['offline'],
    steps: ({ nodes }) => nodes.map((node) => ({ kind: 'cut-power', node })),
    text: defineTexts({
      en: {
        hint: 'Count the nodes and their votes: `/pve quorum`',
        cause:
          'Two nodes had lost their power ({subject}). One vote of three is no quorum, so nothing could start or change.',
        repair: '`/pve learn restore`',
      },
      es: {
        hint: 'Cuenta los nodos y sus votos: `/pve quorum`',
        cause:
          'Dos nodos se habían quedado sin energía ({subject}). Un voto de tres no da quórum, así que nada podía iniciar ni cambiar.',
        repair: '`/pve learn restore`',
      },
    }),
  },
  'pulled-disk': {
    affects: 'ceph-disk',
    causes: ['ceph-disk'],
    symptoms: ['osd-down'],
    steps: ({ nodes }) => nodes.map((node) => ({ kind: 'cut-disk', node })),
    text: defineTexts({
      en: {
        hint: 'Do all disks of Ceph work? Try `/pve ceph status`.',
        cause: 'A Ceph disk of {subject} was pulled out, so its OSD was down. The VMs went on with the other copies.',
        repair: '`/pve learn restore {subject}`',
      },
      es: {
        hint: '¿Funcionan todos los discos de Ceph? Prueba `/pve ceph status`.',
        cause:
          'Un disco de Ceph de {subject} estaba fuera, así que su OSD estaba caído. Las VM siguieron con las otras copias.',
        repair: '`/pve learn restore {subject}`',
      },
    }),
  },
  'full-storage': {
    affects: 'backup-storage',
    // Disabling the storage makes `storage-full` disappear too, but isn't a repair.
    hiddenBy: ['storage-off'],
    causes: ['full'],
    symptoms: ['storage-full'],
    steps: () => [{ kind: 'fill-with-backup', node: 'pve1', storage: backupStorage, vmid: 900, notes: 'video-test' }],
    text: defineTexts({
      en: {
        hint: 'Could the next backup be written? Try `/pve storage show {subject}`.',
        cause: 'The backup of a test VM that no longer exists had filled {subject}.',
        repair:
          'find the backup of VM 900 with `/pve storage contents {subject}`, and delete it with `storage delete VOLUME`',
      },
      es: {
        hint: '¿Se podría guardar el próximo respaldo? Prueba `/pve storage show {subject}`.',
        cause: 'El respaldo de una VM de prueba que ya no existe había llenado {subject}.',
        repair:
          'busca el respaldo de la VM 900 con `/pve storage contents {subject}` y bórralo con `almacenamiento eliminar VOLUMEN`',
      },
    }),
  },
  'disabled-storage': {
    affects: 'backup-storage',
    causes: ['disabled', 'offline'],
    symptoms: ['storage-off'],
    steps: () => [call('PUT', `/storage/${backupStorage}`, { disable: 1 })],
    text: defineTexts({
      en: {
        hint: 'Could the next backup be written? Try `/pve storage show {subject}`.',
        cause: 'Somebody had disabled {subject}, so no backup could be written or restored.',
        repair: '`/pve storage update {subject} disabled:false`',
      },
      es: {
        hint: '¿Se podría guardar el próximo respaldo? Prueba `/pve storage show {subject}`.',
        cause: 'Alguien había desactivado {subject}, así que no se podía guardar ni restaurar ningún respaldo.',
        repair: '`/pve storage update {subject} disabled:false`',
      },
    }),
  },
} satisfies Record<string, FaultRecipe>
