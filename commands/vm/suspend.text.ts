/** The texts, phrases and examples of `vm suspend`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Pause a VM and keep its memory, until vm resume',
    act: 'Pause [a VM]',
    aliases: [],
    title: 'Pause {guest}',
    running: 'Pausing {guest}',
    warning: 'It does not respond until `vm resume {vmid}`. If its node fails, the contents of its memory are lost.',
    underHa: 'HA treats a paused VM as running and leaves {name} paused.',
    click: 'Click the arrow next to "Shutdown" at the top right, then "Pause", and confirm',
  },
  es: {
    summary: 'Poner en pausa una VM y conservar su memoria, hasta vm resume',
    act: 'Pausar [una VM]',
    aliases: ['suspender'],
    title: 'Poner en pausa {guest}',
    running: 'Poniendo en pausa {guest}',
    warning: 'No responde hasta `vm resume {vmid}`. Si falla su nodo, se pierde el contenido de su memoria.',
    underHa: 'Para HA una VM en pausa está en ejecución: deja {name} en pausa.',
    click: 'Clic en la flecha junto a «Shutdown», arriba a la derecha, luego en «Pause», y confirma',
  },
})

export const phrases: Phrases = {
  en: ['pause {guest}'],
  es: ['pausar {guest}'],
}

export const examples: Example[] = [
  { input: 'vm suspend web1', plans: 'guest-power' },
  { input: 'vm suspend db1', refuses: 'not-running' },
]
