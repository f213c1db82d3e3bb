/** The texts of the `snapshot-delete` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { find: 'Find its node', delete: 'Delete the snapshot', check: 'Check the snapshots' },
    done: '{guest}: snapshot {snapshot} deleted',
  },
  es: {
    steps: { find: 'Buscar su nodo', delete: 'Eliminar el snapshot', check: 'Comprobar los snapshots' },
    done: '{guest}: snapshot {snapshot} eliminado',
  },
})
