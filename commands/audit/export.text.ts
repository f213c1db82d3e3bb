/** The texts, phrases and examples of `audit export`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Export the newest entries of the audit trail as Markdown or JSON',
    act: 'Export the audit trail',
    aliases: [],
    args: {
      format: 'markdown (a table) or json (one entry per line, with its signature)',
      who: 'A person, or an identity such as slack:U1',
      job: 'Job id',
      most: 'Number of entries',
    },
    strings: { title: 'Audit trail: {count} recent entries', none: 'No entry matches.', changed: 'MODIFIED' },
  },
  es: {
    summary: 'Exportar las entradas más recientes de la auditoría en Markdown o JSON',
    act: 'Exportar la auditoría',
    aliases: ['exportar'],
    args: {
      format: 'markdown (una tabla) o json (una entrada por línea, con su firma)',
      who: 'Una persona, o una identidad como slack:U1',
      job: 'Id del trabajo',
      most: 'Número de entradas',
    },
    strings: {
      title: 'Auditoría: {count} entradas recientes',
      none: 'Ninguna entrada coincide.',
      changed: 'MODIFICADA',
    },
  },
})

export const phrases: Phrases = {
  en: ['export the audit log'],
  es: ['exportar la auditoría'],
}

export const examples: Example[] = [
  { input: 'audit export', answers: true },
  { input: 'audit export json most:10', answers: true },
]
