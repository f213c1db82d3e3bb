/** The texts of the `disk-delete` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { find: 'Find its node', delete: 'Delete the disk', check: 'Check the storage' },
    done: '{guest}: disk {volid} deleted',
  },
  es: {
    steps: { find: 'Buscar su nodo', delete: 'Eliminar el disco', check: 'Comprobar el almacenamiento' },
    done: '{guest}: disco {volid} eliminado',
  },
})
