/** The findings that the health check of backups can report, with their severities and texts. */
import { defineFindingKind } from './check.ts'

const fixMany = (vmids: string[]): string => `backup run vmids:${vmids.join(',')}`
const en = { button: 'Back up', advice: 'A backup needs its node online, no lock, and a storage for backups.' } as const
const es = {
  button: 'Respaldar',
  advice: 'Un respaldo necesita su nodo en línea, ningún bloqueo y un almacenamiento para respaldos.',
} as const

export const backupKinds = {
  failed: defineFindingKind({
    id: 'backup-failed',
    severity: 'critical',
    isPostedElsewhere: true,
    en: { ...en, says: 'The last backup of {guest} failed on {day}: {error}.' },
    es: { ...es, says: 'El último respaldo de {guest} falló el {day}: {error}.' },
  }),
  jobFailed: defineFindingKind({
    id: 'backup-job-failed',
    severity: 'critical',
    isPostedElsewhere: true,
    en: { says: 'The last backup job on {node} failed on {day}: {error}.', advice: 'Its log: `/pve task log {task}`' },
    es: {
      says: 'El último trabajo de respaldo en {node} falló el {day}: {error}.',
      advice: 'Su registro: `/pve task log {task}`',
    },
  }),
  damaged: defineFindingKind({
    id: 'backup-damaged',
    severity: 'critical',
    en: { ...en, says: 'The newest backup of {guest} failed its verification.' },
    es: { ...es, says: 'El respaldo más reciente de {guest} no pasó la verificación.' },
  }),
  missing: defineFindingKind({
    id: 'backup-missing',
    severity: 'warning',
    fixMany,
    en: { ...en, says: '{guest} has no backup.', saysOfMany: '{count} guests have no backup: {names}.' },
    es: { ...es, says: '{guest} no tiene respaldo.', saysOfMany: '{count} guests no tienen respaldo: {names}.' },
  }),
  old: defineFindingKind({
    id: 'backup-old',
    severity: 'warning',
    fixMany,
    en: {
      ...en,
      says: 'The newest backup of {guest} is {days} days old.',
      saysOfMany: '{count} guests have only old backups: {names}.',
    },
    es: {
      ...es,
      says: 'El respaldo más reciente de {guest} tiene {days} días.',
      saysOfMany: '{count} guests solo tienen respaldos antiguos: {names}.',
    },
  }),
}
