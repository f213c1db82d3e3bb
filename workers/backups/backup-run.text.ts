/** The texts of the `backup-run` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { find: 'Find its node', backup: 'Write the backup', check: 'Find it on the storage' },
    done: '{guest} backed up to {storage}',
  },
  es: {
    steps: { find: 'Buscar su nodo', backup: 'Escribir el respaldo', check: 'Buscarlo en el almacenamiento' },
    done: 'Se respaldó {guest} en {storage}',
  },
})
