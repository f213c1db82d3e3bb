/** The texts, phrases and examples of `ha migrate`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Migrate a guest managed by HA to another node, live if it is a running VM',
    act: 'Migrate [an HA guest]',
    aliases: [],
    title: 'Migrate {guest} to {node}',
    running: 'Migrating {guest} to {node}',
    ct: 'Containers do not migrate live: it is stopped, then started on {node}.',
  },
  es: {
    summary: 'Migrar un guest con HA a otro nodo, en caliente si es una VM en ejecución',
    act: 'Migrar [un guest con HA]',
    aliases: ['migrar'],
    title: 'Migrar {guest} a {node}',
    running: 'Migrando {guest} a {node}',
    ct: 'Los contenedores no migran en caliente: se detiene y luego se inicia en {node}.',
  },
})

export const phrases: Phrases = {
  en: ['ha-manager migrate {guest} {node}'],
  es: ['migrar {guest} con ha a {node}'],
}

export const examples: Example[] = [
  { input: 'ha migrate ha1 pve2', plans: 'ha-move' },
  { input: 'ha migrate ha1 pve1', refuses: 'ha-already-there' },
  { input: 'ha migrate web1 pve2', refuses: 'ha-not-under' },
]
