/**
 * Decides which of its guests a job on many guests, such as `backup run tag:lab` or `node drain pve1`, keeps from
 * a later line or job.
 *
 * A crashed VM must not stay off for a whole night's backup. So such a job usually holds only the guests that it is
 * working on. Orders ask here before they wait, and the engine asks again before it starts their jobs.
 */
import type { Command } from '../command.ts'
import type { Order } from '../order.ts'
import { byWorker, type OwnJob, type WorkFilter } from './own-work.ts'
import { mayDestroyData } from './precautions.ts'
import { listLineSubjects, type Subjects } from './subjects.ts'

export const coversManyGuests: WorkFilter = byWorker('guest-bulk', 'node-drain', 'node-undrain', 'ha-failback')

/** What matters about the line or job that comes after the job on many guests. */
export interface LaterWork {
  askedAt: number
  destroysData: boolean
  renamesGuest: boolean
  /** It chooses a node for a guest, or acts on all guests of a node. */
  concernsNodes: boolean
}

const isNodesGuests = (subject: string): boolean => subject.startsWith('guests-on:')

/** @param entry of the order's command in the catalogue. `file` is `vm set` for `ct set` too. */
export function describeLaterWork(
  { askedAt, values }: Pick<Order, 'askedAt' | 'values'>,
  { file, command }: { file: string; command: Command },
): LaterWork {
  const { changes, uses } = listLineSubjects(command, values)
  return {
    askedAt,
    // An old snapshot may be all that is left if the job fails to make a new one.
    destroysData: mayDestroyData({ file, command }) || file === 'vm delsnapshot',
    renamesGuest: file === 'vm set' && values.name !== undefined,
    concernsNodes: [...changes, ...uses].some(isNodesGuests),
  }
}

/** Returns the subjects of a job without the guests that it leaves to the later work. Most jobs leave none. */
export function listHeldSubjects({ subjects, guestProgress }: OwnJob, later: LaterWork): Subjects {
  if (guestProgress === undefined) return subjects

  const { beganAt, current, waiting, failed } = guestProgress
  const held = [...current]
  // A line that was typed ahead must end as if it had been typed after the job.
  const isTypedAhead = later.askedAt <= beganAt
  if (isTypedAhead) held.push(...waiting)
  // The job recognizes each guest by its name, and would take a renamed one for another guest.
  if (later.renamesGuest) held.push(...waiting)
  // The job may be a precaution. Where that has failed, its result must be shown before any data is destroyed.
  if (later.destroysData) held.push(...waiting, ...failed)

  const heldGuests = new Set(held)
  const isHeld = (subject: string): boolean => {
    if (subject.startsWith('guest:')) return heldGuests.has(subject)
    // A drain of pve1 holds `guests-on:pve1`. That must delay `vm create node:pve1`, but not `vm start` for a guest
    // that is already there.
    return later.concernsNodes || !isNodesGuests(subject)
  }
  return { changes: subjects.changes.filter(isHeld), uses: subjects.uses.filter(isHeld) }
}

/** Whether the later work has waited for some guests, given as subjects, and the job now holds none of them. */
export function hasReleasedGuests(job: OwnJob, awaitedGuests: readonly string[], later: LaterWork): boolean {
  if (awaitedGuests.length === 0) return false

  const held = new Set(listHeldSubjects(job, later).changes)
  return awaitedGuests.every((guest) => !held.has(guest))
}
