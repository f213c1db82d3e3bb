/**
 * The chat messages (cards) that students receive when their teacher acts on the class: sends an announcement, cuts or
 * restores a node in everyone's simulated cluster, opens or closes the exam, or allows a retake.
 */

import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import type { Message } from '../../../core/message.ts'
import { resultCard } from '../exam/result-card.ts'
import type { Transcript } from './student.ts'
import type { ClassSwitch } from './teaching.ts'

const texts = defineTexts({
  en: {
    unnamed: 'your teacher',
    message: 'Message from {teacher}',
    'cut-power': 'Power of {node} cut by {teacher}',
    'cut-network': 'Network of {node} cut by {teacher}',
    'restore-power': 'Power of {node} switched on by {teacher}',
    'restore-network': 'Network of {node} connected by {teacher}',
    cut: 'This is an exercise for the class, and you have broken nothing. See what it does with `/pve status`. To bring the node back: `/pve learn restore {node}`. To begin the lesson again: `/pve learn reset`.',
    restore:
      'A node needs a few seconds to come back. Watch it with `/pve status`. If it stays offline: `/pve learn restore {node}`.',
    exam: {
      open: 'Exam opened by {teacher}',
      retake: 'Another try at the exam, from {teacher}',
      counts:
        'The next exam that you begin counts for your grade. Hand in any open one first. To begin: `/pve learn exam`',
    },
  },
  es: {
    unnamed: 'tu docente',
    message: 'Mensaje de {teacher}',
    'cut-power': 'Energía de {node} cortada por {teacher}',
    'cut-network': 'Red de {node} cortada por {teacher}',
    'restore-power': 'Energía de {node} conectada por {teacher}',
    'restore-network': 'Red de {node} conectada por {teacher}',
    cut: 'Es un ejercicio para la clase: no dañaste nada. Mira su efecto con `/pve status`. Para recuperar el nodo: `/pve learn restore {node}`. Para empezar la lección otra vez: `/pve learn reset`.',
    restore:
      'Un nodo tarda unos segundos en volver. Obsérvalo con `/pve status`. Si sigue fuera de línea: `/pve learn restore {node}`.',
    exam: {
      open: 'Examen abierto por {teacher}',
      retake: 'Otro intento del examen, de parte de {teacher}',
      counts:
        'El próximo examen que empieces cuenta para tu nota. Si tienes uno abierto, entrégalo primero. Para empezar: `/pve learn exam`',
    },
  },
})

/** Builds a card in one student's language. `teacherName` is undefined in `quorum class`, whose teacher has none. */
export type TeacherCard = (language: Language, teacherName: string | undefined) => Message

export function announcementCard(quote: string): TeacherCard {
  return (language, teacher = texts[language].unnamed) => ({
    title: interpolate(texts[language].message, { teacher }),
    state: 'info',
    quote,
  })
}

export function switchCard({ verb, what, node }: ClassSwitch): TeacherCard {
  return (language, teacher = texts[language].unnamed) => ({
    title: interpolate(texts[language][`${verb}-${what}`], { node, teacher }),
    state: verb === 'cut' ? 'warning' : 'info',
    text: interpolate(texts[language][verb], { node }),
  })
}

export function examNoticeCard(kind: 'open' | 'retake'): TeacherCard {
  return (language, teacher = texts[language].unnamed) => ({
    title: interpolate(texts[language].exam[kind], { teacher }),
    state: 'info',
    text: texts[language].exam.counts,
  })
}

/** Shows the student the result of the exam that was just handed in for them when the teacher closed it. */
export const examClosedCard =
  (progress: Transcript): TeacherCard =>
  (language) =>
    resultCard(progress.exams!.at(-1)!, progress, language)
