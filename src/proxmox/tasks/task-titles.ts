/**
 * Turns Proxmox's task types into readable titles. A task only identifies its guest by VMID, and VMIDs are reused, so
 * we must avoid labeling an old task with the name of the guest that has its VMID today.
 */

import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { interpolate } from '../../core/language.ts'
import type { Template } from '../../core/placeholders.ts'
import type { Strings } from '../../core/ports.ts'
import type { Guest, Task } from '../port.ts'

/** Captures the action in a task type, such as `start` in `qmstart` or `vzstart`. */
const guestTaskPattern = /^(?:qm|vz|ha)(.+)$/

/**
 * Returns a title such as `Start web1 (100)` for `qmstart 100`. A type with no text keeps its Proxmox name.
 * @param guests the guests that the task may refer to (see `guestsAtTimeOf`)
 */
export function describeTask({ type, id }: Task, guests: readonly Guest[], { taskTypes }: Strings): string {
  const texts: Record<string, Template<'subject'>> = taskTypes
  const name = guests.find(({ vmid }) => String(vmid) === id)?.name
  // A guest without a name is listed as `VM 100`. Show just the VMID then, to avoid `VM 100 (100)`.
  const subject = name === undefined || name.endsWith(` ${id}`) ? id : `${name} (${id})`
  const text = texts[type] ?? texts[guestTaskPattern.exec(type)?.[1] ?? type]
  return (text === undefined ? `${type} ${subject}` : interpolate(text, { subject })).trim()
}

/**
 * Returns `guests`, or an empty list if `listed` shows that the task's guest has since been deleted, in which case its
 * VMID may now belong to another guest.
 */
export function guestsAtTimeOf(task: Task, listed: readonly Task[], guests: readonly Guest[]): readonly Guest[] {
  const wasDeletedSince = listed.some(
    ({ type, id, starttime, exit }) =>
      id === task.id && type.endsWith('destroy') && hasSucceeded({ exit }) && starttime >= task.starttime,
  )
  return wasDeletedSince ? [] : guests
}
