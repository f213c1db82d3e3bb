/**
 * The two daily tasks of the audit trail: saving its head, and moving old entries from Redis to files.
 *
 * Each entry is signed together with the one before it, so a gap shows. But a trail whose newest entries were deleted
 * still looks intact. That is why the head (the number and signature of the newest entry) is saved on the host and
 * posted to the chat, where somebody with access to Redis cannot change it.
 */

import type { Head, WriteAudit } from '../../core/audit.ts'
import type { Loops, RunningLoop } from '../loops/loops.ts'
import type { Archive } from './archive.ts'
import type { Trail } from './trail.ts'

const checkIntervalMs = 10 * 60_000
const dayMs = 24 * 3600_000
/** Redis keeps the entries of 30 days, but about 200,000 at most, which take 100 MB. */
const recentMs = 30 * dayMs
const maxRecentEntries = 200_000

interface Timing {
  now(): number
  loops: Loops
}

interface HeadPorts extends Timing {
  head(): Promise<Head>
  /** Saves the head on this host, outside of Redis. */
  save(at: string, head: Head): void
  /** True for only one process per day. */
  claim(day: string): Promise<boolean>
  post(day: string, head: Head): Promise<void>
}

/**
 * Saves the head of the audit trail now and then once a day. The first process of a day also posts it.
 */
export function startSavingHeads(ports: HeadPorts): RunningLoop {
  let savedOn: string | undefined
  return ports.loops.start({ name: 'audit-head', intervalMs: checkIntervalMs }, async ({ fail }) => {
    const at = new Date(ports.now()).toISOString()
    const day = at.slice(0, 10)
    if (savedOn === day) return
    const head = await ports.head()
    if (head.startsWith('0.')) return
    try {
      ports.save(at, head)
      savedOn = day
    } catch (error) {
      // The disk may be full. The head is posted all the same, and the next check tries to save it again.
      fail(error)
    }
    if (await ports.claim(day)) await ports.post(day, head)
  })
}

interface ArchivePorts extends Timing {
  trail: Trail
  archive: Archive
  /** How many entries are in Redis. */
  length(): Promise<number>
  save(at: string, head: Head): void
  append: WriteAudit
  /** How long files are kept. */
  keepMs: number
}

/**
 * Copies the audit trail to files and deletes old entries from Redis, now and then once a day, or sooner if Redis has too
 * many. Also deletes files after their retention time.
 */
export function startArchiving({ trail, archive, append, ...ports }: ArchivePorts): RunningLoop {
  let archivedOn: string | undefined
  return ports.loops.start({ name: 'audit-archive', intervalMs: checkIntervalMs }, async () => {
    const at = new Date(ports.now()).toISOString()
    const day = at.slice(0, 10)
    if (archivedOn === day && (await ports.length()) <= maxRecentEntries) return
    const { head, modified } = await trail.moveToFiles({ before: ports.now() - recentMs, limit: maxRecentEntries })
    archivedOn = day
    // The saved head proves later that this host has had these entries.
    if (head !== undefined) ports.save(at, head)
    if (modified > 0) await append({ kind: 'forged', result: 'trail-broken' })
    const deleted = await archive.deleteBefore(ports.now() - ports.keepMs)
    if (deleted > 0) await append({ kind: 'trimmed', result: String(deleted) })
  })
}
