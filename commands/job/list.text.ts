/** The texts, phrases and examples of `job list`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List the jobs, newest first',
    act: 'List jobs',
    aliases: [],
    args: { live: 'Only jobs that are queued or running', scheduled: 'Only jobs that wait for their time' },
    strings: {
      title: '{count} jobs',
      live: '{count} not finished',
      failed: '{count} failed',
      scheduled: '{count} scheduled',
      scheduledFor: 'scheduled for {time}',
      moreScheduled: 'The next {shown} of {count} scheduled jobs are shown.',
      seeScheduled: 'To see more: `job list scheduled:true`',
      noneScheduled: 'No job is scheduled. To schedule one, add a time to its command, such as `at:02:00`.',
      noneFailed: 'none failed',
      none: 'No jobs yet. A command such as `vm create NAME` starts one.',
      noneLive: 'No job is queued or running. To see all: `job list`.',
      what: 'Task',
      when: 'Requested',
      who: 'By',
      place: 'position {position}',
    },
  },
  es: {
    summary: 'Listar los trabajos, los más recientes primero',
    act: 'Ver los trabajos',
    aliases: ['listar'],
    args: { live: 'Solo los trabajos en cola o en ejecución', scheduled: 'Solo los trabajos que esperan su hora' },
    strings: {
      title: '{count} trabajos',
      live: '{count} sin terminar',
      failed: '{count} fallidos',
      scheduled: '{count} con hora programada',
      scheduledFor: 'programado para el {time}',
      moreScheduled: 'Se muestran los próximos {shown} de {count} trabajos programados.',
      seeScheduled: 'Para ver más: `job list scheduled:true`',
      noneScheduled: 'No hay trabajos programados. Para programar uno, agrega una hora a su comando, como `at:02:00`.',
      noneFailed: 'sin fallas',
      none: 'Todavía no hay trabajos. Un comando como `vm create NAME` inicia uno.',
      noneLive: 'Ningún trabajo está en cola ni en ejecución. Para ver todos: `job list`.',
      what: 'Tarea',
      when: 'Solicitado',
      who: 'Por',
      place: 'posición {position}',
    },
  },
})

export const phrases: Phrases = {
  en: [
    'jobs',
    ['(running|pending) jobs', 'live:true'],
    ['(scheduled jobs|what is scheduled)', 'scheduled:true'],
    '(is it done|progress|are you done)',
    '(migration|backup|clone|download|restore|update) (progress|running)',
    '(migration|clone|download|restore) (status|failed|stuck)',
  ],
  es: [
    '(trabajos|ya terminó|cuánto falta)',
    'cómo va la migración',
    ['(trabajos programados|qué hay programado)', 'scheduled:true'],
  ],
}

export const examples: Example[] = [
  { input: 'job list', answers: true },
  { input: 'job list live:true', answers: true },
  { input: 'job list scheduled:true', answers: true },
]
