/** The texts and examples of `class remove`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { studentErrors } from '../../src/features/course/classroom/find-student.ts'

export const text = defineTexts({
  en: {
    summary: 'Remove a student from the class, which frees a place',
    act: 'Remove [a student]',
    aliases: [],
    args: { student: 'Name or account of the student' },
    strings: {
      will: 'Remove {name} from the class',
      done: '{name} removed from the class',
      account: 'Account',
      lost: 'The practice cluster and the progress of this student are deleted.',
      listed: 'This student is on the class list, and can join again only after a start with --roster.',
    },
    errors: studentErrors.en,
  },
  es: {
    summary: 'Quitar a un estudiante de la clase, lo que libera un cupo',
    act: 'Quitar a [un estudiante]',
    aliases: ['quitar'],
    args: { student: 'Nombre o cuenta del estudiante' },
    strings: {
      will: 'Quitar a {name} de la clase',
      done: 'Se quitó a {name} de la clase',
      account: 'Cuenta',
      lost: 'Se eliminan el clúster de práctica y el progreso de este estudiante.',
      listed: 'Este estudiante está en la lista de la clase, y solo podrá volver a entrar tras un inicio con --roster.',
    },
    errors: studentErrors.es,
  },
})

export const examples: Example[] = [{ input: 'class remove ana', refuses: 'no-class' }]
