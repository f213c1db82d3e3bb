/** The texts, phrases and examples of `backup unschedule`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Remove a backup job and keep its backups',
    act: 'Remove a backup job',
    aliases: [],
    args: { id: 'Id of the backup job' },
    strings: {
      title: 'Remove backup job {id} ({schedule}, {storage})',
      click: 'Datacenter, "Backup": select the job, then "Remove"',
      ends: 'Its guests get no new backups from it. Existing backups stay.',
    },
    errors: { 'unknown-backup-job': { says: 'There is no backup job "{given}".', hint: 'backup schedule' } },
  },
  es: {
    summary: 'Quitar un trabajo de respaldo y conservar sus respaldos',
    act: 'Desprogramar respaldos',
    aliases: ['desprogramar'],
    args: { id: 'Id del trabajo de respaldo' },
    strings: {
      title: 'Quitar el trabajo de respaldo {id} ({schedule}, {storage})',
      click: 'Datacenter, «Backup»: selecciona el trabajo, luego «Remove»',
      ends: 'Sus guests dejan de recibir estos respaldos. Los existentes se conservan.',
    },
    errors: { 'unknown-backup-job': 'No hay un trabajo de respaldo «{given}».' },
  },
})

export const phrases: Phrases = {
  en: ['(delete|cancel|stop|disable) (the backup schedule|the nightly backup)'],
  es: ['eliminar el respaldo diario'],
}

export const examples: Example[] = [
  { input: 'backup unschedule nightly', plans: 'backup-unschedule' },
  { input: 'backup unschedule other', refuses: 'unknown-backup-job' },
]
