/** The texts, phrases and examples of `vm start`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Start a VM or container',
    act: 'Start [a guest]',
    aliases: [],
    title: 'Start {guest}',
    running: 'Starting {guest}',
    underHa: 'HA starts {name} within 20 seconds and chooses the node.',
    click: 'Click "Start" at the top right',
  },
  es: {
    summary: 'Iniciar una VM o un contenedor',
    act: 'Iniciar [un guest]',
    aliases: ['iniciar'],
    title: 'Iniciar {guest}',
    running: 'Iniciando {guest}',
    underHa: 'HA inicia {name} en menos de 20 segundos y elige el nodo.',
    click: 'Clic en «Start», arriba a la derecha',
  },
})

export const phrases: Phrases = {
  en: [
    '(start|run) {guest}',
    'start (|all) the vms on {node}',
    '(bring back|start back) {guest}',
    '(get|I need) {guest} running',
  ],
  es: ['(encender|levantar) {guest}'],
}

export const examples: Example[] = [
  { input: 'vm start db1', plans: 'guest-power' },
  { input: 'vm start tag:lab', plans: 'guest-bulk' },
  { input: 'vm start web1', refuses: 'already-running' },
  { input: 'vm start debian-12-template', refuses: 'is-template' },
  { input: 'vm start web9', refuses: 'unknown-guest-near' },
]
