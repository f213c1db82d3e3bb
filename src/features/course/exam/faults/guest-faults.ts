/**
 * The faults that the course's exam can give to a VM that isn't managed by HA, so nothing restarts it automatically.
 * Each entry has the `steps` that cause the fault, the `causes` that a student may report it as, and the `symptoms`
 * that must be gone for it to count as repaired. See fault.ts for all fields.
 *
 * Don't reorder the entries. Some stored attempts derive their faults from a random seed, by position in this list.
 */

import { defineTexts } from '../../../../core/language.ts'
import type { ApiCall } from '../../classroom/starting-state.ts'
import { call } from '../../starting-steps.ts'
import type { Service } from '../exam-cluster.ts'
import type { FaultRecipe } from './fault.ts'

const configure = ({ vmid, node }: Service, settings: ApiCall['params']): ApiCall =>
  call('PUT', `/nodes/${node}/qemu/${vmid}/config`, settings)

export const guestFaults = {
  crashed: {
    affects: 'other-service',
    endsWithRestart: true,
    causes: ['stopped'],
    // `down` means that it hasn't run during the exam, and `stopped` that it was started but has stopped again.
    symptoms: ['down', 'stopped'],
    steps: ({ service: { vmid } }) => [{ kind: 'crash-guest', vmid }],
    text: defineTexts({
      en: {
        hint: 'Does {subject} do its work? Try `/pve why {subject}`.',
        cause: 'The process of {subject} had crashed. Without HA, nothing starts a VM again.',
        repair: '`/pve vm start {subject}`',
      },
      es: {
        hint: '¿Está trabajando {subject}? Prueba `/pve why {subject}`.',
        cause: 'El proceso de {subject} se había caído. Sin HA, nada vuelve a iniciar una VM.',
        repair: '`/pve vm start {subject}`',
      },
    }),
  },
  frozen: {
    affects: 'other-service',
    endsWithRestart: true,
    // Restarting the VM also unfreezes it, so that interruption doesn't count as damage.
    sideEffects: ['interrupted'],
    causes: ['frozen'],
    symptoms: ['paused', 'stopped'],
    steps: ({ service: { vmid } }) => [{ kind: 'freeze-guest', vmid }],
    text: defineTexts({
      en: {
        hint: 'Does {subject} do its work? Try `/pve why {subject}`.',
        cause: 'QEMU had paused {subject} after a write to its disk failed. It stays so until somebody resumes it.',
        repair: '`/pve vm resume {subject}`',
      },
      es: {
        hint: '¿Está trabajando {subject}? Prueba `/pve why {subject}`.',
        cause:
          'QEMU había pausado {subject} porque falló una escritura en su disco. Sigue así hasta que alguien la reanuda.',
        repair: '`/pve vm resume {subject}`',
      },
    }),
  },
  'leftover-lock': {
    affects: 'other-service',
    endsWithRestart: true,
    causes: ['locked'],
    symptoms: ['locked'],
    steps: ({ service }) => [configure(service, { lock: 'backup' })],
    text: defineTexts({
      en: {
        hint: 'Look closely at {subject}: `/pve vm show {subject}`',
        cause: 'An interrupted backup had left its lock on {subject}, so the next backup would have failed.',
        repair: '`/pve vm unlock {subject}`',
      },
      es: {
        hint: 'Mira {subject} con atención: `/pve vm show {subject}`',
        cause: 'Un respaldo interrumpido había dejado su bloqueo en {subject}, así que el siguiente habría fallado.',
        repair: '`/pve vm unlock {subject}`',
      },
    }),
  },
  'unplugged-nic': {
    affects: 'other-service',
    causes: ['unplugged'],
    symptoms: ['unplugged'],
    steps: ({ service }) => [configure(service, { net0: 'virtio,bridge=vmbr0,link_down=1' })],
    text: defineTexts({
      en: {
        hint: 'Look closely at {subject}: `/pve vm show {subject}`',
        cause: 'The network device of {subject} was disconnected. The VM ran, but nobody could reach it.',
        repair: '`/pve vm nic set {subject} net0 connected:true`',
      },
      es: {
        hint: 'Mira {subject} con atención: `/pve vm show {subject}`',
        cause: 'La tarjeta de red de {subject} estaba desconectada. La VM funcionaba, pero nadie llegaba a ella.',
        repair: '`/pve vm nic set {subject} net0 connected:true`',
      },
    }),
  },
} satisfies Record<string, FaultRecipe>
