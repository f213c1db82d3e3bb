/** The texts, phrases and examples of `vm disk detach`. */

import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Detach a disk and keep its data',
    act: 'Detach a disk',
    aliases: [],
    args: { guest: 'Name or VMID', disk: 'Such as scsi1' },
    strings: {
      title: 'Detach disk {disk} of {guest}',
      running: 'Detaching disk {disk} of {guest}',
      click: 'Under "Hardware" or "Resources" select {disk}, then "Detach"',
      unused: 'unused disk, its data is kept',
      removed: 'removed from the configuration, its data is kept',
      rootOnly: 'Only root@pam can add it again, in a shell of the node: `{line}`',
      firmware: 'Without its UEFI variables or its TPM, the system may not boot or may ask for a recovery key.',
      inUse: 'Unmount it in the guest first, or its files can be damaged.',
      boots: 'The VM boots from this disk.',
    },
    errors: {
      'not-detachable': {
        says: '{disk} is an unused disk or a cloud-init drive, so there is no disk to detach.',
        hint: 'vm show {vmid}',
      },
      'is-root-disk': { says: 'A container cannot be without its root disk.', hint: 'ct show {vmid}' },
    },
  },
  es: {
    summary: 'Desconectar un disco y conservar sus datos',
    act: 'Desconectar un disco',
    aliases: ['desconectar'],
    args: { guest: 'Nombre o VMID', disk: 'Como scsi1' },
    strings: {
      title: 'Desconectar el disco {disk} de {guest}',
      running: 'Desconectando el disco {disk} de {guest}',
      click: 'En «Hardware» o «Resources» selecciona {disk}, luego «Detach»',
      unused: 'disco sin usar, sus datos se conservan',
      removed: 'se quita de la configuración, sus datos se conservan',
      rootOnly: 'Solo root@pam puede volver a agregarlo, en una shell del nodo: `{line}`',
      firmware: 'Sin sus variables UEFI o su TPM, el sistema puede no arrancar o pedir una clave de recuperación.',
      inUse: 'Desmóntalo primero en el guest, o sus archivos pueden dañarse.',
      boots: 'La VM arranca desde este disco.',
    },
    errors: {
      'not-detachable': '{disk} es un disco sin usar o una unidad de cloud-init: no hay un disco que desconectar.',
      'is-root-disk': 'Un contenedor no puede quedar sin su disco raíz.',
    },
  },
})

export const phrases: Phrases = {
  en: ['detach (the disk of|{device}) {guest}'],
  es: ['desconectar el disco de {guest}'],
}

export const examples: Example[] = [
  { input: 'vm disk detach db1 scsi0', plans: 'guest-config' },
  { input: 'vm disk detach db1 scsi7', refuses: 'which-disk' },
  { input: 'ct disk detach dns1 rootfs', refuses: 'is-root-disk' },
]
