/**
 * Verifies the part of the audit trail that is in this host's archive files.
 *
 * The entries form a signed chain, and a head identifies one entry by its number and signature. A gap in the files
 * doesn't always mean tampering, because a host that was off for weeks never saw those entries. We only report a gap as
 * a fault if a file is damaged, or if this host saved a head within the gap, which proves that it was running at the
 * time.
 */
import type { AuditFault, AuditRange, AuditVerdict, Head } from '../../core/audit.ts'
import { type Archive, isBefore } from './archive.ts'
import { type Chain, emptyHead, splitHead } from './chain.ts'
import { verify } from './verify.ts'

interface Options {
  /**
   * The head of the newest entry that was deleted from Redis. The files should contain all entries up to and including
   * it.
   */
  floor?: Head | undefined
  /** The stream ID of the oldest entry in Redis, or `undefined` if Redis has no entries. */
  oldestId?: string | undefined
  /** Heads to check the files against. Only those older than `floor` are used. */
  heads: readonly Head[]
  /** The heads that this host has saved, at startup and once a day. */
  savedHeads: readonly Head[]
}

const isGap = ({ code }: AuditFault) => code === 'missing' || code === 'cut'

/**
 * Checks this host's archive files for tampering. In the result, `entries` counts only the entries that are no longer
 * in Redis. `absent` lists the gaps that aren't faults, because the host apparently wasn't running while those entries
 * were in Redis.
 */
export async function verifyArchive(
  chain: Chain,
  archive: Archive,
  { floor = emptyHead, oldestId, heads, savedHeads }: Options,
): Promise<AuditVerdict & { absent: AuditRange[] }> {
  const lastDeletedSeq = splitHead(floor).seq
  const olderHeads = heads.filter((head) => splitHead(head).seq < lastDeletedSeq)

  const damaged: AuditFault[] = []
  let archivedOnlyCount = 0
  async function* readAndCountEntries() {
    const onDamage = (file: string) => void damaged.push({ code: 'damaged', from: 0, to: 0, file })
    for await (const entry of archive.entries({ onDamage })) {
      if (oldestId === undefined || isBefore(entry.id, oldestId)) archivedOnlyCount += 1
      yield entry
    }
  }

  // The files must reach at least as far as the floor, because Redis no longer has the entries up to it.
  const requiredHeads = lastDeletedSeq === 0 ? [] : [...olderHeads, floor]
  const verdict = await verify(chain, readAndCountEntries(), { floor: await archive.floor(), heads: requiredHeads })

  // Ignore missing entries that are newer than the floor. They are still in Redis and will be copied again.
  const gaps = verdict.faults
    .filter((fault) => isGap(fault) && fault.from <= lastDeletedSeq)
    .map(({ from, to }) => ({ from, to: Math.min(to, lastDeletedSeq) }))
  const isFault = ({ from, to }: AuditRange) =>
    damaged.length > 0 || savedHeads.map(splitHead).some(({ seq }) => from <= seq && seq <= to)

  const faults: AuditFault[] = [
    ...damaged,
    ...verdict.faults.filter((fault) => !isGap(fault)),
    ...gaps.filter(isFault).map((gap) => ({ code: 'missing' as const, ...gap })),
  ]
  return {
    ...verdict,
    entries: archivedOnlyCount,
    heads: olderHeads.length,
    faults: faults.map((fault) => ({ file: archive.name, ...fault })),
    absent: gaps.filter((gap) => !isFault(gap)),
  }
}
