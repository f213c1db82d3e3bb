/** The texts, phrases and examples of `storage list`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List the storages with their usage and nodes',
    act: 'List storages',
    aliases: [],
    args: { node: 'Only storages of this node' },
    strings: {
      title: '{count} storages in {cluster}',
      full: '{storage} is {percent} % full',
      unknown: '{count} not available on every node',
      fine: 'the fullest is at {percent} %',
      shared: 'Shared',
      nodes: 'Nodes',
      cannotRead: '{node} (unknown)',
      text: '{storages}: some nodes cannot use it now, so their values are unknown.',
    },
  },
  es: {
    summary: 'Listar los almacenamientos con su uso y sus nodos',
    act: 'Ver los almacenamientos',
    aliases: ['listar'],
    args: { node: 'Solo los almacenamientos de este nodo' },
    strings: {
      title: '{count} almacenamientos en {cluster}',
      full: '{storage} está al {percent} %',
      unknown: '{count} sin acceso desde algún nodo',
      fine: 'el más lleno está al {percent} %',
      shared: 'Compartido',
      nodes: 'Nodos',
      cannotRead: '{node} (desconocido)',
      text: '{storages}: algunos nodos no pueden usarlo ahora, así que sus valores son desconocidos.',
    },
  },
})

export const phrases: Phrases = {
  en: ['storage (|space|usage|pools|health)', '(disk|storage) (full|space|usage)', '(space|disks)', 'what is full'],
  es: ['(almacenamiento|disco lleno|cuánto espacio queda)'],
}

export const examples: Example[] = [
  { input: 'storage list', answers: true },
  { input: 'storage list node:pve1', answers: true },
  { input: 'storage list node:pve9', refuses: 'unknown-node' },
]
