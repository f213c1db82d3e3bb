/** The texts, phrases and examples of `learn answer`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Answer the question that ends a lesson',
    act: 'Answer [the question]',
    aliases: [],
    args: {
      letter: 'Your answer',
      lesson: 'Number of the lesson. Default: the open one',
      part: 'Default: the open part, or guided if you name a lesson',
    },
  },
  es: {
    summary: 'Responder la pregunta que cierra una lección',
    act: 'Responder [la pregunta]',
    aliases: ['responder', 'respuesta'],
    args: {
      letter: 'Tu respuesta',
      lesson: 'Número de la lección. Por defecto: la abierta',
      part: 'Por defecto: la parte abierta, o la guiada si indicas la lección',
    },
  },
})

// Answering changes the student's progress, so `isChange` makes a free-text request wait for a click.
export const phrases: Phrases = { en: ['the answer of the lesson'], es: ['respuesta de la lección'] }

export const examples: Example[] = [{ input: 'learn answer b', refuses: 'course-off' }]
