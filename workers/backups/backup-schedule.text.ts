/** The texts of the `backup-schedule` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { name: 'Choose an id', create: 'Create the backup job', check: 'Check it' },
    done: 'Backup job {id} scheduled',
  },
  es: {
    steps: { name: 'Elegir un id', create: 'Crear el trabajo de respaldo', check: 'Comprobarlo' },
    done: 'Trabajo de respaldo {id} programado',
  },
})
