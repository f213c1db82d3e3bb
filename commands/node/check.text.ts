/** The texts, phrases and examples of `node check`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Check whether the nodes meet the requirements of Proxmox VE',
    act: 'Check [the nodes]',
    aliases: [],
    args: { node: 'One node, with the health of its disks. Default: all nodes' },
    strings: {
      title: 'Nodes of {cluster}: {fail} failed, {warn} warnings, {unknown} unknown',
      titleOne: 'Node {node}: {fail} failed, {warn} warnings, {unknown} unknown',
      outside: 'In no cluster: {names}.',
    },
  },
  es: {
    summary: 'Revisar si los nodos cumplen los requisitos de Proxmox VE',
    act: 'Revisar [los nodos]',
    aliases: ['revisar'],
    args: { node: 'Un nodo, con la salud de sus discos. Por defecto: todos los nodos' },
    strings: {
      title: 'Nodos de {cluster}: {fail} fallas, {warn} advertencias, {unknown} desconocidos',
      titleOne: 'Nodo {node}: {fail} fallas, {warn} advertencias, {unknown} desconocidos',
      outside: 'En ningún clúster: {names}.',
    },
  },
})

export const phrases: Phrases = {
  en: ['(check|verify) the (requirements|hardware) (|{node})', 'requirements'],
  es: ['revisar los requisitos'],
}

export const examples: Example[] = [
  { input: 'node check', answers: true },
  { input: 'node check pve1', answers: true },
  { input: 'node check pve9', refuses: 'unknown-node' },
]
