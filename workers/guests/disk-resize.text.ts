/** The texts of the `disk-resize` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { find: 'Find its node', resize: 'Grow the disk' },
    done: '{guest}: disk {disk} has {size}',
    strings: { inside: 'Grow the partition and the file system inside the VM.' },
  },
  es: {
    steps: { find: 'Buscar su nodo', resize: 'Ampliar el disco' },
    done: '{guest}: el disco {disk} tiene {size}',
    strings: { inside: 'Amplía la partición y el sistema de archivos dentro de la VM.' },
  },
})
