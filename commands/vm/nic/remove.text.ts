/** The texts, phrases and examples of `vm nic remove`. */

import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Remove a network card',
    act: 'Remove a network card',
    aliases: [],
    args: { guest: 'Name or VMID', nic: 'Such as net0. Default: its only one' },
    strings: {
      title: 'Remove {nic} from {guest}',
      running: 'Removing {nic} from {guest}',
      click: 'Under "Hardware" or "Network" select {nic}, then "Remove"',
      last: 'This is its only network card.',
    },
  },
  es: {
    summary: 'Quitar una tarjeta de red',
    act: 'Quitar tarjeta de red',
    aliases: ['quitar'],
    args: { guest: 'Nombre o VMID', nic: 'Como net0. Por defecto: la única' },
    strings: {
      title: 'Quitar {nic} de {guest}',
      running: 'Quitando {nic} de {guest}',
      click: 'En «Hardware» o «Network» selecciona {nic}, luego «Remove»',
      last: 'Es su única tarjeta de red.',
    },
  },
})

export const phrases: Phrases = {
  en: ['remove the nic of {guest}'],
  es: ['quitar la tarjeta de red de {guest}'],
}

export const examples: Example[] = [
  { input: 'vm nic remove db1 net0', plans: 'guest-config' },
  { input: 'vm nic remove db1 net5', refuses: 'which-nic' },
]
