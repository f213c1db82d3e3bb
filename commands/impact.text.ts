/** The texts, phrases and examples of `impact`. */

import type { Example, Phrases } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'What would happen if this node or storage failed',
    act: 'If [a node] fails',
    aliases: [],
    args: {
      what: 'A node or a storage. Default: each node, the worst first',
      kind: 'How the node fails',
      storage: 'The storage that the node loses (kind:storage)',
    },
    errors: {
      'already-offline': { says: 'Node {node} is already offline.', hint: 'why {node}' },
      'no-such-subject': {
        says: '{cluster} has no node or storage {given}. It has: {names}.',
        hint: 'impact {first}',
      },
      'which-storage': {
        says: 'Which storage does {node} lose? {names}.',
        hint: 'impact {node} kind:storage storage:{first}',
      },
    },
  },
  es: {
    summary: 'Qué pasaría si fallara este nodo o almacenamiento',
    act: 'Si falla [un nodo]',
    aliases: ['impacto'],
    args: {
      what: 'Un nodo o un almacenamiento. Por defecto: cada nodo, el peor primero',
      kind: 'Cómo falla el nodo',
      storage: 'El almacenamiento que pierde el nodo (kind:storage)',
    },
    errors: {
      'already-offline': 'El nodo {node} ya está fuera de línea.',
      'no-such-subject': '{cluster} no tiene un nodo ni un almacenamiento {given}. Tiene: {names}.',
      'which-storage': '¿Qué almacenamiento pierde {node}? {names}.',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(what happens if|what if|if) {node} (|fails|dies|crashes|goes down)',
    ['what if {node} (shuts down|stops|is off)', 'kind:shutdown'],
    ['(can I|is it safe to) shut down {node}', 'kind:shutdown'],
    ['(what if I|can I) reboot {node}', 'kind:reboot'],
    '(can we survive losing|impact of losing|can we lose) {node}',
    '(will we|can we|would the cluster) survive (losing a node|a node failure|the loss of a node|if a node fails)',
    'can we (lose|afford to lose) (a|one|any) (node|server)',
    '(what happens if|what if) (a|one|any) (node|server) (fails|dies)',
    'can we handle a node failure',
    'single point of failure',
  ],
  es: [
    'qué pasa si se cae {node}',
    ['qué pasa si apago {node}', 'kind:shutdown'],
    'sobrevivimos (si se cae|si falla|si perdemos|a la pérdida de|la caída de) un nodo',
    'podemos perder un (nodo|servidor)',
    'qué pasa si (se cae|falla|perdemos) un (nodo|servidor)',
  ],
}

export const examples: Example[] = [
  { input: 'impact pve1', answers: true },
  { input: 'impact pve1 kind:migrate', answers: true },
  { input: 'impact', answers: true },
  { input: 'impact Storage', answers: true },
  { input: 'impact pve1 kind:storage storage:Storage', answers: true },
  { input: 'impact pve1 kind:storage', refuses: 'which-storage' },
  { input: 'impact pve9', refuses: 'no-such-subject' },
]
