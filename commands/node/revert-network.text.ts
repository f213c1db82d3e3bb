/** The texts and examples of `node revert-network`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Discard the network changes of a node that are not applied yet',
    act: 'Discard network changes',
    aliases: [],
    args: { node: 'The node' },
    strings: {
      title: 'Discard the pending network changes of {node}',
      click: 'Select node {node}, then "Network", then click "Revert"',
    },
    errors: {
      'nothing-pending': { says: 'Node {node} has no pending network changes.', hint: 'node network {node}' },
    },
  },
  es: {
    summary: 'Descartar los cambios de red de un nodo que todavía no se aplicaron',
    act: 'Descartar cambios de red',
    aliases: ['revertir-red'],
    args: { node: 'El nodo' },
    strings: {
      title: 'Descartar los cambios de red pendientes de {node}',
      click: 'Selecciona el nodo {node}, luego «Network» y haz clic en «Revert»',
    },
    errors: {
      'nothing-pending': 'El nodo {node} no tiene cambios de red pendientes.',
    },
  },
})

export const examples: Example[] = [
  { input: 'node revert-network pve2', plans: 'node-revert-network' },
  { input: 'node revert-network pve3', refuses: 'nothing-pending' },
]
