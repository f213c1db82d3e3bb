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
  /** Those of them that this host has saved, at each start and each day. */
  savedHeads: readonly Head[]
}

/**
 * Checks the files of this host. `entries` are those that are no longer in Redis. Some may be `absent` without a fault: the
 * host was not running while they were in Redis, so it has saved no head of that time either.
 */
export async function verifyArchive(
  chain: Chain,
  archive: Archive,
  { floor = emptyHead, oldestId, heads, savedHeads }: Options,
): Promise<AuditVerdict & { absent: AuditRange[] }> {
  const last = splitHead(floor).seq
  const older = heads.filter((head) => splitHead(head).seq < last)
  const damaged: AuditFault[] = []
  let entries = 0
  async function* stored() {
    const onDamage = (file: string) => void damaged.push({ code: 'damaged', from: 0, to: 0, file })
    for await (const entry of archive.entries({ onDamage })) {
      if (oldestId === undefined || isBefore(entry.id, oldestId)) entries += 1
      yield entry
    }
  }
  const required = last === 0 ? [] : [...older, floor]
  const verdict = await verify(chain, stored(), { floor: await archive.floor(), heads: required })
  const isGap = ({ code }: AuditFault) => code === 'missing' || code === 'cut'
  // Newer ones are still in Redis, and are copied again.
  const gaps = verdict.faults
    .filter((fault) => isGap(fault) && fault.from <= last)
    .map(({ from, to }) => ({ from, to: Math.min(to, last) }))
  const wasRunning = ({ from, to }: AuditRange) =>
    damaged.length > 0 || savedHeads.map(splitHead).some(({ seq }) => from <= seq && seq <= to)
  const faults: AuditFault[] = [
    ...damaged,
    ...verdict.faults.filter((fault) => !isGap(fault)),
    ...gaps.filter(wasRunning).map((gap) => ({ code: 'missing' as const, ...gap })),
  ]
  return {
    ...verdict,
    entries,
    heads: older.length,
    faults: faults.map((fault) => ({ file: archive.name, ...fault })),
    absent: gaps.filter((gap) => !wasRunning(gap)),
  }
}
