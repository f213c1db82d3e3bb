/**
 * Decides which of its guests a job on many guests, such as `backup run tag:lab`, keeps from a later line or job.
 *
 * A crashed VM must not stay off for a whole night's backup. So such a job usually holds only the guests that it is
 * working on. Orders ask here before they wait, and the engine asks again before it starts their jobs.
 */
import { byWorker, type OwnJob, type WorkFilter } from './own-work.ts'
import type { Subjects } from './subjects.ts'

export const coversManyGuests: WorkFilter = byWorker('guest-bulk')

/** What matters about the line or job that comes after the job on many guests. */
export interface LaterWork {
  askedAt: number
  destroysData: boolean
  /** The job recognizes each guest by its name, and would take a renamed one for another guest. */
  renamesGuest?: boolean
}

/** Returns the subjects of a job without the guests that it leaves to the later work. Most jobs leave none. */
export function listHeldSubjects({ subjects, guestProgress }: OwnJob, later: LaterWork): Subjects {
  if (guestProgress === undefined) return subjects

  const { beganAt, current, waiting, failed } = guestProgress
  const held = [...current]
  // A line that was typed ahead must end as if it had been typed after the job.
  const isTypedAhead = later.askedAt <= beganAt
  if (isTypedAhead || later.destroysData || later.renamesGuest) held.push(...waiting)
  // The job may be a precaution. If that has failed, its result must be shown before the data is destroyed.
  if (later.destroysData) held.push(...failed)

  const heldGuests = new Set(held)
  const isHeld = (subject: string): boolean => !subject.startsWith('guest:') || heldGuests.has(subject)
  return { changes: subjects.changes.filter(isHeld), uses: subjects.uses.filter(isHeld) }
}
