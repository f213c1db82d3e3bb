/** The texts and examples of `class grades`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { studentErrors } from '../../src/features/course/classroom/find-student.ts'

export const text = defineTexts({
  en: {
    summary: 'Show the grades of the class, or how those of one student came about',
    act: 'Show the grades',
    aliases: [],
    args: { student: 'Name or account of the student. Default: all' },
    strings: {
      title: 'Grades of the class',
      none: 'Nobody has started the course yet.',
      order: 'The grades are out of 10, in the order of the lessons.',
      details: 'For the points, hints and minutes behind a grade: `/pve class grades NAME`',
      failed: '{sign} not passed',
      export: 'Export gradebook',
    },
    errors: studentErrors.en,
  },
  es: {
    summary: 'Mostrar las notas de la clase, o de dónde salen las de un estudiante',
    act: 'Ver las notas',
    aliases: ['notas', 'calificaciones'],
    args: { student: 'Nombre o cuenta del estudiante. Por defecto: todos' },
    strings: {
      title: 'Notas de la clase',
      none: 'Nadie ha empezado el curso todavía.',
      order: 'Las notas son sobre 10 y siguen el orden de las lecciones.',
      details: 'Para ver los puntos, pistas y minutos de cada nota: `/pve class grades NAME`',
      failed: '{sign} no aprobado',
      export: 'Exportar notas',
    },
    errors: studentErrors.es,
  },
})

export const examples: Example[] = [
  { input: 'class grades', refuses: 'no-class' },
  { input: 'class grades ana', refuses: 'no-class' },
]
