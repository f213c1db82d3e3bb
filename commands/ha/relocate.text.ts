/** The texts, phrases and examples of `ha relocate`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Stop a guest managed by HA and start it on another node',
    act: 'Relocate [an HA guest]',
    aliases: [],
    title: 'Relocate {guest} to {node}',
    running: 'Relocating {guest} to {node}',
    vm: 'It is stopped, then started on {node}. To migrate it without downtime: ha migrate',
    ct: 'It is stopped, then started on {node}.',
  },
  es: {
    summary: 'Detener un guest con HA e iniciarlo en otro nodo',
    act: 'Reubicar [un guest con HA]',
    aliases: ['reubicar'],
    title: 'Reubicar {guest} en {node}',
    running: 'Reubicando {guest} en {node}',
    vm: 'Se detiene y luego se inicia en {node}. Para migrar sin caída: ha migrate',
    ct: 'Se detiene y luego se inicia en {node}.',
  },
})

export const phrases: Phrases = {
  en: ['(|ha-manager) relocate {guest} {node}'],
  es: ['reubicar {guest} en {node}'],
}

export const examples: Example[] = [
  { input: 'ha relocate ha1 pve2', plans: 'ha-move' },
  { input: 'ha relocate ha1 pve1', refuses: 'ha-already-there' },
  { input: 'ha relocate web1 pve2', refuses: 'ha-not-under' },
]
