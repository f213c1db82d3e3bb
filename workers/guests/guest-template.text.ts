/** The texts of the `guest-template` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { find: 'Find its node', convert: 'Convert it', check: 'Check the template' },
    done: '{guest} is a template now',
  },
  es: {
    steps: { find: 'Buscar su nodo', convert: 'Convertir', check: 'Comprobar la plantilla' },
    done: '{guest} ahora es una plantilla',
  },
})
