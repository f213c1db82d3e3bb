/** All results of restore tests as one CSV file. Its columns and codes are the same in every language, and its times are UTC. */
import { escapeFormulas, quoteCell } from '../../core/spreadsheet.ts'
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
  trigger: ({ id }) => (wholeJobId(id) === id ? 'manual' : 'schedule'),
  requester: ({ requester }) => requester,
  job: ({ id }) => wholeJobId(id),
}

function toCell(value: string | number | undefined): string {
  if (typeof value !== 'string') return String(value ?? '')

  const text = escapeFormulas(value.replace(/\s+/g, ' '))
  return /[",;]/.test(text) ? quoteCell(text) : text
}

export function toCsvLines(cluster: string, tests: readonly RestoreTest[]): string[] {
  const rows = tests.map((test) => [cluster, ...Object.values(columns).map((getValue) => getValue(test))])
  return [['cluster', ...Object.keys(columns)], ...rows].map((cells) => cells.map(toCell).join(','))
}
