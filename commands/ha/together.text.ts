/** The texts, phrases and examples of `ha together`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Keep guests together on one node',
    act: 'Keep [guests] together',
    aliases: [],
    title: 'Keep {sids} together on one node',
    running: 'Saving affinity rule {rule}',
    effect: 'HA migrates them to one node now, live where possible. From then on they always migrate together.',
  },
  es: {
    summary: 'Mantener guests juntos en un nodo',
    act: 'Mantener [guests] juntos',
    aliases: ['juntar'],
    title: 'Mantener {sids} juntos en un nodo',
    running: 'Guardando la regla de afinidad {rule}',
    effect: 'HA los migra ahora a un mismo nodo, en caliente si es posible. Desde entonces siempre migran juntos.',
  },
})

export const phrases: Phrases = {
  en: ['keep {guest} (together|on the same node)'],
  es: ['mantener {guest} juntas'],
}

export const examples: Example[] = [
  { input: 'ha together ha1 ha2', plans: 'ha-config' },
  { input: 'ha together ha1', refuses: 'ha-needs-two' },
  { input: 'ha together ha1 web1', refuses: 'ha-not-managed' },
]
