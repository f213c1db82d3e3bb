/** The texts, phrases and examples of `learn challenge`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Open the graded challenge of a lesson that you have passed',
    act: 'Open the challenge',
    aliases: [],
    args: { lesson: 'Number. The challenge replaces your simulated cluster. Default: the open lesson' },
  },
  es: {
    summary: 'Abrir el reto con nota de una lección que ya aprobaste',
    act: 'Abrir el reto',
    aliases: ['reto', 'desafío'],
    args: { lesson: 'Número. El reto reemplaza tu clúster simulado. Por defecto: la lección abierta' },
  },
})

export const phrases: Phrases = {
  en: ['(|start the) challenge', 'challenge {number}'],
  es: ['(|empezar el) reto', 'reto {number}'],
}

export const examples: Example[] = [
  { input: 'learn challenge', refuses: 'course-off' },
  { input: 'learn challenge 3', refuses: 'course-off' },
]
