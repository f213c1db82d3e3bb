/**
 * Makes a line or an answer wait until the related lines that arrived before it have been planned. line-order.ts says
 * why.
 */
import { originalCard } from '../core/cards/card-keys.ts'
import { pause } from '../core/pause.ts'
import type { Arrival, Arrivals } from '../core/work/arrivals.ts'
import {
  changesSelection,
  everything,
  listGuestReferences,
  listLineSubjects,
  matchDependencies,
  members,
  nextVmid,
  type Subjects,
  withoutWildcards,
} from '../core/work/subjects.ts'
import type { Click, DispatchServices } from '../orders/events.ts'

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

export const decidingActions: readonly Click['action'][] = ['confirm', 'approve', 'form.submit']

/**
 * Handles a click. One that answers a question takes a place among the lines, so that it sees a snapshot which was
 * typed just before it, and the person's next line sees its job.
 */
export async function clickInTurn(
  click: Click,
  arrivals: Arrivals,
  { pendingOrders, catalogue }: DispatchServices,
  handle: () => Promise<void>,
): Promise<void> {
  if (!decidingActions.includes(click.action)) return handle()

  // The place is taken before the order is read, so its subjects are not known yet.
  const { card, identity } = click
  const arrival: Arrival = { card, identity, subjects: { changes: [everything], uses: [] }, guests: [] }
  const ahead = await arrivals.enter(arrival)
  try {
    const order = ahead.length > 0 ? (await pendingOrders.find(originalCard(card)))?.order : undefined
    const command = order && catalogue.get(order.path)?.command
    if (order && command) {
      const subjects = listLineSubjects(command, order.values)
      const answered = { card, identity: order.requester, subjects, guests: listGuestReferences(command, order.values) }
      await waitForTurn(
        ahead.filter((earlier) => mayDependOn(answered, earlier)),
        arrivals,
      )
    }
    await handle()
  } finally {
    await arrivals.leave(arrival)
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
