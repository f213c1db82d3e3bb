/** The texts of the `backup-restore` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { choose: 'Choose a VMID', create: 'Restore the disks' },
    done: 'Backup restored as {guest} on {node}',
    strings: {
      before: 'Before you start it',
      sameAddress: 'If the original has a fixed IP address, the copy has the same one.',
    },
  },
  es: {
    steps: { choose: 'Elegir un VMID', create: 'Restaurar los discos' },
    done: 'Respaldo restaurado como {guest} en {node}',
    strings: {
      before: 'Antes de iniciar',
      sameAddress: 'Si el original tiene una dirección IP fija, la copia tiene la misma.',
    },
  },
})
