/** The texts, phrases and examples of `learn cut`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Cut the power or the network of a node in your simulated cluster, or pull a disk',
    act: 'Make [a node] fail',
    aliases: [],
    args: { node: 'Node', what: 'What it loses' },
    strings: {
      'will-power': 'Cut the power of {node}',
      'will-network': 'Cut the network of {node}',
      'will-disk': 'Pull a data disk out of {node}',
      power: '{node} has no power',
      network: '{node} has no network',
      disk: 'One data disk of {node} is pulled out',
      watch:
        'The cluster needs a few seconds to notice. Watch it with `/pve status`, and undo it with `/pve learn restore {node}`.',
      restore: 'Restore {node}',
    },
  },
  es: {
    summary: 'Cortar la energía o la red de un nodo de tu clúster simulado, o sacarle un disco',
    act: 'Hacer fallar [un nodo]',
    aliases: ['cortar', 'desenchufar'],
    args: { node: 'Nodo', what: 'Qué pierde: power (energía), network (red) o disk (un disco)' },
    strings: {
      'will-power': 'Cortar la energía de {node}',
      'will-network': 'Cortar la red de {node}',
      'will-disk': 'Sacar un disco de datos de {node}',
      power: '{node} está sin energía',
      network: '{node} está sin red',
      disk: 'Un disco de datos de {node} está fuera',
      watch:
        'El clúster tarda unos segundos en notarlo. Obsérvalo con `/pve estado` y deshazlo con `/pve aprender reconectar {node}`.',
      restore: 'Reconectar {node}',
    },
  },
})

export const phrases: Phrases = {
  en: ['cut {node} in the lesson'],
  es: ['cortar {node} en la lección'],
}

export const examples: Example[] = [
  { input: 'learn cut pve3', refuses: 'course-off' },
  { input: 'learn cut pve3 network', refuses: 'course-off' },
]
