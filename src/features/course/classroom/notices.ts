/**
 * The messages that the classroom sends to students outside of any command's reply, for example when the class is full
 * or a practice cluster can't be started. In each text, `says` is the title and `hint` is the advice below it.
 */
import { defineTexts, interpolateUnchecked, type Language } from '../../../core/language.ts'
import type { Message } from '../../../core/message.ts'
import type { ValueArguments, Values } from '../../../core/placeholders.ts'

const en = {
  'moved-to-channel': {
    says: 'Your course is in #{channel}',
    hint: 'Open "My course" in the menu. What you type there acts on your practice cluster. What you type here does not.',
  },
  'moved-to-direct': {
    says: 'Your course is in your direct messages with Quorum',
    hint: 'What you type there acts on your practice cluster. What you type here does not. If no message arrives, allow direct messages from Quorum.',
  },
  'direct-is-practice': {
    says: 'This conversation is now your practice cluster',
    hint: 'What you type here stays in it, and its cards are marked SIMULATED. Only the buttons and the thread of a real alert reach a real cluster. For anything else there, use a channel.',
  },
  'teacher-reads': {
    says: 'Your teacher can read your course',
    hint: 'Teachers see what you type for your practice cluster, and its cards. They do not see your other messages.',
  },
  'course-off': {
    says: 'The course is switched off, so nothing was done',
    hint: 'An admin can add `classroom` to quorum.yaml.',
  },
  'not-a-student': {
    says: 'You are not a student of this course',
    hint: 'Ask your teacher for the link of the class, or to add your account: {identity}',
  },
  'not-started': { says: 'You have no practice cluster yet', hint: 'Start the course: `/pve learn start`' },
  'class-full': {
    says: 'The class is full: it has room for {size} students',
    hint: 'Ask your teacher to free a place or to raise the size of the class.',
  },
  'not-your-cluster': {
    says: 'This card belongs to the practice cluster of another student',
    hint: 'Use the cards of your own course.',
  },
  'too-many-lines': {
    says: '{count} of your commands are still waiting, so this one was not run',
    hint: 'Wait for their answers, then send it again.',
  },
  'no-doctor': {
    says: 'doctor checks the installation of Quorum, which is not part of your practice cluster',
    hint: 'To check your nodes: `/pve node check`',
  },
  'lab-failed': {
    says: 'Your practice cluster could not be started',
    hint: 'Send the command again. If it still fails, give your teacher this id from the log: {incident}',
  },
  'cluster-lost': {
    says: 'Your saved cluster could not be read',
    hint: 'It is back at the start of the lesson. Your progress is kept.',
  },
  'lesson-unprepared': {
    says: 'The cluster for this lesson could not be prepared',
    hint: 'You have a plain cluster instead, so the task may not fit it. Ask your teacher to look at the file of the lesson and at the log.',
  },
  'password-given': {
    says: 'Filled in for you: {label}',
    hint: 'With a real cluster you would enter it outside the chat. Never type a password here.',
  },
  removed: {
    says: 'Your teacher has removed you from the course',
    hint: 'Your practice cluster and your progress are deleted. Direct messages to Quorum are no longer simulated.',
  },
  'exam-closed': { says: 'The exam is closed', hint: 'An exam that you begin now is practice, and gives no grade.' },
  'exam-begun': { says: 'You have begun the exam that counts', hint: '' },
  'exam-replaced': { says: 'A later message about the exam replaces this one', hint: '' },
  'cluster-replaced': { says: 'Ended: the practice cluster was reset', hint: '' },
} as const

