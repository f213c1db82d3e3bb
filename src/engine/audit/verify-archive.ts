/**
 * Verifies the part of the audit trail that is in this host's files.
 *
 * Entries form a signed chain, and a head names one by its number and signature. A gap in the files is not always
 * tampering: a host that was off for weeks never saw those entries. A gap counts as a fault only if a file is damaged,
 * or if this host has saved a head inside it, which proves that it was running then.
 */
import type { AuditFault, AuditRange, AuditVerdict, Head } from '../../core/audit.ts'
import { type Archive, isBefore } from './archive.ts'
import { type Chain, emptyHead, splitHead } from './chain.ts'
import { verify } from './verify.ts'

interface Options {
  /** The newest entry that was deleted from Redis. The files must have it and every entry before it. */
  floor?: Head | undefined
  /** The id of the oldest entry in Redis. */
  oldestId?: string | undefined
  /** Heads to compare with. */
  heads: readonly Head[]
  /** The heads that this host has saved, at each start and each day. */
  savedHeads: readonly Head[]
}

const isGap = ({ code }: AuditFault) => code === 'missing' || code === 'cut'

/**
 * Checks the files of this host. `entries` are those that are no longer in Redis. Some may be `absent` without a fault: the
 * host was not running while they were in Redis, so it has saved no head of that time either.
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

  const requiredHeads = lastDeletedSeq === 0 ? [] : [...olderHeads, floor]
  const verdict = await verify(chain, readAndCountEntries(), { floor: await archive.floor(), heads: requiredHeads })

  // Missing entries that are newer are still in Redis, and will be copied again.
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
