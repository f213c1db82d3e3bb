/** The texts, phrases and examples of `node shutdown`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Shut down a node; shows first what happens to its guests',
    act: 'Shut down [a node]',
    aliases: [],
  },
  es: {
    summary: 'Apagar un nodo; muestra antes qué pasará con sus guests',
    act: 'Apagar [un nodo]',
    aliases: ['apagar'],
  },
})

export const phrases: Phrases = {
  en: ['(shut down|stop) {node}', '{node} off', '(shut down|stop) a node'],
  es: ['apagar {node}'],
}

export const examples: Example[] = [
  { input: 'node shutdown pve3', plans: 'node-power' },
  { input: 'node shutdown pve9', refuses: 'unknown-node' },
]
