/** The texts, phrases and examples of `learn reset`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Put your simulated cluster back to the start of the lesson; your progress stays',
    act: 'Reset the lesson',
    aliases: [],
    args: {},
  },
  es: {
    summary: 'Devolver tu clúster simulado al inicio de la lección; tu progreso se conserva',
    act: 'Reiniciar la lección',
    aliases: ['reiniciar', 'restablecer'],
    args: {},
  },
})

export const phrases: Phrases = {
  en: ['(reset|restart) the lesson'],
  es: ['reiniciar la lección'],
}

export const examples: Example[] = [{ input: 'learn reset', refuses: 'course-off' }]
