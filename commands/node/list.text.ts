/** The texts, phrases and examples of `node list`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List the nodes with their load',
    act: 'List nodes',
    aliases: [],
    args: {},
    strings: { title: 'Nodes of {cluster}: {online} of {count} online' },
  },
  es: {
    summary: 'Listar los nodos con su carga',
    act: 'Ver los nodos',
    aliases: ['listar'],
    args: {},
    strings: { title: 'Nodos de {cluster}: {online} de {count} en línea' },
  },
})

export const phrases: Phrases = {
  en: [
    '(nodes|servers|pvecm nodes|who is in the cluster|uptime|load|versions)',
    '(nodes|servers) (status|online|busy|ok|uptime|version)',
    '(memory|cpu) (|usage|free)',
    '(nodes|servers) (memory|cpu) (|free|usage)',
    '(which node has the most free|how much free) (memory|cpu)',
    '(proxmox|cluster) version',
  ],
  es: ['(nodos|servidores)', 'qué nodo tiene más memoria libre'],
}

export const examples: Example[] = [{ input: 'node list', answers: true }]
