/** The texts, phrases and examples of `backup run`. */
import { guestsEn, guestsEs } from '../../src/cluster/guests/texts.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Back up a VM or container now',
    act: 'Back up [a guest]',
    aliases: [],
    args: {
      ...guestsEn.selectionArgs,
      storage: 'Default: a Proxmox Backup Server, else a shared storage',
      mode: 'snapshot: it keeps running; suspend and stop interrupt it',
    },
    strings: {
      title: 'Back up {guest} to {storage}',
      running: 'Backing up {guest} to {storage}',
      click: 'Under "Backup" click "Backup now" and choose {storage}',
      interrupts: 'The backup interrupts a running guest (mode {mode}).',
      containerPauses: 'A container on a storage without snapshots is paused for a moment.',
      local: '{storage}, on the same node as the guest',
      excluded: 'Not included',
    },
  },
  es: {
    summary: 'Respaldar ahora una VM o un contenedor',
    act: 'Respaldar [un guest]',
    aliases: ['crear', 'ejecutar'],
    args: {
      ...guestsEs.selectionArgs,
      storage: 'Por defecto: un Proxmox Backup Server, o un almacenamiento compartido',
      mode: 'snapshot: sigue en ejecución; suspend y stop lo interrumpen',
    },
    strings: {
      title: 'Respaldar {guest} en {storage}',
      running: 'Respaldando {guest} en {storage}',
      click: 'En «Backup», clic en «Backup now» y elige {storage}',
      interrupts: 'El respaldo interrumpe un guest en ejecución (modo {mode}).',
      containerPauses: 'Un contenedor en un almacenamiento sin snapshots se pausa un momento.',
      local: '{storage}, en el mismo nodo que el guest',
      excluded: 'No se incluye',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(|run a|make a|start a|create a|grab a|new) backup {guest}',
    'back up (|everything on|the vms on) {node}',
    'back up (a vm|everything)',
  ],
  es: ['respaldar {guest}', '(hazme|saca) un respaldo de {guest}'],
}

export const examples: Example[] = [
  { input: 'backup run web1', plans: 'backup-run' },
  { input: 'backup run tag:lab storage:NASAccess', plans: 'guest-bulk' },
  { input: 'backup run web1 storage:Storage', refuses: 'not-for-backups' },
]
