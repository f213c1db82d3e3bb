/** The texts, phrases and examples of `why`. */

import type { Example, Phrases } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'What is the matter with a guest or node, what happens next, and what to do',
    act: 'Diagnose [a problem]',
    aliases: [],
    args: { guest: 'VM, container or node' },
    errors: { 'guest-deleted': { says: '{given} was deleted: {job}.', hint: 'vm list' } },
  },
  es: {
    summary: 'Qué le pasa a un guest o a un nodo, qué pasará y qué hacer',
    act: 'Diagnosticar [un problema]',
    aliases: ['porqué'],
    args: { guest: 'VM, contenedor o nodo' },
    errors: { 'guest-deleted': 'Se eliminó {given}: {job}.' },
  },
})

export const phrases: Phrases = {
  en: [
    'why {guest}',
    'why did {guest} move',
    '(|why is) {guest} (down|failing)',
    '(why is|why did) {guest} (stopped|off|reboot)',
    '(|why is) {guest} (stuck|frozen|not responding)',
    'what killed {guest}',
    'does {guest} (respond|answer)?',
    'why is {guest} not',
    '(fix|troubleshoot|debug) {guest}',
    ['why {node}', 'guest:{node}'],
    ['(|why is) {node} (down|failing)', 'guest:{node}'],
    ['(why is|why did) {node} (stopped|off|reboot)', 'guest:{node}'],
    ['why did {node} (crash|go down|shut down|fence)', 'guest:{node}'],
    ['what killed {node}', 'guest:{node}'],
    ['{node} (crashed|fenced)', 'guest:{node}'],
    ['was {node} fenced', 'guest:{node}'],
    ['who (rebooted|shut down) {node}?', 'guest:{node}'],
  ],
  es: [
    'se cayó {guest}',
    '{guest} responde?',
    'por qué no arranca {guest}',
    'causa de la caída de {guest}',
    ['causa de la caída de {node}', 'guest:{node}'],
    'qué (tumbó|mató) a {guest}',
    ['qué (tumbó|mató) a {node}', 'guest:{node}'],
    ['qué le pasa a {node}', 'guest:{node}'],
    ['por qué se (cayó|reinició|apagó) {node}', 'guest:{node}'],
  ],
}

export const examples: Example[] = [
  { input: 'why web1', answers: true },
  { input: 'why vm:100', answers: true },
  { input: 'why pve1', answers: true },
]
