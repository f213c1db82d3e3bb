/** The texts of the `restore-test-run` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { prepare: 'Find the next backup', test: 'Test it', stop: 'Stop it', delete: 'Delete the copy' },
    done: 'Restore tests: {booted} of {count} backups booted',
    strings: {
      unproved: 'Backups that are not proved: {count}',
      noTime: 'The window had ended before the first test.',
      waiting: 'Left for the next run',
      screenOf: 'Screen of {name}',
      results: 'All results',
    },
  },
  es: {
    steps: {
      prepare: 'Buscar el siguiente respaldo',
      test: 'Probarlo',
      stop: 'Detenerla',
      delete: 'Eliminar la copia',
    },
    done: 'Pruebas de restauración: {booted} de {count} respaldos con arranque',
    strings: {
      unproved: 'Respaldos sin comprobar: {count}',
      noTime: 'La ventana terminó antes de la primera prueba.',
      waiting: 'Quedan para la próxima ejecución',
      screenOf: 'Pantalla de {name}',
      results: 'Todos los resultados',
    },
  },
})
