/** The texts, phrases and examples of `node status`. */
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show a node: state, load, version, storages and guests',
    act: 'Show [the nodes]',
    aliases: ['show'],
    args: { node: 'The node. Default: a list of all' },
    strings: {
      title: 'Node {node}: {state}',
      withGuests: '{title}, {running} of {count} guests running',
      silent: 'The cluster cannot reach it, so the state of its guests is unknown.',
      booting: 'booting',
      quorum: 'Quorum',
      version: 'Version',
      maintenance: 'It is in the maintenance mode of HA.',
      unprotected: 'HA cannot look after {count} guests on it now. See: ha status',
    },
  },
  es: {
    summary: 'Mostrar un nodo: estado, carga, versión, almacenamientos y guests',
    act: 'Ver [los nodos]',
    aliases: ['estado', 'ver'],
    args: { node: 'El nodo. Por defecto: una lista de todos' },
    strings: {
      title: 'Nodo {node}: {state}',
      withGuests: '{title}, {running} de {count} guests en ejecución',
      silent: 'El clúster no llega a él, así que el estado de sus guests es desconocido.',
      booting: 'arrancando',
      quorum: 'Quórum',
      version: 'Versión',
      maintenance: 'Está en el modo de mantenimiento de HA.',
      unprotected: 'Ahora HA no puede atender a {count} guests de este nodo. Mira: ha status',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '{node}',
    '{node} (up|ok|health|load|memory|cpu|free memory|version|uptime|ip|temperature|disks)',
    'how long has {node} been up',
  ],
  es: ['cómo está {node}', 'cuánta memoria tiene {node}'],
}

export const examples: Example[] = [
  { input: 'node status pve1', answers: true },
  { input: 'node status', answers: true },
  { input: 'node status pve9', refuses: 'unknown-node' },
]
