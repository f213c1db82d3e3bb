/** The texts and examples of `class say`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { teacherErrors } from '../../src/features/course/classroom/teaching.ts'

export const text = defineTexts({
  en: {
    summary: 'Send a message to every student',
    act: 'Message the class',
    aliases: [],
    args: { text: 'The message, up to 500 characters' },
    strings: {
      will: 'Send a message to every student',
      sent: 'Message sent to {count} students',
      nobody: 'Not sent: nobody has started the course yet',
    },
    errors: teacherErrors.en,
  },
  es: {
    summary: 'Enviar un mensaje a todos los estudiantes',
    act: 'Escribir a la clase',
    aliases: ['decir', 'avisar'],
    args: { text: 'El mensaje, de hasta 500 caracteres' },
    strings: {
      will: 'Enviar un mensaje a todos los estudiantes',
      sent: 'Mensaje enviado a {count} estudiantes',
      nobody: 'No se envió: nadie ha empezado el curso todavía',
    },
    errors: teacherErrors.es,
  },
})

export const examples: Example[] = [{ input: 'class say Five minutes left', refuses: 'no-class' }]
