/** The texts, phrases and examples of `job show`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show the progress of a job, or why it failed',
    act: 'Show the job',
    aliases: [],
    args: { job: 'Job id. Default: the newest job' },
    strings: {
      at: 'Requested',
      scheduled: 'scheduled',
      due: 'Scheduled for',
      took: 'Ended',
      tookValue: '{at}, after {duration}',
      place: 'Position in the queue',
      waits: 'Waits for',
      waitsFor: 'job {owner}, which has locked {lock}',
      holds: 'Locks',
      tasks: 'Proxmox tasks',
      log: 'Log',
    },
  },
  es: {
    summary: 'Mostrar el avance de un trabajo, o por qué falló',
    act: 'Ver el trabajo',
    aliases: ['ver', 'mostrar'],
    args: { job: 'Id del trabajo. Por defecto: el más reciente' },
    strings: {
      at: 'Solicitado',
      scheduled: 'programado',
      due: 'Programado para',
      took: 'Terminó',
      tookValue: '{at}, después de {duration}',
      place: 'Posición en la cola',
      waits: 'Espera',
      waitsFor: 'al trabajo {owner}, que bloquea {lock}',
      holds: 'Bloqueos',
      tasks: 'Tareas de Proxmox',
      log: 'Registro',
    },
  },
})

export const phrases: Phrases = {
  en: ['{job}', 'why did (it|the job) fail', 'job (status|failed)'],
  es: ['por qué falló el trabajo'],
}

export const examples: Example[] = [
  { input: 'job show j-4f2a9c', refuses: 'unknown-job' },
  { input: 'job show', refuses: 'unknown-job' },
]
