/** The texts, phrases and examples of `vm nic add`. */
import { guestsEn, guestsEs } from '../../../src/cluster/guests/texts.ts'
import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Add a network card',
    act: 'Add a network card',
    aliases: [],
    args: { guest: 'Name or VMID', ...guestsEn.nicArgs },
    strings: {
      title: 'Add a network card to {guest}',
      running: 'Adding a network card to {guest}',
      click: 'Under "Hardware" or "Network": "Add", "Network Device": {newValues}',
    },
  },
  es: {
    summary: 'Agregar una tarjeta de red',
    act: 'Agregar tarjeta de red',
    aliases: ['agregar'],
    args: { guest: 'Nombre o VMID', ...guestsEs.nicArgs },
    strings: {
      title: 'Agregar una tarjeta de red a {guest}',
      running: 'Agregando una tarjeta de red a {guest}',
      click: 'En «Hardware» o «Network»: «Add», «Network Device»: {newValues}',
    },
  },
})

export const phrases: Phrases = {
  en: ['(add|another|new|attach) (nic|network) to {guest}'],
  es: ['agregar una tarjeta de red a {guest}'],
}

export const examples: Example[] = [
  { input: 'vm nic add web1 vmbr0 vlan:20', plans: 'guest-config' },
  { input: 'vm nic add web1 vmbr9', refuses: 'unknown-bridge' },
]
