/** The texts of the `guest-replicate` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      find: 'Find its node',
      enable: 'Enable the job',
      schedule: 'Schedule the replication',
      wait: 'Wait for the replication',
    },
    done: '{guest} replicated to {target}',
    errors: {
      'replication-slow': {
        says: 'The replication has not ended after {minutes} minutes. It may still be running.',
        hint: 'health replication',
      },
      'replication-failed': {
        says: 'Replication job {id} failed.',
        hint: 'cat /var/log/pve/replicate/{id}   # on {node}',
      },
    },
  },
  es: {
    steps: {
      find: 'Buscar su nodo',
      enable: 'Activar el trabajo',
      schedule: 'Programar la replicación',
      wait: 'Esperar la replicación',
    },
    done: 'Réplica de {guest} actualizada en {target}',
    errors: {
      'replication-slow': 'La replicación no terminó en {minutes} minutos. Puede que siga en curso.',
      'replication-failed': {
        says: 'El trabajo de replicación {id} falló.',
        hint: 'cat /var/log/pve/replicate/{id}   # en {node}',
      },
    },
  },
})
