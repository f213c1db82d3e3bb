/** The texts, phrases and examples of `node update-check`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Check the nodes for package updates; nothing is installed',
    act: 'Check for updates',
    aliases: [],
    args: { node: 'One node. Default: all that are online' },
    strings: {
      title: 'Check {nodes} for updates',
      after: 'node update',
      afterwards: 'To install',
      click: 'Select node {node}, then "Updates", and click "Refresh"',
    },
  },
  es: {
    summary: 'Buscar actualizaciones de paquetes en los nodos; no se instala nada',
    act: 'Buscar actualizaciones',
    aliases: ['actualizaciones'],
    args: { node: 'Un nodo. Por defecto: todos los que están en línea' },
    strings: {
      title: 'Buscar actualizaciones en {nodes}',
      after: 'node update',
      afterwards: 'Para instalar',
      click: 'Selecciona el nodo {node}, luego «Updates», y haz clic en «Refresh»',
    },
  },
})

export const phrases: Phrases = {
  en: ['(|any|check for|pending|node) updates (|{node})?', 'apt update?'],
  es: ['hay actualizaciones pendientes?'],
}

export const examples: Example[] = [
  { input: 'node update-check', plans: 'node-updates' },
  { input: 'node update-check pve1', plans: 'node-updates' },
  { input: 'node update-check pve9', refuses: 'unknown-node' },
]
