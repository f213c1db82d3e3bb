/** The texts, phrases and examples of `job retry`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Retry a job that failed or was cancelled',
    act: 'Retry a job',
    aliases: [],
    args: { job: 'Job id' },
    strings: {
      title: 'Retry: {title}',
      again: 'Started again as {id}. Its card shows the progress.',
    },
    errors: {
      'ended-with-warning': {
        says: 'Job {job} ended with a warning. Read it, and type the command again if needed.',
        hint: 'job show {job}',
      },
      'went-well': { says: 'Job {job} succeeded, so there is nothing to retry.', hint: 'job show {job}' },
    },
  },
  es: {
    summary: 'Reintentar un trabajo que falló o se canceló',
    act: 'Reintentar un trabajo',
    aliases: ['reintentar'],
    args: { job: 'Id del trabajo' },
    strings: {
      title: 'Reintentar: {title}',
      again: 'Se inició otra vez como {id}. Su tarjeta muestra el avance.',
    },
    errors: {
      'ended-with-warning':
        'El trabajo {job} terminó con una advertencia. Léela y, si hace falta, escribe el comando otra vez.',
      'went-well': 'El trabajo {job} terminó bien, así que no hay nada que reintentar.',
    },
  },
})

export const phrases: Phrases = {
  en: ['retry (|the job|the failed job|{job})'],
  es: ['reintenta el trabajo'],
}

export const examples: Example[] = [{ input: 'job retry j-4f2a9c', refuses: 'unknown-job' }]
