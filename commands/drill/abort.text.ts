/** The texts, phrases and examples of `drill abort`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'End the running drill early, and restore its node',
    act: 'Abort the drill',
    aliases: [],
    args: {},
    strings: {
      title: 'Abort drill {id}',
      done: 'Drill {id} is ending',
      nothing: 'It had not started. Nothing was done.',
      cannot:
        'A shutdown that has begun cannot be undone: the node goes down, and is powered on again at once. Guests that HA has moved stay there until they fail back. A storage is connected again at once.',
    },
    errors: { 'no-drill': { says: 'No drill is running in {cluster}.', hint: 'drill history' } },
  },
  es: {
    summary: 'Terminar antes el simulacro en ejecución y restaurar su nodo',
    act: 'Cancelar el simulacro',
    aliases: ['abortar'],
    args: {},
    strings: {
      title: 'Abortar el simulacro {id}',
      done: 'El simulacro {id} está terminando',
      nothing: 'No había empezado. No se hizo nada.',
      cannot:
        'Un apagado que ya empezó no se puede deshacer: el nodo se apaga y se enciende otra vez enseguida. Los guests que HA movió se quedan ahí hasta que vuelvan (failback). Un almacenamiento se conecta otra vez enseguida.',
    },
    errors: { 'no-drill': 'En {cluster} no hay ningún simulacro en ejecución.' },
  },
})

export const phrases: Phrases = {
  en: ['(abort|stop|end) the (drill|failover test|test)'],
  es: ['(abortar|detener) el simulacro'],
}

export const examples: Example[] = [{ input: 'drill abort', refuses: 'no-drill' }]
