/** The texts, phrases and examples of `vm disk add`. */

import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Add a disk',
    act: 'Add a disk',
    aliases: [],
    args: {
      guest: 'Name or VMID',
      size: 'Size, such as 50G',
      storage: 'Default: that of its boot disk',
      path: 'Mount point in a container',
    },
    strings: {
      title: 'Add a disk to {guest}',
      running: 'Adding a disk to {guest}',
      click: 'Under "Hardware" or "Resources": "Add", then "Hard Disk" or "Mount Point"',
    },
  },
  es: {
    summary: 'Agregar un disco',
    act: 'Agregar un disco',
    aliases: ['agregar'],
    args: {
      guest: 'Nombre o VMID',
      size: 'Tamaño, como 50G',
      storage: 'Por defecto: el de su disco de arranque',
      path: 'Punto de montaje en un contenedor',
    },
    strings: {
      title: 'Agregar un disco a {guest}',
      running: 'Agregando un disco a {guest}',
      click: 'En «Hardware» o «Resources»: «Add», luego «Hard Disk» o «Mount Point»',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(add|attach|create|new|another|needs another) disk (|{size}) to {guest}',
    'give {guest} (another|a new) disk {size}',
    'add a disk to a vm',
  ],
  es: ['agregar un disco de {size} a {guest}'],
}

export const examples: Example[] = [
  { input: 'vm disk add web1 50G', plans: 'guest-config' },
  { input: 'ct disk add dns1 8G path:/srv/data', plans: 'guest-config' },
  { input: 'vm disk add web1 900T', refuses: 'too-little-space' },
  { input: 'vm disk add web1 0', refuses: 'bad-argument' },
]
