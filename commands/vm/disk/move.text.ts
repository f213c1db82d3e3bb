/** The texts, phrases and examples of `vm disk move`. */

import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Move a disk to another storage',
    act: 'Move a disk',
    aliases: [],
    args: {
      guest: 'Name or VMID',
      disk: 'Such as scsi0. Default: its only disk',
      storage: 'Target storage',
      format: 'Default: qcow2 on file storage',
    },
    strings: {
      format: 'Format',
      title: 'Move disk {disk} of {guest} to {storage}',
      running: 'Moving disk {disk} of {guest} to {storage}',
      click:
        'Under "Hardware" or "Resources" select {disk}, then "Disk Action", "Move Storage"; choose {storage}, tick "Delete source"',
    },
    errors: {
      'same-storage': { says: 'Disk {disk} is on {storage} already.', hint: 'storage list' },
      'no-qcow2': {
        says: 'Disk {disk} cannot be qcow2 on {storage}. That needs a file storage, and for a TPM Proxmox VE 9.1.',
        hint: 'storage list',
      },
      'foreign-disk': {
        says: '{volid} does not belong to this guest, and a move would delete it.',
        hint: 'storage contents {storage}',
      },
    },
  },
  es: {
    summary: 'Mover un disco a otro almacenamiento',
    act: 'Mover un disco',
    aliases: ['mover'],
    args: {
      guest: 'Nombre o VMID',
      disk: 'Como scsi0. Por defecto: su único disco',
      storage: 'Almacenamiento de destino',
      format: 'Por defecto: qcow2 si guarda archivos',
    },
    strings: {
      format: 'Formato',
      title: 'Mover el disco {disk} de {guest} a {storage}',
      running: 'Moviendo el disco {disk} de {guest} a {storage}',
      click:
        'En «Hardware» o «Resources» selecciona {disk}, luego «Disk Action», «Move Storage»; elige {storage}, marca «Delete source»',
    },
    errors: {
      'same-storage': 'El disco {disk} ya está en {storage}.',
      'no-qcow2':
        'El disco {disk} no puede ser qcow2 en {storage}. Requiere un almacenamiento de archivos y, para un TPM, Proxmox VE 9.1.',
      'foreign-disk': '{volid} no pertenece a este guest, y al moverlo se eliminaría.',
    },
  },
})

export const phrases: Phrases = {
  en: ['move the (disk|storage) of {guest} to {storage}', 'move {guest} to {storage}', '(move-disk|move_disk) {guest}'],
  es: ['mover el disco de {guest} a {storage}'],
}

export const examples: Example[] = [
  { input: 'vm disk move web1 scsi0 storage:Storage', plans: 'disk-move' },
  { input: 'vm disk move web1 storage:local-lvm', refuses: 'same-storage' },
  { input: 'vm disk move app1 storage:Storage', refuses: 'has-snapshots' },
]
