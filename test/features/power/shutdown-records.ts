import type { ShutdownRecord } from '../../../src/features/power/shutdown-record.ts'

/** The record of a shutdown in which the three nodes got their command at `atMs`. */
export function makeShutdownRecord(atMs: number, changes: Partial<ShutdownRecord> = {}): ShutdownRecord {
  return {
    id: 'j-down',
    phase: 'down',
    orderedBy: 'person',
    beganAtMs: atMs,
    seenAtSeconds: Math.floor(atMs / 1000),
    shown: { job: 'j-down', card: 'c-down', target: 'web:general', language: 'en', tz: 'UTC' },
    guests: [],
    offVmids: [],
    nodes: ['pve1', 'pve2', 'pve3'].map((name) => ({ name, isCephMonitor: false, commandedAtMs: atMs })),
    haChange: 'none',
    cephFlags: [],
    ...changes,
  }
}
