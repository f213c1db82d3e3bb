/** The texts of the `node-revert-network` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { revert: 'Discard the changes' },
    done: 'Pending network changes of {node} discarded',
    errors: {
      'network-still-pending': {
        says: 'Proxmox accepted the request, but {node} still has pending network changes.',
        hint: 'node network {node}',
      },
    },
  },
  es: {
    steps: { revert: 'Descartar los cambios' },
    done: 'Cambios de red pendientes de {node} descartados',
    errors: {
      'network-still-pending': 'Proxmox aceptó la solicitud, pero {node} aún tiene cambios de red pendientes.',
    },
  },
})
