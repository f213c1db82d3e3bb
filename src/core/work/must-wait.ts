/**
 * Decides whether later work must wait for earlier work. The same rule is applied at three moments, because each knows
 * more than the one before:
 *
 * 1. When a line arrives, to the lines that are still being planned, by the names as typed (dialog/turns.ts).
 * 2. Before it is planned, to jobs and pending orders, with names looked up (orders/waiting/dependencies.ts).
 * 3. Before its job starts, to other jobs, by what the plans chose (engine/jobs/locking/earlier-job.ts).
 */
import type { Command } from '../command.ts'
import { matchDependencies, type Subjects, withoutWildcards } from './subjects.ts'

type Exceptions = Pick<Command, 'waitsForCommands'>

/** A line, order or job that the later work may have to wait for. */
interface Earlier {
  subjects: Subjects
  /** Its command, such as `vm shutdown`. If it isn't known, `waitsForCommands` makes no exception. */
  path?: string
  /** Whether the same person asked for the later work. */
  isSamePerson: boolean
  /** Whether it isn't a job yet, but is waiting to become one ahead of the later work. */
  isAheadInQueue?: boolean
}

/**
 * Returns a predicate that checks whether work with these subjects must wait for some earlier work. Build it once for
 * each line or job, because it is called for every unfinished job.
 * @param command The later work's command, if its exceptions apply.
 */
export function mustWait(subjects: Subjects, command: Exceptions = {}): (earlier: Earlier) => boolean {
  const dependsOnOwnWork = matchDependencies(subjects)
  const dependsOnColleague = matchDependencies(withoutWildcards(subjects))

  return (earlier) => {
    if (!mayWaitForCommand(command, earlier)) return false
    // Wildcards only apply to one person's work. `vm create web1` waits for that user's `storage add`, since they may
    // want to use the new storage, but it doesn't wait for a colleague's.
    if (earlier.isSamePerson) return dependsOnOwnWork(earlier.subjects)
    return dependsOnColleague(withoutWildcards(earlier.subjects))
  }
}

/** Returns whether the command's `waitsForCommands` lets it wait for the earlier work, whatever their subjects are. */
export function mayWaitForCommand(
  { waitsForCommands }: Exceptions,
  { path, isAheadInQueue = false }: Pick<Earlier, 'path' | 'isAheadInQueue'>,
): boolean {
  if (waitsForCommands === undefined || path === undefined) return true
  if (waitsForCommands.only) return waitsForCommands.only.includes(path)
  // A forced stop overrules a shutdown job, but still waits for a shutdown that is itself waiting.
  return isAheadInQueue || !waitsForCommands.allBut.includes(path)
}
