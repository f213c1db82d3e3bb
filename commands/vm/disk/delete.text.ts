/** The texts, phrases and examples of `vm disk delete`. */

import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Delete an unused disk',
    act: 'Delete a disk',
    aliases: [],
    args: { guest: 'Name or VMID', disk: 'Such as unused0' },
    strings: {
      title: 'Delete disk {disk} of {guest}',
      running: 'Deleting disk {disk} of {guest}',
      click: 'Under "Hardware" or "Resources" select the unused disk, then "Remove"',
      forGood: 'This cannot be undone. Backups that were made while the disk was unused do not have it.',
    },
    errors: {
      'disk-attached': {
        says: '{disk} is attached. Only an unused disk can be deleted.',
        hint: 'vm disk detach {vmid} {disk}',
        button: 'Detach',
      },
    },
  },
  es: {
    summary: 'Eliminar un disco sin usar',
    act: 'Eliminar un disco',
    aliases: ['eliminar', 'borrar'],
    args: { guest: 'Nombre o VMID', disk: 'Como unused0' },
    strings: {
      title: 'Eliminar el disco {disk} de {guest}',
      running: 'Eliminando el disco {disk} de {guest}',
      click: 'En «Hardware» o «Resources» selecciona el disco sin usar, luego «Remove»',
      forGood: 'No se puede deshacer. Los respaldos hechos mientras el disco estaba sin usar no lo incluyen.',
    },
    errors: {
      'disk-attached': {
        says: '{disk} está conectado. Solo se puede eliminar un disco sin usar.',
        hint: 'vm disk detach {vmid} {disk}',
        button: 'Desconectar',
      },
    },
  },
})

export const phrases: Phrases = {
  en: ['delete the (disk|unused disk) of {guest}'],
  es: ['borrar el disco de {guest}'],
}

export const examples: Example[] = [
  { input: 'vm disk delete db1 unused0', plans: 'disk-delete' },
  { input: 'vm disk delete db1 scsi0', refuses: 'disk-attached' },
]
