/** The texts and examples of `vm disk attach`. */

import type { Example } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Attach an unused disk',
    act: 'Attach a disk',
    aliases: [],
    args: {
      guest: 'Name or VMID',
      disk: 'Such as unused0',
      bus: 'Default: that of its boot disk',
      path: 'Mount point in a container',
    },
    strings: {
      title: 'Attach disk {disk} to {guest}',
      running: 'Attaching disk {disk} to {guest}',
      click: 'Under "Hardware" or "Resources" select the unused disk, then "Edit" and "Add"',
      boot: 'Boot order',
      options: 'Options that the disk had before, such as discard, are not restored.',
    },
  },
  es: {
    summary: 'Conectar un disco sin usar',
    act: 'Conectar un disco',
    aliases: ['conectar'],
    args: {
      guest: 'Nombre o VMID',
      disk: 'Como unused0',
      bus: 'Por defecto: el de su disco de arranque',
      path: 'Punto de montaje en un contenedor',
    },
    strings: {
      title: 'Conectar el disco {disk} a {guest}',
      running: 'Conectando el disco {disk} a {guest}',
      click: 'En «Hardware» o «Resources» selecciona el disco sin usar, luego «Edit» y «Add»',
      boot: 'Orden de arranque',
      options: 'No se restauran las opciones que el disco tenía antes, como discard.',
    },
  },
})

export const examples: Example[] = [
  { input: 'vm disk attach db1 unused0', plans: 'guest-config' },
  { input: 'vm disk attach web1', refuses: 'no-unused-disk' },
]
