/** The texts, phrases and examples of `ha apart`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Keep guests on different nodes',
    act: 'Keep [guests] apart',
    aliases: [],
    title: 'Keep {sids} on different nodes',
    running: 'Saving affinity rule {rule}',
    effect: 'HA migrates those that share a node, live where possible. With too few nodes online, one stays stopped.',
  },
  es: {
    summary: 'Mantener guests en nodos distintos',
    act: 'Separar [guests]',
    aliases: ['separar'],
    title: 'Mantener {sids} en nodos distintos',
    running: 'Guardando la regla de afinidad {rule}',
    effect:
      'HA migra los que comparten un nodo, en caliente si es posible. Con muy pocos nodos en línea, uno queda detenido.',
  },
})

export const phrases: Phrases = {
  en: ['keep {guest} (apart|separate|on different nodes)', '(separate|anti-affinity) {guest}'],
  es: ['separar {guest}', '{guest} en nodos distintos'],
}

export const examples: Example[] = [
  { input: 'ha apart ha1 ha2', plans: 'ha-config' },
  { input: 'ha apart ha1', refuses: 'ha-needs-two' },
  { input: 'ha apart ha1 web1', refuses: 'ha-not-managed' },
]
