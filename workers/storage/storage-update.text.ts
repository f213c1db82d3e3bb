/** The texts of the `storage-update` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { update: 'Change the settings', reach: 'Check every node' },
    done: 'Storage {storage} changed: {nodes}',
    errors: {
      'storage-not-saved': {
        says: 'Proxmox accepted the change, but the storage {storage} does not have the new settings.',
        hint: 'storage show {storage}',
      },
    },
  },
  es: {
    steps: { update: 'Cambiar los ajustes', reach: 'Revisar todos los nodos' },
    done: 'Almacenamiento {storage} cambiado: {nodes}',
    errors: {
      'storage-not-saved': 'Proxmox aceptó el cambio, pero el almacenamiento {storage} no tiene los nuevos ajustes.',
    },
  },
})
