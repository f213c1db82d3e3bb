/** The texts, phrases and examples of `snooze`. */

import type { Example, Phrases } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Hide findings of the health report for a time',
    act: 'Hide findings',
    aliases: [],
    args: {
      check: 'The check that made the findings',
      about: 'Guests, nodes or storages, with commas. Default: all',
      for: 'Such as 12h or 30d',
      end: 'Show them again now',
      forever: 'Hide for good what is intended, such as a disk without backup',
    },
    strings: {
      title: 'Snoozed until {time}: {check} ({subjects})',
      hidden: 'Hidden for good: {check} ({subjects})',
      ended: 'No longer snoozed: {check} ({subjects})',
      undo: 'To show the findings of this check again: `/pve snooze {id} end:true`',
    },
    errors: {
      'no-such-finding': { says: 'The last check had no such finding.', hint: 'health {check}' },
      'not-for-good': { says: 'These findings can only be hidden for a time.', hint: 'health {check}' },
    },
  },
  es: {
    summary: 'Ocultar por un tiempo hallazgos del informe de salud',
    act: 'Ocultar hallazgos',
    aliases: ['posponer'],
    args: {
      check: 'La comprobación de los hallazgos',
      about: 'Guests, nodos o almacenamientos, con comas. Por defecto: todos',
      for: 'Por ejemplo 12h o 30d',
      end: 'Mostrarlos de nuevo ahora',
      forever: 'Ocultar para siempre lo que es a propósito, como un disco sin respaldo',
    },
    strings: {
      title: 'Pospuesto hasta el {time}: {check} ({subjects})',
      hidden: 'Oculto para siempre: {check} ({subjects})',
      ended: 'Ya no está pospuesto: {check} ({subjects})',
      undo: 'Para mostrar de nuevo los hallazgos de esta comprobación: `/pve snooze {id} end:true`',
    },
    errors: {
      'no-such-finding': 'La última comprobación no tuvo ese hallazgo.',
      'not-for-good': 'Estos hallazgos solo se pueden ocultar por un tiempo.',
    },
  },
})

export const phrases: Phrases = {
  en: ['(snooze|hide|ignore) the (warning|findings)', ['(snooze|hide|ignore) the backup warning', 'check:backups']],
  es: ['ocultar las advertencias'],
}

export const examples: Example[] = [
  { input: 'snooze backups web1 for:30d', answers: true },
  { input: 'snooze backups end:true', answers: true },
  { input: 'snooze backups web1 forever:true', refuses: 'not-for-good' },
  { input: 'snooze disks pve1', refuses: 'no-such-finding' },
]
