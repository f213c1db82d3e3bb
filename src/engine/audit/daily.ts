/**
 * Runs the audit trail's two daily tasks: saving its head, and moving old entries from Redis to files.
 *
 * Each entry's signature covers the previous entry's, so a gap in the trail can be detected. But a trail whose newest
 * entries were deleted still looks intact. To detect that, we save the head (the number and signature of the newest
 * entry) on the host and post it to the chat, where an attacker with access to Redis can't change it.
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
  /** Returns `true` for only one process per day, which is then responsible for posting the head. */
  claim(day: string): Promise<boolean>
  post(day: string, head: Head): Promise<void>
}

/**
 * Starts a loop that saves the head of the audit trail at startup and then once a day. The first process to get there
 * on a given day also posts the head to the chat.
 */
export function startSavingHeads(ports: HeadPorts): RunningLoop {
  let savedOn: string | undefined
  return ports.loops.start({ name: 'audit-head', intervalMs: checkIntervalMs }, async ({ fail }) => {
    const at = new Date(ports.now()).toISOString()
    const day = at.slice(0, 10)
    if (savedOn === day) return
    const head = await ports.head()
    // The trail is still empty.
    if (head.startsWith('0.')) return
    try {
      ports.save(at, head)
      savedOn = day
    } catch (error) {
      // The disk may be full. Report the error but still post the head. The next check will try to save it again.
      fail(error)
    }
    if (await ports.claim(day)) await ports.post(day, head)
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
