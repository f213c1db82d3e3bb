import type { Same } from '../../core/language.ts'

export const lessonErrorsEn = {
  'course-off': {
    says: 'The course is not enabled in this installation.',
    hint: 'Ask an admin to add the section "classroom" to the configuration, or start a class on your own computer: see docs/guide/teaching.md.',
  },
  'no-lesson': { says: 'You have not started the course yet.', hint: 'learn start', button: 'Start the course' },
}

export const lessonErrorsEs: Same<typeof lessonErrorsEn> = {
  'course-off': {
    says: 'El curso no está activado en esta instalación.',
    hint: 'Pide a un administrador que agregue la sección «classroom» a la configuración, o abre una clase en tu computadora: consulta docs/es/teaching.md.',
  },
  'no-lesson': { says: 'Todavía no empiezas el curso.', hint: 'aprender empezar', button: 'Empezar el curso' },
}