const texts = defineTexts({
  en,
  es: {
    'moved-to-channel': {
      says: 'Tu curso está en #{channel}',
      hint: 'Abre "Mi curso" en el menú. Lo que escribas allí actúa en tu clúster de práctica. Lo que escribas aquí, no.',
    },
    'moved-to-direct': {
      says: 'Tu curso está en tus mensajes directos con Quorum',
      hint: 'Lo que escribas allí actúa en tu clúster de práctica. Lo que escribas aquí, no. Si no llega ningún mensaje, permite los mensajes directos de Quorum.',
    },
    'direct-is-practice': {
      says: 'Esta conversación ahora es tu clúster de práctica',
      hint: 'Lo que escribas aquí se queda en él, y sus tarjetas llevan la marca SIMULADO. Solo los botones y el hilo de una alerta real llegan a un clúster real. Para todo lo demás, usa un canal.',
    },
    'teacher-reads': {
      says: 'Tu docente puede leer tu curso',
      hint: 'Los docentes ven lo que escribes para tu clúster de práctica y sus tarjetas. No ven tus otros mensajes.',
    },
    'course-off': {
      says: 'El curso está desactivado, así que no se hizo nada',
      hint: 'Un administrador puede agregar `classroom` a quorum.yaml.',
    },
    'not-a-student': {
      says: 'No eres estudiante de este curso',
      hint: 'Pide a tu docente el enlace de la clase, o que agregue tu cuenta: {identity}',
    },
    'not-started': { says: 'Aún no tienes un clúster de práctica', hint: 'Empieza el curso: `/pve learn start`' },
    'class-full': {
      says: 'La clase está llena: tiene cupo para {size} estudiantes',
      hint: 'Pide a tu docente que libere un cupo o que aumente el tamaño de la clase.',
    },
    'not-your-cluster': {
      says: 'Esta tarjeta es del clúster de práctica de otro estudiante',
      hint: 'Usa las tarjetas de tu propio curso.',
    },
    'too-many-lines': {
      says: '{count} de tus comandos siguen en espera, así que este no se ejecutó',
      hint: 'Espera sus respuestas y envíalo otra vez.',
    },
    'no-doctor': {
      says: 'doctor revisa la instalación de Quorum, que no es parte de tu clúster de práctica',
      hint: 'Para revisar tus nodos: `/pve nodo revisar`',
    },
    'lab-failed': {
      says: 'No se pudo iniciar tu clúster de práctica',
      hint: 'Envía el comando otra vez. Si sigue fallando, dale a tu docente este id del log: {incident}',
    },
    'cluster-lost': {
      says: 'No se pudo leer tu clúster guardado',
      hint: 'Volvió al inicio de la lección. Tu progreso se conserva.',
    },
    'lesson-unprepared': {
      says: 'No se pudo preparar el clúster de esta lección',
      hint: 'En su lugar tienes un clúster básico, así que la tarea puede no coincidir con él. Pide a tu docente que revise el archivo de la lección y el log.',
    },
    'password-given': {
      says: 'Quorum escribió por ti: {label}',
      hint: 'Con un clúster real la ingresarías fuera del chat. Nunca escribas una contraseña aquí.',
    },
    removed: {
      says: 'Tu docente te quitó del curso',
      hint: 'Se eliminaron tu clúster de práctica y tu progreso. Los mensajes directos a Quorum ya no son simulados.',
    },
    'exam-closed': {
      says: 'El examen está cerrado',
      hint: 'El examen que empieces ahora es de práctica y no da nota.',
    },
    'exam-begun': { says: 'Ya empezaste el examen que cuenta', hint: '' },
    'exam-replaced': { says: 'Un aviso posterior sobre el examen reemplaza a este', hint: '' },
    'cluster-replaced': { says: 'Terminó: se restableció el clúster de práctica', hint: '' },
  },
})

export type NoticeCode = keyof typeof en

/** The arguments that follow a notice's code, which hold the values for the placeholders in its texts. */
export type NoticeArguments<Code extends NoticeCode> = ValueArguments<(typeof en)[Code]['says' | 'hint']>

/** Builds an informational message. The overload checks at compile time that all placeholders have values. */
export function notice<Code extends NoticeCode>(
  code: Code,
  language: Language,
  ...values: NoticeArguments<Code>
): Message & { text: string }
export function notice(code: NoticeCode, language: Language, values?: Values): Message & { text: string } {
  const { says, hint } = texts[language][code]
  // No placeholder check is needed here, because the public signature has already done it.
  return { title: interpolateUnchecked(says, values), state: 'info', text: interpolateUnchecked(hint, values) }
}

/** Like `notice`, but builds an error message. Any `/pve …` commands in the hint are offered as next steps. */
export function refusal<Code extends NoticeCode>(
  code: Code,
  language: Language,
  ...values: NoticeArguments<Code>
): Message {
  const { title, text: hint } = notice(code, language, ...values)
  return { title, state: 'refused', error: { code, says: title, hint, commands: hint.match(/\/pve [^`]+/g) ?? [] } }
}
