/** The texts of the `guest-keep` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { find: 'Find its node', change: 'Change the expiry date', check: 'Check the date' },
    done: '{what} is kept',
  },
  es: {
    steps: { find: 'Buscar su nodo', change: 'Cambiar el vencimiento', check: 'Comprobar la fecha' },
    done: 'Se conserva {what}',
  },
})
