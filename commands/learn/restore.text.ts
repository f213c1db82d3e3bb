/** The texts, phrases and examples of `learn restore`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Give a node of your simulated cluster its power, network and disk back',
    act: 'Restore [the nodes]',
    aliases: [],
    args: { node: 'Node. Default: all' },
    strings: {
      title: 'Reconnected: {nodes}',
      nothing: 'Nothing to reconnect on {nodes}',
      inserted: 'A new, empty disk is in {node}',
      goesOn: 'The job that replaces the OSD takes it by itself.',
      watch: 'A node needs about a minute to boot. Watch it with `/pve status`.',
    },
  },
  es: {
    summary: 'Devolver la energía, la red y el disco a un nodo de tu clúster simulado',
    act: 'Restablecer [los nodos]',
    aliases: ['reconectar', 'enchufar'],
    args: { node: 'Nodo. Por defecto: todos' },
    strings: {
      title: 'Reconectaste {nodes}',
      nothing: 'No hay nada que reconectar en {nodes}',
      inserted: 'Pusiste un disco nuevo y vacío en {node}',
      goesOn: 'El trabajo que reemplaza el OSD lo toma por sí solo.',
      watch: 'Un nodo tarda cerca de un minuto en arrancar. Obsérvalo con `/pve estado`.',
    },
  },
})

export const phrases: Phrases = {
  en: ['reconnect {node} in the lesson'],
  es: ['reconectar {node} en la lección'],
}

export const examples: Example[] = [{ input: 'learn restore pve3', refuses: 'course-off' }]
