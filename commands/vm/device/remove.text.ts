/** The texts and examples of `vm device remove`. */

import type { Example } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Remove a passed-through device',
    act: 'Remove a device',
    aliases: [],
    args: { guest: 'Name or VMID', device: 'Such as hostpci0 or usb0' },
    strings: {
      title: 'Remove {key} from {guest}',
      running: 'Removing {key} from {guest}',
      click: 'As root@pam, under "Hardware" select {key}, then "Remove"',
    },
    errors: { 'unknown-device': { says: 'The guest has no passed-through device {key}.', hint: 'vm show {vmid}' } },
  },
  es: {
    summary: 'Quitar un dispositivo con passthrough',
    act: 'Quitar un dispositivo',
    aliases: ['quitar'],
    args: { guest: 'Nombre o VMID', device: 'Como hostpci0 o usb0' },
    strings: {
      title: 'Quitar {key} de {guest}',
      running: 'Quitando {key} de {guest}',
      click: 'Como root@pam, en «Hardware» selecciona {key}, luego «Remove»',
    },
    errors: {
      'unknown-device': 'El guest no tiene un dispositivo {key} con passthrough.',
    },
  },
})

export const examples: Example[] = [
  { input: 'vm device remove app1 serial0', plans: 'guest-unset' },
  { input: 'vm device remove web1 scsi0', refuses: 'unknown-device' },
]
