/** The texts, phrases and examples of `vm console`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Get a link to the console of a VM or container',
    act: 'Open a console',
    aliases: [],
    args: { guest: 'Name or VMID' },
    strings: {
      open: 'Open the console of {guest}',
      signIn: 'If it says 401',
      signInFirst: 'Sign in to Proxmox, then open the console again',
      simulated: 'A simulation has no consoles. On a real cluster, this card links to the console.',
      template: 'A template does not run, so it has no console. Clone it first.',
    },
  },
  es: {
    summary: 'Obtener un enlace a la consola de una VM o un contenedor',
    act: 'Abrir una consola',
    aliases: ['consola'],
    args: { guest: 'Nombre o VMID' },
    strings: {
      open: 'Abrir la consola de {guest}',
      signIn: 'Si dice 401',
      signInFirst: 'Inicia sesión en Proxmox y abre la consola otra vez',
      simulated: 'Una simulación no tiene consolas. En un clúster real, esta tarjeta enlaza a la consola.',
      template: 'Una plantilla no se ejecuta, así que no tiene consola. Clónala primero.',
    },
  },
})

export const phrases: Phrases = {
  en: ['(|open the) (console|vnc|novnc|xterm|terminal) of {guest}', 'link to the console of {guest}'],
  es: ['(|abrir la) consola de {guest}'],
}

export const examples: Example[] = [
  { input: 'vm console web1', answers: true },
  { input: 'vm console wbe1', refuses: 'unknown-guest-near' },
]
