/** The texts of the `disk-move` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { find: 'Find its node', move: 'Copy the disk', check: 'Check the configuration' },
    done: '{guest}: disk {disk} moved to {storage}',
  },
  es: {
    steps: { find: 'Buscar su nodo', move: 'Copiar el disco', check: 'Comprobar la configuración' },
    done: '{guest}: disco {disk} movido a {storage}',
  },
})
