import type { Bilingual, Same } from '../../core/language.ts'

/** The texts that several `learn` commands and the page share. */

const en = {
  title: 'Lesson {number} of {count}: {title}',
  optionalTitle: 'Lesson {number} (optional): {title}',
  goal: 'Your goal: {goal}',
  whenDone: 'When you are done: `/pve learn check`. If you are stuck: `/pve learn hint`.',
  terms: 'New terms: {terms}. Look one up like this: `/pve glossary {first}`',
  taskDone: 'Task done. One question to finish lesson {number}',
  howToAnswer: 'Press a button, or answer like this: `/pve learn answer a`.',
  invitation: 'New to Proxmox? `/pve learn start` opens a course on a simulated cluster of your own.',
  wayBack: 'Your lesson: `/pve learn start` · a hint: `/pve learn hint` · when you are done: `/pve learn check`',
  buttons: {
    start: 'Show the lesson',
    check: 'Check',
    hint: 'Hint',
    next: 'Next lesson',
    progress: 'My progress',
  },
}

export const courseTexts: Bilingual<typeof en> = {
  en,
  es: {
    title: 'Lección {number} de {count}: {title}',
    optionalTitle: 'Lección {number} (opcional): {title}',
    goal: 'Tu meta: {goal}',
    whenDone: 'Cuando termines: `/pve aprender comprobar`. Si no sabes cómo seguir: `/pve aprender pista`.',
    terms: 'Términos nuevos: {terms}. Consúltalos así: `/pve glosario {first}`',
    taskDone: 'Tarea cumplida. Una pregunta para terminar la lección {number}',
    howToAnswer: 'Pulsa un botón, o responde así: `/pve aprender responder a`.',
    invitation: '¿Primera vez con Proxmox? `/pve aprender empezar` abre un curso en tu propio clúster simulado.',
    wayBack:
      'Tu lección: `/pve aprender empezar` · una pista: `/pve aprender pista` · cuando termines: `/pve aprender comprobar`',
    buttons: {
      start: 'Ver la lección',
      check: 'Comprobar',
      hint: 'Pista',
      next: 'Siguiente lección',
      progress: 'Mi progreso',
    },
  },
}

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
