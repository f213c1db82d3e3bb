/** The texts, phrases and examples of `vm screen`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { screenErrors } from '../../src/features/screen/errors.ts'

export const text = defineTexts({
  en: {
    summary: "See a picture of a VM's screen, in private",
    act: 'See the screen of [a VM]',
    aliases: ['screenshot'],
    args: { guest: 'Name or VMID', publish: 'The picture to show to the channel; the button Share fills it in' },
    strings: { share: 'Share the screen of {guest}', taken: 'Taken' },
    errors: {
      ...screenErrors.en,
      'no-such-picture': {
        says: 'You have no such picture of VM {vmid}. Quorum keeps one for an hour. Take a new one, then press Share.',
        hint: 'vm screen {vmid}',
        button: 'Screen',
      },
    },
  },
  es: {
    summary: 'Ver en privado una imagen de la pantalla de una VM',
    act: 'Ver pantalla de [una VM]',
    aliases: ['pantalla'],
    args: { guest: 'Nombre o VMID', publish: 'La imagen que verá el canal; el botón Compartir la indica' },
    strings: { share: 'Compartir la pantalla de {guest}', taken: 'Tomada' },
    errors: {
      ...screenErrors.es,
      'no-such-picture': {
        says: 'No tienes esa imagen de la VM {vmid}. Quorum la guarda una hora. Toma otra y presiona Compartir.',
        hint: 'vm screen {vmid}',
        button: 'Pantalla',
      },
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(|show|see|take a) (screen|screenshot|picture) of {guest}',
    'what is on the screen of {guest}?',
    'did {guest} boot?',
  ],
  es: [
    '(|ver|mostrar) la pantalla de {guest}',
    '(captura|pantallazo) de {guest}',
    'captura de pantalla de {guest}',
    'qué (hay|sale) en la pantalla de {guest}?',
  ],
}

export const examples: Example[] = [
  { input: 'vm screen web1', answers: true },
  { input: 'vm screen db1', refuses: 'screen-stopped' },
]
