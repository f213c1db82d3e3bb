/** The texts and examples of `class progress`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { teacherErrors } from '../../src/features/course/classroom/teaching.ts'

export const text = defineTexts({
  en: {
    summary: 'Show the lesson at which each student is',
    act: 'Show class progress',
    aliases: [],
    args: {},
    strings: {
      title: 'Class: {count} of {size} places taken',
      none: 'Nobody has started the course yet.',
      note: 'Checks and hints are those of the open lesson.',
      grades: 'Grades',
      export: 'Export results',
    },
    errors: teacherErrors.en,
  },
  es: {
    summary: 'Mostrar en qué lección está cada estudiante',
    act: 'Ver avance de la clase',
    aliases: ['progreso'],
    args: {},
    strings: {
      title: 'Clase: {count} de {size} cupos ocupados',
      none: 'Nadie ha empezado el curso todavía.',
      note: 'Los intentos y las pistas son los de la lección abierta.',
      grades: 'Notas',
      export: 'Exportar resultados',
    },
    errors: teacherErrors.es,
  },
})

export const examples: Example[] = [{ input: 'class progress', refuses: 'no-class' }]
