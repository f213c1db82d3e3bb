/** The texts, phrases and examples of `drill overdue`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'HA groups and rules that no drill has tested for long',
    act: 'List overdue drills',
    aliases: [],
    args: {},
  },
  es: {
    summary: 'Grupos y reglas de HA que ningún simulacro probó hace tiempo',
    act: 'Ver simulacros atrasados',
    aliases: ['vencidos'],
    args: {},
  },
})

export const phrases: Phrases = {
  en: ['(overdue|untested) drills'],
  es: ['simulacros vencidos'],
}

export const examples: Example[] = [{ input: 'drill overdue', answers: true }]
