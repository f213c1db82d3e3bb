/**
 * Runs the audit trail's two daily tasks: saving its head, and moving old entries from Redis to files.
 *
 * Each entry's signature covers the previous entry's, so a gap in the trail can be detected. But a trail whose newest
 * entries were deleted still looks intact. To detect that, we save the head (the number and signature of the newest
 * entry) on the host and write it to the log, where an attacker with access to Redis can't change it.
 */

import type { Head, WriteAudit } from '../../core/audit.ts'
import type { Loops, RunningLoop } from '../loops/loops.ts'
import type { Archive } from './archive.ts'
import type { Trail } from './trail.ts'

const checkIntervalMs = 10 * 60_000
const dayMs = 24 * 3600_000
/**
 * How long entries stay in Redis. They are moved out sooner if there are more than `maxRecentEntries`, which take up
 * about 100 MB.
 */
const recentMs = 30 * dayMs
const maxRecentEntries = 200_000

interface Timing {
  now(): number
  loops: Loops
}

interface HeadPorts extends Timing {
  head(): Promise<Head>
  /** Saves the head on this host, outside Redis. */
  save(at: string, head: Head): void
  /** Writes the head to the process's log, which can be collected on another machine. */
  log(head: Head): void
}

/** Starts a loop that logs and saves the head of the audit trail at startup and then once a day. */
export function startSavingHeads(ports: HeadPorts): RunningLoop {
  let savedOn: string | undefined
  return ports.loops.start({ name: 'audit-head', intervalMs: checkIntervalMs }, async () => {
    const at = new Date(ports.now()).toISOString()
    const day = at.slice(0, 10)
    if (savedOn === day) return
    const head = await ports.head()
    // The trail is still empty.
    if (head.startsWith('0.')) return

    // Log the head first, because saving throws if the disk is full. The next check then tries again.
    ports.log(head)
    ports.save(at, head)
    savedOn = day
  })
}

interface ArchivePorts extends Timing {
  trail: Trail
  archive: Archive
  /** Returns the number of entries in Redis. */
  length(): Promise<number>
  save(at: string, head: Head): void
  append: WriteAudit
  /** How long archive files are kept. */
  keepMs: number
}

/**
 * Starts a loop that copies the audit trail to files, deletes old entries from Redis and deletes files that are past
 * their retention time. It does so at startup and then once a day, or sooner if Redis has too many entries.
 */
export function startArchiving({ trail, archive, append, ...ports }: ArchivePorts): RunningLoop {
  let archivedOn: string | undefined
  return ports.loops.start({ name: 'audit-archive', intervalMs: checkIntervalMs }, async () => {
    const at = new Date(ports.now()).toISOString()
    const day = at.slice(0, 10)
    if (archivedOn === day && (await ports.length()) <= maxRecentEntries) return
    const { head, modified } = await trail.moveToFiles({ before: ports.now() - recentMs, limit: maxRecentEntries })
    archivedOn = day
    // Save the head of the last deleted entry, as proof for later verification that this host had these entries.
    if (head !== undefined) ports.save(at, head)
    // Record in the trail itself if any of the moved entries had an invalid signature, and how many entries have
    // expired.
    if (modified > 0) await append({ kind: 'forged', result: 'trail-broken' })
    const deleted = await archive.deleteBefore(ports.now() - ports.keepMs)
    if (deleted > 0) await append({ kind: 'trimmed', result: String(deleted) })
  })
}
