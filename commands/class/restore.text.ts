/** The texts and examples of `class restore`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Restore the power or the network of a node in every practice cluster',
    act: 'Restore a practice node',
    aliases: [],
    'plan-power': 'Restore the power of {node} for {count} students',
    'plan-network': 'Restore the network of {node} for {count} students',
    power: 'Power of {node} restored for the class',
    network: 'Network of {node} restored for the class',
    button: 'Cut again',
  },
  es: {
    summary: 'Restaurar la energía o la red de un nodo en todos los clústeres de práctica',
    act: 'Reponer nodo de práctica',
    aliases: ['restaurar'],
    'plan-power': 'Restaurar la energía de {node} a {count} estudiantes',
    'plan-network': 'Restaurar la red de {node} a {count} estudiantes',
    power: 'Energía de {node} restaurada para la clase',
    network: 'Red de {node} restaurada para la clase',
    button: 'Cortar otra vez',
  },
})

export const examples: Example[] = [
  { input: 'class restore pve1', refuses: 'no-class' },
  { input: 'class restore pve2 network', refuses: 'no-class' },
]
