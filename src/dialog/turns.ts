/**
 * Makes a command or a confirmation click wait until related commands that arrived earlier have been planned.
 *
 * Chat events are handled concurrently, so a later one could otherwise overtake an earlier one. `Arrivals` is the
 * shared list of the commands that are currently being planned. See line-order.ts, which registers typed commands in
 * it.
 */
import { originalCard } from '../core/cards/card-keys.ts'
import { pause } from '../core/pause.ts'
import type { Arrival, Arrivals } from '../core/work/arrivals.ts'
import { mustWait } from '../core/work/must-wait.ts'
import {
  changesSelection,
  everything,
  listGuestReferences,
  listLineSubjects,
  members,
  nextVmid,
} from '../core/work/subjects.ts'
import type { Click, DispatchServices } from '../orders/events.ts'

const checkIntervalMs = 20
/**
 * How long to wait for one earlier command. This exceeds the time needed to plan on a slow cluster, or for another bot
 * process to take over the command.
 */
const maxTurnWaitMs = 90_000

/** Waits until the earlier commands have left the list. One that takes too long is removed from it. */
export async function waitForTurn(earlierLines: readonly Arrival[], arrivals: Arrivals): Promise<void> {
  for (const earlier of earlierLines) {
    const timeout = AbortSignal.timeout(maxTurnWaitMs)
    while (!timeout.aborted && (await arrivals.has(earlier))) await pause(checkIntervalMs, timeout)
    if (timeout.aborted) await arrivals.leave(earlier)
  }
}

/** The button actions that let a pending command go ahead. */
export const decidingActions: readonly Click['action'][] = ['confirm', 'approve', 'form.submit']

/**
 * Runs `handle` for a click. A click that lets a pending command go ahead is ordered like a typed command. That way it
 * sees a snapshot that was requested just before it, and the user's next command sees the job that it starts.
 */
export async function clickInTurn(
  click: Click,
  arrivals: Arrivals,
  { pendingOrders, catalogue }: DispatchServices,
  handle: () => Promise<void>,
): Promise<void> {
  if (!decidingActions.includes(click.action)) return handle()

  // Register the click before loading its order. We don't know yet what it affects, so assume that it changes
  // everything.
  const { card, identity } = click
  const arrival: Arrival = { card, identity, subjects: { changes: [everything], uses: [] }, guests: [] }
  const ahead = await arrivals.enter(arrival)
  try {
    const order = ahead.length > 0 ? (await pendingOrders.find(originalCard(card)))?.order : undefined
    const command = order && catalogue.get(order.path)?.command
    if (order && command) {
      const subjects = listLineSubjects(command, order.values)
      const confirmedCommand = {
        card,
        identity: order.requester,
        subjects,
        guests: listGuestReferences(command, order.values),
      }
      await waitForTurn(selectRelatedLines(confirmedCommand, ahead), arrivals)
    }
    await handle()
  } finally {
    await arrivals.leave(arrival)
  }
}

const isVmid = (reference: string): boolean => /^\d+$/.test(reference)

/** Returns the earlier lines that `later` must wait for, or may turn out to depend on. */
export function selectRelatedLines(later: Arrival, earlierLines: readonly Arrival[]): Arrival[] {
  const mustWaitFor = mustWait(later.subjects)
  return earlierLines.filter((earlier) => {
    const isSamePerson = earlier.identity === later.identity
    return mustWaitFor({ subjects: earlier.subjects, isSamePerson }) || mayBeRelated(later, earlier)
  })
}

/**
 * Returns whether two lines may be related although they have no subject in common. This doesn't query the cluster, so
 * it has to be conservative: a name may refer to any VMID, and a guest may be on any node.
 */
function mayBeRelated(later: Arrival, earlier: Arrival): boolean {
  const changesUnnamedGuests = ({ subjects }: Arrival): boolean =>
    changesSelection(subjects) || subjects.changes.includes('ha')
  const mayAffectGuestsOf = (selecting: Arrival, other: Arrival): boolean =>
    changesUnnamedGuests(selecting) && (other.guests.length > 0 || changesUnnamedGuests(other))
  const changesByVmid = later.guests.some((guest) => isVmid(guest) && later.subjects.changes.includes(`guest:${guest}`))
  // Assume a dependency in these cases:
  // - Either command changes guests without naming them (by node, tag, pool or through HA), and the other involves
  //   guests.
  // - One uses a guest name and the other a VMID, which may be the same guest.
  // - The later command changes a VMID that the earlier one may be about to create.
  // - The earlier command changes which nodes the cluster has.
  return (
    mayAffectGuestsOf(later, earlier) ||
    mayAffectGuestsOf(earlier, later) ||
    later.guests.some((guest) => earlier.guests.some((other) => isVmid(guest) !== isVmid(other))) ||
    (changesByVmid && earlier.subjects.uses.includes(nextVmid)) ||
    earlier.subjects.changes.includes(members)
  )
}
