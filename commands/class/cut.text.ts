/** The texts and examples of `class cut`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Cut the power or the network of a node in every practice cluster',
    act: 'Cut a practice node',
    aliases: [],
    'plan-power': 'Cut the power of {node} for {count} students',
    'plan-network': 'Cut the network of {node} for {count} students',
    power: 'Power of {node} cut for the class',
    network: 'Network of {node} cut for the class',
    button: 'Restore',
  },
  es: {
    summary: 'Cortar la energía o la red de un nodo en todos los clústeres de práctica',
    act: 'Cortar nodo de práctica',
    aliases: ['cortar'],
    'plan-power': 'Cortar la energía de {node} a {count} estudiantes',
    'plan-network': 'Cortar la red de {node} a {count} estudiantes',
    power: 'Energía de {node} cortada para la clase',
    network: 'Red de {node} cortada para la clase',
    button: 'Restaurar',
  },
})

export const examples: Example[] = [
  { input: 'class cut pve1', refuses: 'no-class' },
  { input: 'class cut pve2 network', refuses: 'no-class' },
]
