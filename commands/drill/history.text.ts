/** The texts, phrases and examples of `drill history`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Past drills, their trend, and when each HA group was last tested',
    act: 'List past drills',
    aliases: [],
    args: {},
    strings: {
      title: '{count} drills',
      withNewest: '{title}, the newest {result}',
      none: 'None yet. To plan one: drill plan NODE',
      tested: 'Last tested',
      result: 'Result',
    },
  },
  es: {
    summary: 'Simulacros anteriores, su tendencia, y cuándo se probó por última vez cada grupo de HA',
    act: 'Ver simulacros pasados',
    aliases: ['historial'],
    args: {},
    strings: {
      title: '{count} simulacros',
      withNewest: '{title}, el más reciente: {result}',
      none: 'Ninguno todavía. Para planear uno: drill plan NODO',
      tested: 'Última prueba',
      result: 'Resultado',
    },
  },
})

export const phrases: Phrases = {
  en: ['(|past|list) drills', 'when (|did we) (test failover|drill|test ha)', '(was|did) failover tested'],
  es: ['simulacros', 'cuándo fue el último simulacro'],
}

export const examples: Example[] = [{ input: 'drill history', answers: true }]
