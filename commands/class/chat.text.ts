/** The texts and examples of `class chat`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { studentErrors } from '../../src/features/course/classroom/find-student.ts'

export const text = defineTexts({
  en: {
    summary: 'Show the latest lines and cards of the course of one student',
    act: "Show a student's chat",
    aliases: [],
    args: { student: 'Name or account of the student' },
    strings: {
      title: 'Chat of {name}',
      none: 'Quorum has no message of this student.',
      note: 'The newest is last. Long cards are shortened.',
    },
    errors: studentErrors.en,
  },
  es: {
    summary: 'Mostrar las últimas líneas y tarjetas del curso de un estudiante',
    act: 'Ver chat de estudiante',
    aliases: ['conversación'],
    args: { student: 'Nombre o cuenta del estudiante' },
    strings: {
      title: 'Chat de {name}',
      none: 'Quorum no tiene ningún mensaje de este estudiante.',
      note: 'Lo más reciente está al final. Las tarjetas largas están acortadas.',
    },
    errors: studentErrors.es,
  },
})

export const examples: Example[] = [{ input: 'class chat ana', refuses: 'no-class' }]
