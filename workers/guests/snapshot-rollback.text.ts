/** The texts of the `snapshot-rollback` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { find: 'Find its node', rollback: 'Roll back', check: 'Check its state' },
    done: '{guest} rolled back to {snapshot}',
  },
  es: {
    steps: { find: 'Buscar su nodo', rollback: 'Revertir', check: 'Comprobar su estado' },
    done: '{guest} se revirtió a {snapshot}',
  },
})
