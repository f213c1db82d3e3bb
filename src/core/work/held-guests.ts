/**
 * Decides which guests a bulk job, such as `backup run tag:lab` or `node drain pve1`, holds. A later command or job has
 * to wait before it can act on a held guest.
 *
 * A bulk job usually holds only the guests that it is currently working on, so that a crashed VM doesn't stay down for
 * the whole of a nightly backup. Orders check this before they wait, and the engine checks again before it starts their
 * jobs. Guests are identified by subjects such as `guest:100` (see subjects.ts).
 */
import type { z } from 'zod'
import type { Order } from '../order.ts'
import { describeArg } from '../values/args.ts'
import type { OwnJob } from './own-work.ts'
import { type CommandEntry, mayLoseLastCopy } from './precautions.ts'
import { listGuestReferences, listLineSubjects, nextVmid, type Subjects } from './subjects.ts'

/** The facts about a later command or job that determine which guests the bulk job holds against it. */
export interface LaterWork {
  askedAt: number
  destroysData: boolean
  renamesGuest: boolean
  /** Whether it chooses a node for a guest, or acts on all guests of a node. */
  concernsNodes: boolean
}

const isGuestsOnNodeSubject = (subject: string): boolean => subject.startsWith('guests-on:')

export function describeLaterWork(
  { askedAt, values }: Pick<Order, 'askedAt' | 'values'>,
  entry: CommandEntry,
): LaterWork {
  const { command } = entry
  const { changes, uses } = listLineSubjects(command, values)
  const givesName = Object.entries<z.ZodType>(command.args.shape).some(
    ([argument, schema]) => argument in values && describeArg(schema).kind === 'name',
  )
  // A command that uses `nextVmid`, such as `vm clone`, gives the name to a new guest.
  const changesExistingGuest = listGuestReferences(command, values).length > 0 && !uses.includes(nextVmid)

  return {
    askedAt,
    destroysData: mayLoseLastCopy(entry),
    renamesGuest: givesName && changesExistingGuest,
    concernsNodes: [...changes, ...uses].some(isGuestsOnNodeSubject),
  }
}

/**
 * Returns the job's subjects, minus the guests that the later work may act on without waiting. Only a bulk job that has
 * started releases any.
 */
export function listHeldSubjects({ subjects, guestProgress }: OwnJob, later: LaterWork): Subjects {
  if (guestProgress === undefined) return subjects

  const { beganAt, current, waiting, failed } = guestProgress
  const held = [...current]
  // A command that was sent before the job started must have the same result as if it had been sent after the job.
  const isTypedAhead = later.askedAt <= beganAt
  if (isTypedAhead) held.push(...waiting)
  // The job recognizes guests by name, and would mistake a renamed guest for a different one.
  if (later.renamesGuest) held.push(...waiting)
  // The job may be a precaution such as a backup. If that fails for a guest, the user must see the result before any
  // data is destroyed.
  if (later.destroysData) held.push(...waiting, ...failed)

  const heldGuests = new Set(held)
  const isHeld = (subject: string): boolean => {
    if (subject.startsWith('guest:')) return heldGuests.has(subject)
    // A drain of pve1 holds `guests-on:pve1`. That must delay `vm create node:pve1`, but not `vm start` for a guest
    // that is already there.
    return later.concernsNodes || !isGuestsOnNodeSubject(subject)
  }
  return { changes: subjects.changes.filter(isHeld), uses: subjects.uses.filter(isHeld) }
}

/**
 * Returns whether the job has released all of `awaitedGuests`, the subjects that the later work was waiting for.
 * Returns `false` if the list is empty.
 */
export function hasReleasedGuests(job: OwnJob, awaitedGuests: readonly string[], later: LaterWork): boolean {
  if (awaitedGuests.length === 0) return false

  const held = new Set(listHeldSubjects(job, later).changes)
  return awaitedGuests.every((guest) => !held.has(guest))
}
