/** The texts, phrases and examples of `task list`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List the newest tasks of Proxmox',
    act: 'List tasks',
    aliases: [],
    args: {
      guest: 'Only those of this guest',
      node: 'Only those on this node',
      type: 'Only this type, such as vzdump; vncproxy also shows vm screen',
      failed: 'Only those with errors or warnings',
      running: 'Only those that are running',
      limit: 'How many to show',
    },
    strings: {
      title: '{count} recent tasks in {cluster}',
      failedCount: '{count} failed',
      warningCount: '{count} with warnings',
      runningCount: '{count} running',
      noneFailed: 'none failed',
      unreadCount: 'those of {count} nodes unknown',
      none: 'No task was found.',
      showLog: 'To read a log: `task log {id}`',
      unread: 'The tasks of {nodes} are unknown: no answer came.',
      started: 'Started',
      task: 'Task',
      user: 'User',
      result: 'Result',
    },
  },
  es: {
    summary: 'Listar las tareas más recientes de Proxmox',
    act: 'Ver las tareas',
    aliases: ['listar'],
    args: {
      guest: 'Solo las de este guest',
      node: 'Solo las de este nodo',
      type: 'Solo este tipo, como vzdump; vncproxy muestra también vm screen',
      failed: 'Solo las que tienen errores o advertencias',
      running: 'Solo las que están en curso',
      limit: 'Cuántas mostrar',
    },
    strings: {
      title: '{count} tareas recientes en {cluster}',
      failedCount: '{count} fallidas',
      warningCount: '{count} con advertencias',
      runningCount: '{count} en curso',
      noneFailed: 'sin fallas',
      unreadCount: 'faltan las de {count} nodos',
      none: 'No se encontró ninguna tarea.',
      showLog: 'Para leer un registro: `task log {id}`',
      unread: 'Se desconocen las tareas de {nodes}: no llegó respuesta.',
      started: 'Inicio',
      task: 'Tarea',
      user: 'Usuario',
      result: 'Resultado',
    },
  },
})

export const phrases: Phrases = {
  en: [
    'tasks (|of {guest}|on {node})',
    '(logs|history) (|of {guest})',
    'history of {node}',
    'did ({guest}|{node})',
    'when was {guest} (migrated|rebooted|started|stopped)',
    ['(what failed|failed tasks|error logs)', 'failed:true'],
    'what is the cluster doing tasks',
  ],
  es: ['(tareas|historial)'],
}

export const examples: Example[] = [
  { input: 'task list', answers: true },
  { input: 'task list web1', answers: true },
  { input: 'task list node:pve2 type:vzdump failed:true', answers: true },
  { input: 'task list node:pve9', refuses: 'unknown-node' },
]
