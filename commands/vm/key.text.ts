/** The texts, phrases and examples of `vm key`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { screenErrors } from '../../src/features/screen/errors.ts'
import { functionKeys } from '../../src/features/screen/keys.ts'

export const text = defineTexts({
  en: {
    summary: 'Press a key in a VM, and see its screen',
    act: 'Press a key',
    aliases: ['sendkey'],
    args: { guest: 'Name or VMID', key: 'The key. There are no letters, so that no password goes through a chat' },
    strings: {
      title: 'Send {key} to {guest}',
      reboots: 'Linux reboots at once, without asking. Windows shows its sign-in screen.',
      click: 'Click into the console, and press {key}',
    },
    errors: {
      ...screenErrors.en,
      'bad-argument': {
        says: 'The key must be {wants}. There are no letters, so that no password goes through a chat.',
        hint: 'To type anything else, open the console: `vm console GUEST`',
      },
      'key-paused': {
        says: 'VM {vmid} is paused, so the key would be lost.',
        hint: 'vm resume {vmid}',
        button: 'Resume',
      },
      'key-lost': {
        says: 'VM {vmid} is not running normally ({status}), so the key would be lost.',
        hint: 'why {vmid}',
        button: 'Why?',
      },
    },
  },
  es: {
    summary: 'Presionar una tecla en una VM y ver su pantalla',
    act: 'Presionar una tecla',
    aliases: ['tecla'],
    args: { guest: 'Nombre o VMID', key: 'La tecla. No hay letras, para que ninguna contraseña pase por un chat' },
    strings: {
      title: 'Enviar {key} a {guest}',
      reboots: 'Linux se reinicia al instante, sin preguntar. Windows muestra su pantalla de inicio de sesión.',
      click: 'Clic dentro de la consola, y presiona {key}',
    },
    errors: {
      ...screenErrors.es,
      'bad-argument': {
        says: 'La tecla debe ser {wants}. No hay letras, para que ninguna contraseña pase por un chat.',
        hint: 'Para escribir otra cosa, abre la consola: `vm console GUEST`',
      },
      'key-paused': {
        says: 'La VM {vmid} está en pausa, así que la tecla se perdería.',
        hint: 'vm resume {vmid}',
        button: 'Reanudar',
      },
      'key-lost': {
        says: 'La VM {vmid} no funciona con normalidad ({status}), así que la tecla se perdería.',
        hint: 'why {vmid}',
        button: '¿Por qué?',
      },
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(press|send) a key (on|to) {guest}',
    ['(press|send|hit) enter (on|to) {guest}', 'key:enter'],
    ['(press|send|hit) (esc|escape) (on|to) {guest}', 'key:esc'],
    ['(press|send) ctrl alt (del|delete) (on|to) {guest}', 'key:ctrl-alt-delete'],
    ['(press|send) (ctrl-alt-del|ctrl-alt-delete|ctrl+alt+del) (on|to) {guest}', 'key:ctrl-alt-delete'],
    ...functionKeys.map((key) => [`press ${key} on {guest}`, `key:${key}`] as const),
    ['wake the screen of {guest}', 'key:shift'],
  ],
  es: [
    '(presionar|pulsar|enviar) una tecla (en|a) {guest}',
    ['(presionar|pulsar|enviar) (enter|intro) (en|a) {guest}', 'key:enter'],
    ['(presionar|pulsar|enviar) (esc|escape) (en|a) {guest}', 'key:esc'],
    ['(presionar|pulsar|enviar) ctrl alt supr (en|a) {guest}', 'key:ctrl-alt-delete'],
    ['(presionar|enviar) (ctrl-alt-supr|ctrl+alt+supr) (en|a) {guest}', 'key:ctrl-alt-delete'],
    ...functionKeys.map((key) => [`(presionar|pulsar) ${key} en {guest}`, `key:${key}`] as const),
    ['despertar la pantalla de {guest}', 'key:shift'],
  ],
}

export const examples: Example[] = [
  { input: 'vm key web1 shift', answers: true },
  { input: 'vm key web1 hello', refuses: 'bad-argument' },
]
