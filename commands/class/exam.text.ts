/** The texts and examples of `class exam`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { studentErrors } from '../../src/features/course/classroom/find-student.ts'

export const text = defineTexts({
  en: {
    summary: 'Open or close the exam that counts, or give a student another try',
    act: 'Manage the exam',
    aliases: [],
    args: { action: 'open, close or retake. Default: show the state', student: 'For a retake: name or account' },
    strings: {
      title: 'The exam of the class',
      open: 'The exam is open',
      closed: 'The exam is closed',
      whileOpen: 'The next exam of each student without a grade counts. `/pve class exam close` is the deadline.',
      whileClosed: 'An exam that a student begins now is practice. To let it count: `/pve class exam open`',
      working: 'Still in the exam',
      retakes: 'Retakes not begun',
      withoutGrade: 'Without an exam grade',
      openButton: 'Open the exam',
      closeButton: 'Close the exam',
      closeWarning: 'Open exams that count are handed in as they are, and retakes that have not begun are withdrawn.',
      handedIn: 'Handed in now',
      failed: 'Not handed in, because the cluster did not answer: {names}. Run `/pve class exam close` again.',
      willRetake: 'Give {name} another try at the exam',
      retake: 'The next exam of {name} counts',
      replaces: 'Its grade will replace {grade} of 10, even if it is lower.',
      evenIfClosed: 'It can begin while the exam is closed, until you close it again.',
    },
    errors: {
      ...studentErrors.en,
      'retake-of-whom': { says: 'A retake needs the name of a student.', hint: 'Type class exam retake NAME.' },
      'whole-class': {
        says: 'The exam opens and closes for the whole class.',
        hint: 'For one student, type class exam retake NAME.',
      },
    },
  },
  es: {
    summary: 'Abrir o cerrar el examen que cuenta, o dar otro intento a un estudiante',
    act: 'Administrar el examen',
    aliases: ['examen'],
    args: { action: 'open, close o retake. Por defecto: ver el estado', student: 'Para repetir: nombre o cuenta' },
    strings: {
      title: 'El examen de la clase',
      open: 'El examen está abierto',
      closed: 'El examen está cerrado',
      whileOpen: 'Cuenta el próximo examen de cada estudiante sin nota. El plazo termina con `/pve class exam close`.',
      whileClosed: 'El examen que un estudiante empiece ahora es de práctica. Para que cuente: `/pve class exam open`',
      working: 'Siguen en el examen',
      retakes: 'Nuevos intentos sin empezar',
      withoutGrade: 'Sin nota de examen',
      openButton: 'Abrir el examen',
      closeButton: 'Cerrar el examen',
      closeWarning:
        'Los exámenes abiertos que cuentan se entregan tal como están, y se retiran los nuevos intentos sin empezar.',
      handedIn: 'Entregados ahora',
      failed: 'Sin entregar, porque el clúster no respondió: {names}. Ejecuta `/pve class exam close` otra vez.',
      willRetake: 'Dar a {name} otro intento del examen',
      retake: 'El próximo examen de {name} cuenta',
      replaces: 'Su nota reemplazará el {grade} de 10, aunque sea menor.',
      evenIfClosed: 'Puede empezarlo con el examen cerrado, hasta que lo cierres otra vez.',
    },
    errors: {
      ...studentErrors.es,
      'retake-of-whom': {
        says: 'Para repetir el examen falta el nombre del estudiante.',
        hint: 'Escribe clase examen repetir NOMBRE.',
      },
      'whole-class': {
        says: 'El examen se abre y se cierra para toda la clase.',
        hint: 'Para un solo estudiante, escribe clase examen repetir NOMBRE.',
      },
    },
  },
})

export const examples: Example[] = [
  { input: 'class exam open', refuses: 'no-class' },
  { input: 'class exam close', refuses: 'no-class' },
  { input: 'class exam retake ana', refuses: 'no-class' },
]
