/**
 * Defines the problems that the `backups` health check can report, each with a severity and English and Spanish texts.
 *
 * `says` describes one finding, and `saysOfMany` describes several. `isPostedElsewhere` keeps a finding from being
 * announced again if it gets its own alert, and `mayBeIntended` lets users hide it permanently.
 */
import { defineFindingKind } from './check.ts'

/** Returns the chat command that backs up all of these guests. */
const fixMany = (vmids: string[]): string => `backup run vmids:${vmids.join(',')}`
const en = { button: 'Back up', advice: 'A backup needs its node online, no lock, and a storage for backups.' } as const
const es = {
  button: 'Respaldar',
  advice: 'Un respaldo necesita su nodo en línea, ningún bloqueo y un almacenamiento para respaldos.',
} as const

export const backupKinds = {
  failed: defineFindingKind({
    id: 'backup-failed',
    fixMany,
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
    fixMany,
    severity: 'critical',
    en: { ...en, says: 'The newest backup of {guest} failed its verification.' },
    es: { ...es, says: 'El respaldo más reciente de {guest} no pasó la verificación.' },
  }),
  missing: defineFindingKind({
    id: 'backup-missing',
    severity: 'warning',
    fixMany,
    en: {
      ...en,
      says: '{guest} has no backup.',
      saysOfMany: '{names} have no backup.',
    },
    es: {
      ...es,
      says: '{guest} no tiene respaldo.',
      saysOfMany: '{names} no tienen respaldo.',
    },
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
  noJob: defineFindingKind({
    id: 'backup-no-job',
    severity: 'warning',
    mayBeIntended: true,
    en: {
      says: '{guest} is in no enabled backup job.',
      advice: 'To see the jobs or add one: `/pve backup schedule`',
      saysOfMany:
        '{count} guests are in no enabled backup job: {names}. To see the jobs or add one: `/pve backup schedule`',
    },
    es: {
      says: '{guest} no está en ningún trabajo de respaldo activo.',
      advice: 'Para ver los trabajos o agregar uno: `/pve backup schedule`',
      saysOfMany:
        '{count} guests no están en ningún trabajo de respaldo activo: {names}. Para ver los trabajos o agregar uno: `/pve backup schedule`',
    },
  }),
  onlyLocal: defineFindingKind({
    id: 'backup-only-local',
    severity: 'notice',
    mayBeIntended: true,
    en: {
      says: '{guest} is backed up only to {storage} on its own node {node}, so both can be lost together.',
      advice: 'Add a job for a storage elsewhere: `/pve backup schedule`',
      saysOfMany:
        '{count} guests are backed up only on their own node, and can be lost with it: {names}. Add a job for a storage elsewhere: `/pve backup schedule`',
    },
    es: {
      says: '{guest} solo se respalda en {storage}, en su propio nodo {node}, así que pueden perderse juntos.',
      advice: 'Agrega un trabajo con un almacenamiento externo: `/pve backup schedule`',
      saysOfMany:
        '{count} guests solo se respaldan en su propio nodo, y pueden perderse con él: {names}. Agrega un trabajo con un almacenamiento externo: `/pve backup schedule`',
    },
  }),
}
