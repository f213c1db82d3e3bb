/** The texts, phrases and examples of `learn progress`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List the lessons, which of them you have passed, and your grades with their points',
    act: 'Show my progress',
    aliases: [],
    args: {},
    strings: {
      title: '{passed} of {count} lessons passed',
      jump: 'Open any lesson by its number: `/pve learn start 1`. That replaces your cluster and keeps your progress.',
    },
  },
  es: {
    summary: 'Listar las lecciones, cuáles aprobaste y tus notas con sus puntos',
    act: 'Ver mi avance',
    aliases: ['progreso', 'avance'],
    args: {},
    strings: {
      title: '{passed} de {count} lecciones aprobadas',
      jump: 'Abre cualquier lección por su número: `/pve aprender empezar 1`. Eso reemplaza tu clúster y conserva tu progreso.',
    },
  },
})

export const phrases: Phrases = {
  en: ['(lessons|my progress)'],
  es: ['(lecciones|mi progreso)'],
}

export const examples: Example[] = [{ input: 'learn progress', refuses: 'course-off' }]
