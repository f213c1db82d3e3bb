/** The texts, phrases and examples of `vm nic set`. */
import { guestsEn, guestsEs } from '../../../src/cluster/guests/texts.ts'
import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Change a network card',
    act: 'Change a network card',
    aliases: [],
    args: {
      guest: 'Name or VMID',
      nic: 'Such as net0. Default: its only one',
      ...guestsEn.nicArgs,
      connected: 'false: disconnect it',
    },
    strings: {
      title: 'Change {nic} of {guest}',
      running: 'Changing {nic} of {guest}',
      click: 'Under "Hardware" or "Network" double-click {nic}: {newValues}',
      interrupts: 'Open connections of the guest can break.',
    },
  },
  es: {
    summary: 'Cambiar una tarjeta de red',
    act: 'Cambiar tarjeta de red',
    aliases: ['cambiar'],
    args: {
      guest: 'Nombre o VMID',
      nic: 'Como net0. Por defecto: la única',
      ...guestsEs.nicArgs,
      connected: 'false: desconectarla',
    },
    strings: {
      title: 'Cambiar {nic} de {guest}',
      running: 'Cambiando {nic} de {guest}',
      click: 'En «Hardware» o «Network», doble clic en {nic}: {newValues}',
      interrupts: 'Las conexiones abiertas del guest pueden cortarse.',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(put|move|set) {guest} on vlan {number}',
    'change the (network|nic|vlan|ip|gateway) of {guest}',
    '(give|put) {guest} the (ip|gateway)',
    ['disconnect the network of {guest}', 'connected:false'],
  ],
  es: ['cambiar la vlan de {guest}'],
}

export const examples: Example[] = [
  { input: 'vm nic set web1 net0 vlan:30', plans: 'guest-config' },
  { input: 'ct nic set dns1 ip:10.0.0.53/24 gateway:10.0.0.1', plans: 'guest-config' },
  { input: 'vm nic set web1 ip:dhcp', refuses: 'no-cloud-init' },
]
