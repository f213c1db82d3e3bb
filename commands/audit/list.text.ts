/** The texts, phrases and examples of `audit list`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List the newest entries of the audit trail',
    act: 'Show the audit trail',
    aliases: [],
    args: { who: 'A person, or an identity such as slack:U1', job: 'Job id', most: 'Number of entries' },
    strings: {
      title: 'Audit trail: {count} entries',
      none: 'No entry matches.',
      number: 'No.',
      when: 'When',
      who: 'Who',
      event: 'Event',
      about: 'Details',
      result: 'Result',
      changed: 'MODIFIED',
      broken: 'Somebody has modified the marked entries. To check the whole trail: `audit verify`',
    },
  },
  es: {
    summary: 'Listar las entradas más recientes de la auditoría',
    act: 'Ver la auditoría',
    aliases: ['listar'],
    args: {
      who: 'Una persona, o una identidad como slack:U1',
      job: 'Id del trabajo',
      most: 'Número de entradas',
    },
    strings: {
      title: 'Auditoría: {count} entradas',
      none: 'Ninguna entrada coincide.',
      number: 'N.º',
      when: 'Cuándo',
      who: 'Quién',
      event: 'Evento',
      about: 'Detalles',
      result: 'Resultado',
      changed: 'MODIFICADA',
      broken: 'Alguien modificó las entradas marcadas. Para revisar toda la auditoría: `audit verify`',
    },
  },
})

export const phrases: Phrases = {
  en: ['audit (|log|trail)', 'who (did what|changed what)', 'change (log|history)', 'who did'],
  es: ['auditoría', 'quién hizo qué'],
}

export const examples: Example[] = [
  { input: 'audit list', answers: true },
  { input: 'audit list who:ana most:5', answers: true },
  { input: 'audit list job:j-4f2a9c', answers: true },
]
