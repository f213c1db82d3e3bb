/** The texts, phrases and examples of `vm reset`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Reset a VM at once, like its reset button',
    act: 'Reset [a VM]',
    aliases: [],
    title: 'Reset {guest}',
    running: 'Resetting {guest}',
    warning: 'Unsaved data is lost, and pending changes are not applied. To reboot it instead: `vm reboot {vmid}`',
    click: 'Click the arrow next to "Shutdown" at the top right, then "Reset", and confirm',
  },
  es: {
    summary: 'Resetear una VM al instante, como con su botón de reset',
    act: 'Resetear [una VM]',
    aliases: ['resetear'],
    title: 'Resetear {guest}',
    running: 'Reseteando {guest}',
    warning:
      'Se pierden los datos sin guardar y no se aplican los cambios pendientes. Para reiniciarla: `vm reboot {vmid}`',
    click: 'Clic en la flecha junto a «Shutdown», arriba a la derecha, luego en «Reset», y confirma',
  },
})

export const phrases: Phrases = {
  en: ['(reset|hard reset|force reboot) {guest}'],
  es: ['resetear {guest}'],
}

export const examples: Example[] = [
  { input: 'vm reset web1', plans: 'guest-power' },
  { input: 'vm reset db1', refuses: 'not-running' },
]
