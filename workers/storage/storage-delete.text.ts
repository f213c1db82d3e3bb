/** The texts of the `storage-delete` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      unprotect: 'Remove its protection',
      delete: 'Delete',
      check: 'Verify the result',
    },
    done: '{volid} deleted',
    strings: { left: '{volid} still exists' },
    errors: {
      'volume-still-there': {
        says: 'Proxmox reported no error, but {volid} still exists.',
        hint: 'storage contents {storage}',
      },
    },
  },
  es: {
    steps: {
      unprotect: 'Quitar su protección',
      delete: 'Borrar',
      check: 'Verificar el resultado',
    },
    done: '{volid} borrado',
    strings: { left: '{volid} todavía existe' },
    errors: {
      'volume-still-there': 'Proxmox no informó ningún error, pero {volid} todavía existe.',
    },
  },
})
