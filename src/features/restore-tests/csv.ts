/**
 * Formats the results of restore tests as a CSV file for `backup test export`. Column names and codes are the same in
 * every language, and times are in UTC.
 */
import { stringify } from 'csv-stringify/sync'
import { escapeFormulas } from '../../core/values/spreadsheet.ts'
import { wholeJobId } from '../../core/worker.ts'
import type { RestoreTest } from './restore-tests.ts'

const toUtc = (seconds: number): string => new Date(seconds * 1000).toISOString().replace(/\.\d+Z$/, 'Z')

const columns: Record<string, (test: RestoreTest) => string | number | undefined> = {
  tested_at: ({ atSeconds }) => toUtc(atSeconds),
  vmid: ({ vmid }) => vmid,
  kind: ({ kind }) => kind,
  name: ({ name }) => name,
  backup: ({ volid }) => volid,
  backup_made_at: ({ backupAtSeconds }) => toUtc(backupAtSeconds),
  level: ({ level }) => level,
  reason: ({ reason }) => reason,
  error: ({ error }) => error,
  restore_seconds: ({ restoreSeconds }) => restoreSeconds,
  boot_seconds: ({ bootSeconds }) => bootSeconds,
  missing_disks: ({ missingDisks }) => missingDisks.join(' '),
  screen: ({ screen }) => screen,
  // Each test in a scheduled run has an ID like `j-1.002`, while a manual test has the plain job ID.
  trigger: ({ id }) => (wholeJobId(id) === id ? 'manual' : 'schedule'),
  requester: ({ requester }) => requester,
  job: ({ id }) => wholeJobId(id),
}

/** Puts the text on one line, and escapes what a spreadsheet would run as a formula. */
const toCell = (text: string): string => escapeFormulas(text.replace(/\s+/g, ' '))

export function toCsvLines(cluster: string, tests: readonly RestoreTest[]): string[] {
  const rows = tests.map((test) => [cluster, ...Object.values(columns).map((getValue) => getValue(test))])
  // A semicolon is quoted too, because it separates cells in some locales.
  return [['cluster', ...Object.keys(columns)], ...rows].map((cells) =>
    stringify([cells], { eof: false, quoted_match: ';', cast: { string: toCell } }),
  )
}
