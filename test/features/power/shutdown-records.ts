/** Builds the stored record of a cluster shutdown, for tests that need one without running the shutdown. */
import type { ShutdownRecord } from '../../../src/features/power/shutdown-record.ts'

/** Returns the record of a shutdown in which all three nodes were told to power off at `atMs`. */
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
