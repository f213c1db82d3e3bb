/** The texts of the `backup-unschedule` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { remove: 'Remove the backup job', check: 'Check the backup jobs' },
    done: 'Backup job {id} removed',
    errors: { 'still-scheduled': { says: 'Proxmox still lists the backup job {id}.', hint: 'backup schedule' } },
  },
  es: {
    steps: { remove: 'Quitar el trabajo de respaldo', check: 'Comprobar los trabajos de respaldo' },
    done: 'Trabajo de respaldo {id} eliminado',
    errors: {
      'still-scheduled': 'Proxmox todavía muestra el trabajo de respaldo {id}.',
    },
  },
})
