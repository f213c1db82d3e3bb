/** The texts, phrases and examples of `node sync-time`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Restart chrony on a node, so that it corrects the clock',
    act: 'Correct the clock',
    aliases: [],
    args: { node: 'The node' },
    strings: {
      title: 'Restart chrony on {node}',
      jumps: 'The clock of the node and of its containers may jump.',
      click: 'Select node {node}, then "System"; select chrony and click "Restart"',
    },
  },
  es: {
    summary: 'Reiniciar chrony en un nodo, para que corrija el reloj',
    act: 'Corregir el reloj',
    aliases: ['sincronizar-hora'],
    args: { node: 'El nodo' },
    strings: {
      title: 'Reiniciar chrony en {node}',
      jumps: 'El reloj del nodo y de sus contenedores puede saltar.',
      click: 'Selecciona el nodo {node}, luego «System»; selecciona chrony y haz clic en «Restart»',
    },
  },
})

export const phrases: Phrases = {
  en: ['(sync|fix|set) the clock of {node}'],
  es: ['sincronizar la hora de {node}'],
}

export const examples: Example[] = [{ input: 'node sync-time pve3', plans: 'node-sync-time' }]
