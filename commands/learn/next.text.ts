/** The texts, phrases and examples of `learn next`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Go on to the next lesson',
    act: 'Next lesson',
    aliases: [],
    args: {},
    strings: {
      complete: 'You have passed all {count} lessons',
      guidedComplete: 'You have passed the guided part of all {count} lessons',
      practice:
        'The cluster is still yours to practice on. Add `--explain` to a command to see how it is done in Proxmox itself.',
      exam: 'The exam is a night on call: `/pve learn exam`',
      extra: 'Optional lesson: {title}. `/pve learn start {number}`',
    },
    errors: {
      'lesson-not-passed': {
        says: 'You have not passed lesson {number} yet.',
        hint: '`learn check` says what is missing. To skip it, choose another lesson from `learn progress`.',
        button: 'Check',
      },
    },
  },
  es: {
    summary: 'Pasar a la siguiente lección',
    act: 'Siguiente lección',
    aliases: ['siguiente', 'continuar', 'seguir'],
    args: {},
    strings: {
      complete: 'Aprobaste las {count} lecciones',
      guidedComplete: 'Aprobaste la parte guiada de las {count} lecciones',
      practice:
        'El clúster sigue siendo tuyo para practicar. Agrega `--explain` a un comando para ver cómo se hace directamente en Proxmox.',
      exam: 'El examen es una noche de guardia: `/pve learn exam`',
      extra: 'Lección opcional: {title}. `/pve aprender empezar {number}`',
    },
    errors: {
      'lesson-not-passed': {
        says: 'Todavía no apruebas la lección {number}.',
        hint: '`aprender comprobar` dice qué falta. Para saltarla, elige otra lección en `aprender progreso`.',
        button: 'Comprobar',
      },
    },
  },
})

export const phrases: Phrases = {
  en: ['(next|continue the) lesson'],
  es: ['siguiente lección'],
}

export const examples: Example[] = [{ input: 'learn next', refuses: 'course-off' }]
