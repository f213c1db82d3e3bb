/** The texts, phrases and examples of `vm cdrom`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Eject the disc from the CD-ROM drive of a VM, or insert an ISO image',
    act: 'Change the CD of [a VM]',
    args: {
      guest: 'Name or VMID',
      disc: 'eject, or the file name of an ISO image',
      drive: 'The drive, such as ide2, if the VM has several',
    },
    strings: {
      ejectTitle: 'Eject the disc of {guest}',
      ejecting: 'Ejecting the disc of {guest}',
      insertTitle: 'Insert {disc} into {guest}',
      inserting: 'Inserting {disc} into {guest}',
      drive: 'CD-ROM {drive}',
      empty: 'empty',
      bootOrder: 'New boot order',
      noDrive: 'no drive',
      emptyAlready: 'The drive of {guest} is already empty',
      thereAlready: '{disc} is already in the drive of {guest}',
      inUse: 'The VM is running. If its system is reading from the disc, that fails.',
      afterStart: 'The VM has no CD-ROM drive yet. A running VM gets the new one with its next start.',
      onlyHere:
        'Only {node} has storage {storage}: with this disc inserted, the VM cannot start on another node. To eject it later: vm cdrom {vmid} eject',
      notAll:
        '{nodes} cannot reach storage {storage}: with this disc inserted, the VM cannot start there. To eject it later: vm cdrom {vmid} eject',
      clickSelect: 'Select {vmid} ({name}) under node {node} in the tree on the left, then "Hardware"',
      clickEject: 'Double-click "CD/DVD Drive ({drive})", choose "Do not use any media", click "OK"',
      clickInsert: 'Double-click "CD/DVD Drive ({drive})", choose "Use CD/DVD disc image file (iso)": {disc}; "OK"',
      clickAdd: 'Click "Add", then "CD/DVD Drive": {drive}, ISO image {disc}; "Add"',
      clickBoot: 'Under "Options" double-click "Boot Order" and enable {drive}',
    },
    errors: {
      'is-container': { says: '{name} is a container, and containers have no CD-ROM drive.', hint: 'ct show {vmid}' },
      'no-drive': { says: '{name} has no CD-ROM drive.', hint: 'vm show {vmid}' },
      'unknown-drive': {
        says: '{name} has no CD-ROM drive {given}. It has: {drives}.',
        hint: 'vm cdrom {vmid} {disc} drive:{first}',
      },
      'which-drive': {
        says: '{name} has several CD-ROM drives: {drives}.',
        hint: 'vm cdrom {vmid} {disc} drive:{first}',
      },
      'no-place': { says: '{name} has no CD-ROM drive and no free slot for one.', hint: 'vm show {vmid}' },
    },
  },
  es: {
    summary: 'Expulsar el disco del CD-ROM de una VM, o insertar una imagen ISO',
    act: 'Cambiar el CD de [una VM]',
    args: {
      guest: 'Nombre o VMID',
      disc: 'eject, o el nombre de archivo de una imagen ISO',
      drive: 'La unidad, como ide2, si la VM tiene varias',
    },
    strings: {
      ejectTitle: 'Expulsar el disco de {guest}',
      ejecting: 'Expulsando el disco de {guest}',
      insertTitle: 'Insertar {disc} en {guest}',
      inserting: 'Insertando {disc} en {guest}',
      drive: 'CD-ROM {drive}',
      empty: 'vacía',
      bootOrder: 'Nuevo orden de arranque',
      noDrive: 'sin unidad',
      emptyAlready: 'La unidad de {guest} ya está vacía',
      thereAlready: '{disc} ya está en la unidad de {guest}',
      inUse: 'La VM está en ejecución. Si su sistema está leyendo el disco, la lectura falla.',
      afterStart:
        'La VM todavía no tiene unidad de CD-ROM. Si está en ejecución, la nueva aparece en su próximo inicio.',
      onlyHere:
        'Solo {node} tiene el almacenamiento {storage}: con este disco la VM no se puede iniciar en otro nodo. Para expulsarlo después: vm cdrom {vmid} eject',
      notAll:
        '{nodes} no llega al almacenamiento {storage}: con este disco la VM no se puede iniciar ahí. Para expulsarlo después: vm cdrom {vmid} eject',
      clickSelect: 'Selecciona {vmid} ({name}) bajo el nodo {node} en el árbol de la izquierda, luego «Hardware»',
      clickEject: 'Doble clic en «CD/DVD Drive ({drive})», elige «Do not use any media», clic en «OK»',
      clickInsert: 'Doble clic en «CD/DVD Drive ({drive})», elige «Use CD/DVD disc image file (iso)»: {disc}; «OK»',
      clickAdd: 'Clic en «Add», luego «CD/DVD Drive»: {drive}, imagen ISO {disc}; «Add»',
      clickBoot: 'En «Options», doble clic en «Boot Order» y activa {drive}',
    },
    errors: {
      'is-container': '{name} es un contenedor, y los contenedores no tienen unidad de CD-ROM.',
      'no-drive': '{name} no tiene unidad de CD-ROM.',
      'unknown-drive': '{name} no tiene una unidad de CD-ROM {given}. Tiene: {drives}.',
      'which-drive': '{name} tiene varias unidades de CD-ROM: {drives}.',
      'no-place': '{name} no tiene unidad de CD-ROM ni espacio libre para una.',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(mount|attach|put|add) {iso} in {guest}',
    '(mount|attach) an iso (|{guest})',
    'put the iso in {guest}',
    [
      '(eject|eject the cd of|eject the iso of|remove the iso of|remove the cd of|detach the iso of) {guest}',
      'disc:eject',
    ],
    ['eject the (iso|cd)', 'disc:eject'],
  ],
  es: ['montar {iso} en {guest}', ['(expulsar|sacar) la iso de {guest}', 'disc:eject']],
}

export const examples: Example[] = [
  { input: 'vm cdrom web1 debian-12.iso', plans: 'vm-cdrom' },
  { input: 'vm cdrom db1 eject', answers: true },
  { input: 'vm cdrom db1 eject drive:ide3', refuses: 'unknown-drive' },
  { input: 'vm cdrom db1 debain-12.iso', refuses: 'no-such-iso-near' },
  { input: 'vm cdrom db1', asks: true },
]
