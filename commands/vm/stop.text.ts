/** The texts, phrases and examples of `vm stop`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Stop a VM or container at once, like a power cut',
    act: 'Stop [a guest]',
    aliases: [],
    title: 'Stop {guest}',
    running: 'Stopping {guest}',
    warning: 'Unsaved data is lost. To shut it down instead: `vm shutdown {vmid}`',
    underHa: 'HA stops {name} within 20 seconds. It stays stopped until `vm start {vmid}`.',
    click: 'Click the arrow next to "Shutdown" at the top right, then "Stop", and confirm',
  },
  es: {
    summary: 'Detener una VM o un contenedor al instante, como un corte de energía',
    act: 'Detener [un guest]',
    aliases: ['detener'],
    title: 'Detener {guest}',
    running: 'Deteniendo {guest}',
    warning: 'Se pierden los datos sin guardar. Para un apagado ordenado: `vm shutdown {vmid}`',
    underHa: 'HA detiene {name} en menos de 20 segundos. Para iniciar otra vez: `vm start {vmid}`',
    click: 'Clic en la flecha junto a «Shutdown», arriba a la derecha, luego en «Stop», y confirma',
  },
})

export const phrases: Phrases = {
  en: ['(stop|kill|qm stop|force stop|force shutdown|force off) {guest}', 'kill a vm'],
  es: ['(matar|apagar a la fuerza) {guest}'],
}

export const examples: Example[] = [
  { input: 'vm stop web1', plans: 'guest-power' },
  { input: 'vm stop tag:lab parallel:1', plans: 'guest-bulk' },
  { input: 'vm stop db1', refuses: 'not-running' },
]
