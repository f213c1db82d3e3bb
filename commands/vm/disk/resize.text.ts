/** The texts, phrases and examples of `vm disk resize`. */

import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Grow a disk',
    act: 'Grow a disk',
    aliases: [],
    args: { guest: 'Name or VMID', disk: 'Such as scsi0. Default: its only disk', size: '64G, or +10G' },
    strings: {
      title: 'Grow disk {disk} of {guest}',
      running: 'Growing disk {disk} of {guest}',
      click: 'Under "Hardware" or "Resources" select {disk}, then "Disk Action", "Resize"',
    },
    errors: {
      'fixed-size': {
        says: '{disk} has a fixed size, like every EFI, TPM and cloud-init drive.',
        hint: 'vm show {vmid}',
      },
      'no-size-limit': {
        says: '{disk} has no size limit: it can fill its storage already.',
        hint: 'storage show {storage}',
      },
      'not-larger': {
        says: 'Disk {disk} has {size} already, and a disk cannot shrink.',
        hint: 'vm disk resize {vmid} disk:{disk} size:SIZE   # a larger size, or an increase such as +10G',
      },
    },
  },
  es: {
    summary: 'Ampliar un disco',
    act: 'Ampliar un disco',
    aliases: ['ampliar'],
    args: { guest: 'Nombre o VMID', disk: 'Como scsi0. Por defecto: su único disco', size: '64G, o +10G' },
    strings: {
      title: 'Ampliar el disco {disk} de {guest}',
      running: 'Ampliando el disco {disk} de {guest}',
      click: 'En «Hardware» o «Resources» selecciona {disk}, luego «Disk Action», «Resize»',
    },
    errors: {
      'fixed-size': '{disk} tiene un tamaño fijo, como toda unidad EFI, TPM o de cloud-init.',
      'no-size-limit': '{disk} no tiene límite de tamaño: ya puede llenar su almacenamiento.',
      'not-larger': {
        says: 'El disco {disk} ya tiene {size}, y un disco no se puede reducir.',
        hint: 'vm disk resize {vmid} disk:{disk} size:TAMAÑO   # un tamaño mayor, o un aumento como +10G',
      },
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(resize|set|make) the disk of {guest} {size}',
    'resize {guest} {size}',
    'add {disk} to {guest}',
    'resize the (disk|space|storage) of {guest}',
    '(give|needs|add) more (space|disk space|storage) {guest}',
    '(give|needs) more disk {guest}',
    '(add|give|needs) {size} of (space|disk space) to {guest}',
    'give {guest} {size} of disk',
    'resize {guest} {device} {size}',
  ],
  es: ['agrandar el disco de {guest}', '{guest} necesita más espacio'],
}

export const examples: Example[] = [
  { input: 'vm disk resize web1 scsi0 64G', plans: 'disk-resize' },
  { input: 'vm disk resize web1 +10G', plans: 'disk-resize' },
  { input: 'vm disk resize web1 512M', refuses: 'not-larger' },
]
