/** The texts, phrases and examples of `task log`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { taskErrors } from '../../src/proxmox/tasks/task-history.ts'

export const text = defineTexts({
  en: {
    summary: 'Show the log of a Proxmox task',
    act: "Show the task's log",
    aliases: [],
    args: {
      task: 'ID from task list, UPID, or a guest for its newest task. Default: the newest task',
      lines: 'Number of lines, from the end',
    },
    strings: {
      title: '{task} on {node}: {result}',
      good: 'done',
      warning: 'done, with warnings',
      bad: 'failed',
      busy: 'running',
      started: 'Started',
      duration: 'Duration',
      user: 'User',
      result: 'Result',
      lines: 'Lines',
      lastLines: 'the last {count} of {total}',
      failedParts: 'Proxmox ended the task with OK, but its log reports a failure.',
    },
    errors: taskErrors.en,
  },
  es: {
    summary: 'Mostrar el registro de una tarea de Proxmox',
    act: 'Ver registro de la tarea',
    aliases: ['registro'],
    args: {
      task: 'ID de task list, UPID, o un guest para su última tarea. Por defecto: la más reciente',
      lines: 'Número de líneas, desde el final',
    },
    strings: {
      title: '{task} en {node}: {result}',
      good: 'terminó bien',
      warning: 'terminó con advertencias',
      bad: 'falló',
      busy: 'en curso',
      started: 'Inicio',
      duration: 'Duración',
      user: 'Usuario',
      result: 'Resultado',
      lines: 'Líneas',
      lastLines: 'las últimas {count} de {total}',
      failedParts: 'Proxmox terminó la tarea con OK, pero su registro informa de una falla.',
    },
    errors: taskErrors.es,
  },
})

export const phrases: Phrases = {
  en: ['task (log|output)'],
  es: ['registro de la tarea'],
}

export const examples: Example[] = [
  { input: 'task log web1', answers: true },
  { input: 'task log pve1-6b2e238d-107b', refuses: 'unknown-task' },
]
