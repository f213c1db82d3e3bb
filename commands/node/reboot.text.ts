/** The texts, phrases and examples of `node reboot`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Reboot a node; shows first what happens to its guests',
    act: 'Reboot [a node]',
    aliases: [],
  },
  es: {
    summary: 'Reiniciar un nodo; muestra antes qué pasará con sus guests',
    act: 'Reiniciar [un nodo]',
    aliases: ['reiniciar'],
  },
})

export const phrases: Phrases = {
  en: ['reboot {node}', 'reboot a node'],
  es: ['reiniciar {node}'],
}

export const examples: Example[] = [
  { input: 'node reboot pve3', plans: 'node-power' },
  { input: 'node reboot pve9', refuses: 'unknown-node' },
]
