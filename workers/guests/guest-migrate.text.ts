/** The texts of the `guest-migrate` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { find: 'Find its node', move: 'Migrate it', check: 'Check it on the new node' },
    done: '{guest} migrated to {target}',
  },
  es: {
    steps: { find: 'Buscar su nodo', move: 'Migrar', check: 'Comprobar en el nodo nuevo' },
    done: '{guest} migró a {target}',
  },
})
