/** The texts, phrases and examples of `backup list`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List the backups of a guest, or the newest of each',
    act: 'List backups',
    aliases: [],
    args: { guest: 'Name or VMID; for a deleted guest its VMID' },
    strings: {
      ofGuest: '{count} backups of {guest}, the newest from {time}',
      onlyDamaged: 'No backup of {guest} has passed verification',
      noneOfGuest: 'No backup of {guest} was found',
      ofAll: '{count} of {guestCount} guests in {cluster} with a backup',
      partly: '{title}; some storages could not be read',
      made: 'Made',
      without: 'No backup found',
      earlier: 'Of deleted guests with the same VMID',
      unchecked: 'Not checked for a reused VMID',
      damaged: 'Verification failed',
      next: 'To restore one as a copy: `/pve backup restore {vmid} {id}`',
      more: 'Showing the newest {count}.',
    },
  },
  es: {
    summary: 'Listar los respaldos de un guest, o el más reciente de cada uno',
    act: 'Ver los respaldos',
    aliases: ['listar'],
    args: { guest: 'Nombre o VMID; de un guest eliminado, su VMID' },
    strings: {
      ofGuest: '{count} respaldos de {guest}, el más reciente del {time}',
      onlyDamaged: 'Ningún respaldo de {guest} pasó la verificación',
      noneOfGuest: 'No se encontró ningún respaldo de {guest}',
      ofAll: '{count} de {guestCount} guests de {cluster} con respaldo',
      partly: '{title}; algunos almacenamientos no se pudieron leer',
      made: 'Creado',
      without: 'Sin respaldo encontrado',
      earlier: 'De guests eliminados con el mismo VMID',
      unchecked: 'Sin comprobar si su VMID se reutilizó',
      damaged: 'Verificación fallida',
      next: 'Para restaurar uno como copia: `/pve backup restore {vmid} {id}`',
      more: 'Se muestran los {count} más recientes.',
    },
  },
})

export const phrases: Phrases = {
  en: [
    'backups (|of {guest})',
    '(list|show|check) backup (|{guest})',
    'when (|was the backup) backup {guest}',
    'when backup',
    'do we have any backups',
    'backup (done|ok) {guest}',
    'backup (done|ok|status)',
    'was {guest} backup',
  ],
  es: ['respaldos (|de {guest})', 'cuándo fue el respaldo de {guest}'],
}

export const examples: Example[] = [
  { input: 'backup list', answers: true },
  { input: 'backup list app1', answers: true },
]
