/** The texts, phrases and examples of `job cancel`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Cancel a job that is scheduled, queued or running',
    act: 'Cancel a job',
    aliases: [],
    args: { job: 'Job id' },
    strings: {
      title: 'Cancel: {title}',
      leftQueue: 'The job was still queued. Nothing was changed.',
      unscheduled: 'The job is no longer scheduled. Nothing was changed.',
      seeCard: 'Its own card will show the result.',
      unstoppableTitle: 'Too late for the current step: {title}',
      clickTask: 'Open the task {type} of node {node} in the task list at the bottom, then click "Stop"',
    },
  },
  es: {
    summary: 'Cancelar un trabajo programado, en cola o en ejecución',
    act: 'Cancelar un trabajo',
    aliases: ['cancelar'],
    args: { job: 'Id del trabajo' },
    strings: {
      title: 'Cancelar: {title}',
      leftQueue: 'El trabajo todavía estaba en cola. No se cambió nada.',
      unscheduled: 'El trabajo ya no está programado. No se cambió nada.',
      seeCard: 'Su tarjeta mostrará el resultado.',
      unstoppableTitle: 'Demasiado tarde para el paso actual: {title}',
      clickTask: 'Abre la tarea {type} del nodo {node} en la lista de tareas de abajo, luego clic en «Stop»',
    },
  },
})

export const phrases: Phrases = {
  en: [
    'cancel {job}',
    '(cancel|stop|kill) the (job|task)',
    'cancel',
    '(cancel|stop) the (backup|migration|download|clone|update)',
    'cancel the (reboot|shutdown|scheduled reboot|scheduled shutdown)',
  ],
  es: ['cancela el trabajo', 'cancela el (reinicio|apagado)'],
}

export const examples: Example[] = [{ input: 'job cancel j-4f2a9c', refuses: 'unknown-job' }]
