/** The texts, phrases and examples of `vm reboot`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Reboot a VM or container, which also applies pending changes',
    act: 'Reboot [a guest]',
    aliases: [],
    args: { timeout: 'Seconds to wait for the shutdown' },
    title: 'Reboot {guest}',
    running: 'Rebooting {guest}',
    click: 'Click the arrow next to "Shutdown" at the top right, then "Reboot", and confirm',
  },
  es: {
    summary: 'Reiniciar una VM o un contenedor, lo que también aplica los cambios pendientes',
    act: 'Reiniciar [un guest]',
    aliases: ['reiniciar'],
    args: { timeout: 'Segundos que se espera el apagado' },
    title: 'Reiniciar {guest}',
    running: 'Reiniciando {guest}',
    click: 'Clic en la flecha junto a «Shutdown», arriba a la derecha, luego en «Reboot», y confirma',
  },
})

export const phrases: Phrases = {
  en: ['reboot {guest}', 'give {guest} a reboot'],
  es: ['reiniciar {guest}'],
}

export const examples: Example[] = [
  { input: 'vm reboot web1', plans: 'guest-power' },
  { input: 'vm reboot tag:lab', plans: 'guest-bulk' },
  { input: 'vm reboot db1', refuses: 'not-running' },
]
