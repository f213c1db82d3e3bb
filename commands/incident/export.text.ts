/** The texts, phrases and examples of `incident export`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Export an incident with its timeline as Markdown or JSON',
    act: 'Export [an incident]',
    aliases: [],
    args: { incident: 'Id. Default: the newest incident', format: 'markdown (a table) or json' },
    strings: { title: 'Export of incident {incident}' },
  },
  es: {
    summary: 'Exportar un incidente con su historia en Markdown o JSON',
    act: 'Exportar [un incidente]',
    aliases: ['exportar'],
    args: { incident: 'Id. Por defecto: el incidente más reciente', format: 'markdown (una tabla) o json' },
    strings: { title: 'Exportación del incidente {incident}' },
  },
})

export const phrases: Phrases = {
  en: ['(postmortem|post mortem|incident report)'],
  es: ['informe del incidente'],
}

export const examples: Example[] = [
  { input: 'incident export i-4f2a9c', answers: true },
  { input: 'incident export i-4f2a9c json', answers: true },
]
