/** The texts, phrases and examples of `drill done`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Tell a drill that its node is handled, so that it stops waiting',
    act: 'Continue the drill',
    aliases: [],
    args: {},
    strings: {
      title: 'Drill {id}: stop waiting',
      done: 'Drill {id} stops waiting',
      text: 'If the node is back, the drill continues to its end. If not, it ends with a report, and the people on call are told that the node is down.',
    },
    errors: {
      'no-drill': { says: 'No drill is running in {cluster}.', hint: 'drill history' },
      'not-waiting': {
        says: 'Drill {id} is not waiting for a person. It restores the node by itself, and asks for help if it cannot. To end it early: drill abort',
        hint: 'job show {job}',
      },
    },
  },
  es: {
    summary: 'Avisar a un simulacro que alguien se encargó de su nodo, para que deje de esperar',
    act: 'Continuar el simulacro',
    aliases: ['listo'],
    args: {},
    strings: {
      title: 'Simulacro {id}: dejar de esperar',
      done: 'El simulacro {id} deja de esperar',
      text: 'Si el nodo volvió, el simulacro sigue hasta el final. Si no, termina con un informe, y se avisa a la guardia que el nodo está apagado.',
    },
    errors: {
      'no-drill': 'En {cluster} no hay ningún simulacro en ejecución.',
      'not-waiting':
        'El simulacro {id} no está esperando a una persona. Restaura el nodo por sí mismo, y pide ayuda si no puede. Para terminarlo antes: drill abort',
    },
  },
})

export const phrases: Phrases = {
  en: ['finish the drill'],
  es: ['simulacro listo'],
}

export const examples: Example[] = [{ input: 'drill done', refuses: 'no-drill' }]
