/** The texts, phrases and examples of `vm shutdown`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Shut down a VM or container',
    act: 'Shut down [a guest]',
    aliases: [],
    args: { timeout: 'Seconds to wait for the shutdown', force: 'Stop it hard when the timeout ends' },
    title: 'Shut down {guest}',
    running: 'Shutting down {guest}',
    underHa: 'HA shuts down {name} and begins within 20 seconds. It stays stopped until `vm start {vmid}`.',
    click: 'Click "Shutdown" at the top right and confirm',
  },
  es: {
    summary: 'Apagar una VM o un contenedor',
    act: 'Apagar [un guest]',
    aliases: ['apagar'],
    args: {
      timeout: 'Segundos que se espera el apagado',
      force: 'Detener a la fuerza al terminar el tiempo de espera',
    },
    title: 'Apagar {guest}',
    running: 'Apagando {guest}',
    underHa: 'HA apaga {name} y empieza en menos de 20 segundos. Para iniciar otra vez: `vm start {vmid}`',
    click: 'Clic en «Shutdown», arriba a la derecha, y confirma',
  },
})

export const phrases: Phrases = {
  en: [
    '(shut down|stop) {guest}',
    'stop {guest} gracefully',
    '{guest} off',
    '(shut down|stop) (|all) the vms on {node}',
  ],
  es: ['apagar {guest}'],
}

export const examples: Example[] = [
  { input: 'vm shutdown web1', plans: 'guest-power' },
  { input: 'vm shutdown node:pve1', plans: 'guest-bulk' },
  { input: 'vm shutdown web1 timeout:180 force:true', plans: 'guest-power' },
  { input: 'vm shutdown db1', refuses: 'not-running' },
  { input: 'vm shutdown web1 timeout:1', refuses: 'bad-argument' },
]
