/** The texts, phrases and examples of `learn exam`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Take the exam: find and repair three faults in a night on call',
    act: 'Exam',
    aliases: [],
    args: { what: 'Hand in (finish), or see your grade (result) or last practice. Default: start, or show the exam' },
    errors: {
      'no-result': {
        says: 'You have not handed in an exam, and none is open.',
        hint: 'learn exam',
        button: 'Start the exam',
      },
      'exam-not-handed-in': {
        says: 'The result comes when you hand in.',
        hint: 'learn exam finish',
        button: 'Hand in',
      },
    },
  },
  es: {
    summary: 'Dar el examen: encontrar y reparar tres fallas en una noche de guardia',
    act: 'Examen',
    aliases: ['examen'],
    args: { what: 'Entregar (finish), ver tu nota (result) o tu práctica (practice). Por defecto: empezar' },
    errors: {
      'no-result': {
        says: 'No has entregado ningún examen ni tienes uno abierto.',
        hint: 'learn exam',
        button: 'Empezar el examen',
      },
      'exam-not-handed-in': {
        says: 'El resultado llega cuando entregas.',
        hint: 'learn exam finish',
        button: 'Entregar',
      },
    },
  },
})

export const phrases: Phrases = {
  en: ['(take|start) the exam', ['hand in the exam', 'what:finish']],
  es: ['(dar|empezar) el examen', ['entregar el examen', 'what:finish']],
}

export const examples: Example[] = [
  { input: 'learn exam', refuses: 'course-off' },
  { input: 'learn exam finish', refuses: 'course-off' },
]
