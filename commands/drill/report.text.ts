/** The texts, phrases and examples of `drill report`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'The report of a drill: predicted and actual downtime of each guest, and the timeline',
    act: "Show a drill's report",
    aliases: [],
    args: { drill: 'Id of the drill. Default: the newest' },
    errors: {
      'no-report': { says: 'There are no drill reports in {cluster} yet.', hint: 'drill overdue' },
      'unknown-drill': { says: 'Unknown drill: {given}', hint: 'drill history' },
    },
  },
  es: {
    summary: 'El informe de un simulacro: caída prevista y real de cada guest, y la cronología',
    act: 'Ver informe de simulacro',
    aliases: ['informe'],
    args: { drill: 'Id del simulacro. Por defecto: el último' },
    errors: {
      'no-report': 'En {cluster} todavía no hay informes de simulacros.',
      'unknown-drill': 'Simulacro desconocido: {given}',
    },
  },
})

export const phrases: Phrases = {
  en: ['drill (report|result|status)', 'did the drill (|pass)', 'failover test result'],
  es: ['resultado del simulacro'],
}

export const examples: Example[] = [
  { input: 'drill report', refuses: 'no-report' },
  { input: 'drill report j-0000', refuses: 'unknown-drill' },
]
