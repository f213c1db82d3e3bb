/** The texts of the `backup-overwrite` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      read: 'Read its expiry date',
      restore: 'Restore the disks',
      expiry: 'Keep its expiry date',
      check: 'Check the guest',
    },
    done: '{guest} restored from its backup',
    strings: {
      incomplete:
        'If the restore has begun, its disks may be incomplete. To choose another backup: `backup list {vmid}`',
    },
  },
  es: {
    steps: {
      read: 'Leer su vencimiento',
      restore: 'Restaurar los discos',
      expiry: 'Conservar su vencimiento',
      check: 'Comprobar el guest',
    },
    done: 'Se restauró {guest} desde su respaldo',
    strings: {
      incomplete:
        'Si la restauración empezó, sus discos pueden estar incompletos. Para elegir otro respaldo: `backup list {vmid}`',
    },
  },
})
