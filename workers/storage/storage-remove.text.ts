/** The texts of the `storage-remove` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { remove: 'Remove it' },
    done: 'Storage {id} removed from the cluster',
    errors: {
      'storage-still-there': {
        says: 'Proxmox accepted the request, but still lists the storage {id}.',
        hint: 'storage list',
      },
    },
    strings: { left: 'Storage {id} still exists in storage.cfg' },
  },
  es: {
    steps: { remove: 'Quitarlo' },
    done: 'Almacenamiento {id} quitado del clúster',
    errors: {
      'storage-still-there': 'Proxmox aceptó la solicitud, pero aún muestra el almacenamiento {id}.',
    },
    strings: { left: 'El almacenamiento {id} todavía existe en storage.cfg' },
  },
})
