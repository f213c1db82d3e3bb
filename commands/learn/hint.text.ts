/** The texts, phrases and examples of `learn hint`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Get a hint for your task; each one reveals more',
    act: 'Get a hint',
    aliases: [],
    args: {},
  },
  es: {
    summary: 'Pedir una pista para tu tarea; cada una revela más',
    act: 'Pedir una pista',
    aliases: ['pista'],
    args: {},
  },
})

export const phrases: Phrases = {
  en: ['(|give me a|another) hint', 'stuck on the lesson'],
  es: ['(|dame una|otra) pista'],
}

export const examples: Example[] = [{ input: 'learn hint', refuses: 'course-off' }]
