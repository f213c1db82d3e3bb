/** Makes a line wait until the related lines that arrived before it have been planned. line-order.ts says why. */
import { pause } from '../core/pause.ts'
import type { Arrival, Arrivals } from '../core/work/arrivals.ts'
import {
  changesSelection,
  matchDependencies,
  members,
  nextVmid,
  type Subjects,
  withoutWildcards,
} from '../core/work/subjects.ts'

const checkIntervalMs = 20
/** Longer than a plan on a slow cluster, or than another bot needs to take over a line. */
const maxTurnWaitMs = 90_000

/** Resolves when these lines have their cards. A line that takes too long loses its place. */
export async function waitForTurn(earlierLines: readonly Arrival[], arrivals: Arrivals): Promise<void> {
  for (const earlier of earlierLines) {
    const limit = AbortSignal.timeout(maxTurnWaitMs)
    while (!limit.aborted && (await arrivals.has(earlier))) await pause(checkIntervalMs, limit)
    if (limit.aborted) await arrivals.leave(earlier)
  }
}

const isVmid = (reference: string): boolean => /^\d+$/.test(reference)

/** The cluster is not asked here, so a name may be any VMID, and a guest may be on any node. */
export function mayDependOn(later: Arrival, earlier: Arrival): boolean {
  const isOwn = later.identity === earlier.identity
  const count = (subjects: Subjects): Subjects => (isOwn ? subjects : withoutWildcards(subjects))
  if (matchDependencies(count(later.subjects))(count(earlier.subjects))) return true

  const changesUnnamedGuests = ({ subjects }: Arrival): boolean =>
    changesSelection(subjects) || subjects.changes.includes('ha')
  const mayInclude = (one: Arrival, other: Arrival): boolean =>
    changesUnnamedGuests(one) && (other.guests.length > 0 || changesUnnamedGuests(other))
  const changesByVmid = later.guests.some((one) => isVmid(one) && later.subjects.changes.includes(`guest:${one}`))
  return (
    mayInclude(later, earlier) ||
    mayInclude(earlier, later) ||
    later.guests.some((one) => earlier.guests.some((other) => isVmid(one) !== isVmid(other))) ||
    (changesByVmid && earlier.subjects.uses.includes(nextVmid)) ||
    earlier.subjects.changes.includes(members)
  )
}
