/** The texts with which a question, such as a confirmation or an offer, says that it has ended unanswered. */
import { defineTexts } from '../../core/language.ts'

export const endTexts = defineTexts({
  en: {
    expired: 'Expired: {title}',
    removed: '{who} was removed from the team. Nothing was done.',
  },
  es: {
    expired: 'Venció: {title}',
    removed: 'Se quitó a {who} del equipo. No se hizo nada.',
  },
})
