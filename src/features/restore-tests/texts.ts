/**
 * The texts and formatting helpers for showing restore test results in chat messages. A test in which the restored
 * guest booted is called a proof.
 */
import { filterText } from '../../cluster/guests/selection.ts'
import { defineTexts, interpolate, type Language, type Locale } from '../../core/language.ts'
import type { Cell } from '../../core/table.ts'
import { formatDay, formatDuration } from '../../core/time.ts'
import { findLastProof, isFailure, isProof } from './history.ts'
import type { RestoreTest, TestSchedule } from './restore-tests.ts'

export const restoreTestTexts = defineTexts({
  en: {
    test: 'Restore test',
    result: 'Result',
    untested: 'not tested',
    lastProof: 'Last proved',
    proof: '{day}, backup of {backupDay}',
    noProof: 'no backup is proved',
    times: 'Times',
    restoreTime: 'restore {time}',
    bootTime: 'boot {time}',
    missingDisks: 'Not in the backup',
    without: 'without {keys}',
    screen: 'Screen',
    allGuests: 'all guests',
    runTitle: 'Restore tests',
    runSkipped: 'Restore tests skipped ({time})',
    nextRun: 'Next run: {time}',
    noBackups: 'none of its guests has a backup that can be read',
    scheduleEnded: 'The schedule {id} of restore tests has ended',
    deletingCopy: 'Delete the copy {vmid} that a restore test has left',
    levels: { failed: 'failed', restored: 'restored', started: 'started', booted: 'booted' },
    reasons: {
      // Why a test stopped short of `booted`. If there is a reason, it is shown instead of the level.
      unfinished: 'not finished',
      'restore-failed': 'the restore failed',
      'shared-devices': 'not started: shares devices',
      'start-failed': 'the start failed',
      'not-running': 'does not keep running',
      'no-agent': 'started, no guest agent',
      'agent-forbidden': 'started, the token may not ask the agent',
      'agent-silent': 'started, the agent did not answer',
    },
    skipped: 'skipped: {why}',
    skips: {
      'no-memory-for-copy': 'too little memory',
      'no-space-for-copy': 'too little space',
      'room-unknown': 'free space or memory unknown',
      'copy-size-unknown': 'size unknown',
      'restore-needs-root': 'needs root@pam',
      'no-backup': 'no backup',
      'storages-unread': 'backups cannot be read',
      'node-offline': 'node offline',
      unread: 'Proxmox did not answer',
    },
  },
  es: {
    test: 'Prueba de restauración',
    result: 'Resultado',
    untested: 'sin probar',
    lastProof: 'Última comprobación',
    proof: '{day}, respaldo del {backupDay}',
    noProof: 'ningún respaldo comprobado',
    times: 'Tiempos',
    restoreTime: 'restauración {time}',
    bootTime: 'arranque {time}',
    missingDisks: 'Fuera del respaldo',
    without: 'sin {keys}',
    screen: 'Pantalla',
    allGuests: 'todos los guests',
    runTitle: 'Pruebas de restauración',
    runSkipped: 'Pruebas de restauración omitidas ({time})',
    nextRun: 'Próxima ejecución: {time}',
    noBackups: 'ninguno de sus guests tiene un respaldo que se pueda leer',
    scheduleEnded: 'El programa {id} de pruebas de restauración terminó',
    deletingCopy: 'Eliminar la copia {vmid} que dejó una prueba de restauración',
    levels: { failed: 'falló', restored: 'se restauró', started: 'se inició', booted: 'arrancó' },
    reasons: {
      unfinished: 'sin terminar',
      'restore-failed': 'falló la restauración',
      'shared-devices': 'no se inició: comparte dispositivos',
      'start-failed': 'falló el inicio',
      'not-running': 'no sigue en ejecución',
      'no-agent': 'se inició, sin guest agent',
      'agent-forbidden': 'se inició, el token no puede consultar al agente',
      'agent-silent': 'se inició, el agente no respondió',
    },
    skipped: 'se omitió: {why}',
    skips: {
      'no-memory-for-copy': 'falta memoria',
      'no-space-for-copy': 'falta espacio',
      'room-unknown': 'espacio o memoria libre desconocidos',
      'copy-size-unknown': 'tamaño desconocido',
      'restore-needs-root': 'necesita root@pam',
      'no-backup': 'sin respaldo',
      'storages-unread': 'no se pueden leer los respaldos',
      'node-offline': 'nodo fuera de línea',
      unread: 'Proxmox no respondió',
    },
  },
})

/** Formats a result as a table cell. It is only green if the guest booted and no disk was missing from the backup. */
export function resultCell(test: RestoreTest, language: Language): Cell {
  const texts = restoreTestTexts[language]
  const result = test.reason ? texts.reasons[test.reason] : texts.levels[test.level]
  if (!isProof(test)) return { text: result, tone: isFailure(test) ? 'bad' : 'warning' }
  if (test.missingDisks.length === 0) return { text: result, tone: 'good' }
  return { text: `${result}, ${interpolate(texts.without, { keys: test.missingDisks.join(', ') })}`, tone: 'warning' }
}

/** Formats a result together with its date, or "not tested" if there is none. */
export function datedResultCell(test: RestoreTest | undefined, locale: Locale): Cell {
  if (!test) return { text: restoreTestTexts[locale.language].untested }

  const cell = resultCell(test, locale.language)
  return { ...cell, text: `${cell.text} (${formatDay(test.atSeconds * 1000, locale)})` }
}

export function skipCell(code: string, language: Language): Cell {
  const { skipped, skips } = restoreTestTexts[language]
  const why = Object.hasOwn(skips, code) ? skips[code as keyof typeof skips] : code
  return { text: interpolate(skipped, { why }), tone: 'off' }
}

/** Describes the last test in which the guest booted, by its date and the date of the backup that it restored. */
export function describeLastProof(tests: readonly RestoreTest[], locale: Locale): string {
  const texts = restoreTestTexts[locale.language]
  const proof = findLastProof(tests)
  if (!proof) return texts.noProof

  const day = formatDay(proof.atSeconds * 1000, locale)
  return interpolate(texts.proof, { day, backupDay: formatDay(proof.backupAtSeconds * 1000, locale) })
}

export function describeTimes({ restoreSeconds, bootSeconds }: RestoreTest, language: Language): string {
  const texts = restoreTestTexts[language]
  const times: string[] = []
  if (restoreSeconds !== undefined) times.push(interpolate(texts.restoreTime, { time: formatDuration(restoreSeconds) }))
  if (bootSeconds !== undefined) times.push(interpolate(texts.bootTime, { time: formatDuration(bootSeconds) }))
  return times.join(', ')
}

export const describeFilter = ({ filter }: Pick<TestSchedule, 'filter'>, language: Language): string =>
  filterText(filter) || restoreTestTexts[language].allGuests
