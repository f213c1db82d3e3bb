/**
 * The faults that the course's exam can give to a critical VM, which HA is supposed to restart on another node. Most of
 * them do no harm until the VM's node fails, so the student only finds them by asking what would happen then.
 *
 * Each entry has the `steps` that cause the fault, the `causes` that a student may report it as, and the `symptoms`
 * that must be gone for it to count as repaired. See fault.ts for all fields.
 *
 * Don't reorder the entries. Some stored attempts derive their faults from a random seed, by position in this list.
 */

import { defineTexts } from '../../../../core/language.ts'
import type { StartingStep } from '../../classroom/starting-state.ts'
import { call, nodeNames } from '../../starting-steps.ts'
import { ruleOf, type Service } from '../exam-cluster.ts'
import type { FaultRecipe } from './fault.ts'

const localIso = 'local:iso/alpine-virt-3.22.iso'

/**
 * Inserts an ISO that only the VM's own node has. Every node starts with a copy, so we delete the other copies first.
 * Otherwise the VM could still start on those nodes.
 */
function insertLocalIso({ vmid, node }: Service): StartingStep[] {
  const otherNodes = nodeNames.filter((name) => name !== node)
  return [
    ...otherNodes.map((name) => call('DELETE', `/nodes/${name}/storage/local/content/${encodeURIComponent(localIso)}`)),
    call('PUT', `/nodes/${node}/qemu/${vmid}/config`, { ide2: `${localIso},media=cdrom` }),
  ]
}

export const haFaults = {
  'local-iso': {
    affects: 'critical-service',
    causes: ['iso'],
    symptoms: ['local-iso'],
    steps: ({ service }) => insertLocalIso(service),
    text: defineTexts({
      en: {
        hint: 'Would {subject} survive the loss of its node? Try `/pve impact {node}`.',
        cause:
          '{subject} had an ISO image from the local storage of {node} in its drive, so no other node could have started it.',
        repair: '`/pve vm cdrom {subject} eject`',
      },
      es: {
        hint: '¿Sobreviviría {subject} a la pérdida de su nodo? Prueba `/pve impact {node}`.',
        cause:
          '{subject} tenía en su unidad una imagen ISO del almacenamiento local de {node}, así que ningún otro nodo habría podido iniciarla.',
        repair: '`/pve vm cdrom {subject} eject`',
      },
    }),
  },
  'local-disk': {
    affects: 'critical-service',
    // Deleting the disk makes the symptom disappear too, but isn't a repair.
    hiddenBy: ['no-disk'],
    causes: ['local-disk'],
    symptoms: ['local-disk'],
    steps: ({ service: { vmid, node } }) => [
      call('POST', `/nodes/${node}/qemu/${vmid}/move_disk`, { disk: 'scsi0', storage: 'local-lvm', delete: 1 }),
    ],
    text: defineTexts({
      en: {
        hint: 'Would {subject} survive the loss of its node? Try `/pve impact {node}`.',
        cause: 'The disk of {subject} was on the local storage of {node}, which no other node can read.',
        repair: '`/pve vm disk move {subject} scsi0 Storage`',
      },
      es: {
        hint: '¿Sobreviviría {subject} a la pérdida de su nodo? Prueba `/pve impact {node}`.',
        cause: 'El disco de {subject} estaba en el almacenamiento local de {node}, que ningún otro nodo puede leer.',
        repair: '`/pve vm disk move {subject} scsi0 Storage`',
      },
    }),
  },
  'strict-rule': {
    affects: 'critical-service',
    // Taking the VM out of HA makes the symptom disappear too, but isn't a repair.
    hiddenBy: ['unprotected'],
    causes: ['rule'],
    symptoms: ['pinned'],
    steps: ({ service }) => [call('PUT', `/cluster/ha/rules/${ruleOf(service)}`, { type: 'node-affinity', strict: 1 })],
    text: defineTexts({
      en: {
        hint: 'Would {subject} survive the loss of its node? Try `/pve impact {node}`.',
        cause: 'The restricted group {rule} allowed {subject} on {node} only, so HA would not have moved it.',
        repair: '`/pve ha group set {rule} restricted:false`',
      },
      es: {
        hint: '¿Sobreviviría {subject} a la pérdida de su nodo? Prueba `/pve impact {node}`.',
        cause: 'El grupo restringido {rule} solo permitía {subject} en {node}, así que HA no la habría movido.',
        repair: '`/pve ha group set {rule} restricted:false`',
      },
    }),
  },
  'not-in-ha': {
    affects: 'critical-service',
    causes: ['no-ha'],
    symptoms: ['unprotected'],
    steps: ({ service }) => [
      call('DELETE', `/cluster/ha/rules/${ruleOf(service)}`),
      call('DELETE', `/cluster/ha/resources/vm:${service.vmid}`),
    ],
    text: defineTexts({
      en: {
        hint: 'Would {subject} survive the loss of its node? Try `/pve impact {node}`.',
        cause: 'Somebody had taken {subject} out of HA, so nothing would have started it after the loss of its node.',
        repair: '`/pve ha add {subject}`',
      },
      es: {
        hint: '¿Sobreviviría {subject} a la pérdida de su nodo? Prueba `/pve impact {node}`.',
        cause: 'Alguien había sacado {subject} de HA, así que nada la habría iniciado tras la pérdida de su nodo.',
        repair: '`/pve ha add {subject}`',
      },
    }),
  },
  'ha-disabled': {
    affects: 'critical-service',
    causes: ['no-ha', 'stopped', 'disabled'],
    symptoms: ['unprotected', 'down', 'stopped'],
    steps: ({ service }) => [call('PUT', `/cluster/ha/resources/vm:${service.vmid}`, { state: 'disabled' })],
    text: defineTexts({
      en: {
        hint: 'What is HA asked to do with {subject}? Try `/pve ha status`.',
        cause: 'The HA resource of {subject} was disabled, so HA had stopped the VM and kept it off.',
        repair: '`/pve ha set {subject} state:started`',
      },
      es: {
        hint: '¿Qué orden tiene HA para {subject}? Prueba `/pve ha status`.',
        cause: 'El recurso de HA de {subject} estaba desactivado, así que HA detuvo la VM y la mantenía apagada.',
        repair: '`/pve ha set {subject} state:started`',
      },
    }),
  },
} satisfies Record<string, FaultRecipe>
