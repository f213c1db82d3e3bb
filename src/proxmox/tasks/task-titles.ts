/**
 * Turns Proxmox's task types into titles for people. A task names its guest only by VMID, and VMIDs are used again, so
 * an old task must not get the name of the guest that has the number today.
 */

import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { interpolate } from '../../core/language.ts'
import type { Template } from '../../core/placeholders.ts'
import type { Strings } from '../../core/ports.ts'
import type { Guest, Task } from '../port.ts'

/** `qmstart` and `vzstart` are both `start`. */
const guestTaskPattern = /^(?:qm|vz|ha)(.+)$/

/**
 * `Start web1 (100)` for `qmstart 100`. A type without words of its own keeps Proxmox's name.
 * @param guests those that the task may be about
 */
export function describeTask({ type, id }: Task, guests: readonly Guest[], { taskTypes }: Strings): string {
  const texts: Record<string, Template<'subject'>> = taskTypes
  const name = guests.find(({ vmid }) => String(vmid) === id)?.name
  const subject = name === undefined || name.endsWith(` ${id}`) ? id : `${name} (${id})`
  const text = texts[type] ?? texts[guestTaskPattern.exec(type)?.[1] ?? type]
  return (text === undefined ? `${type} ${subject}` : interpolate(text, { subject })).trim()
}

/** The guests that have had their VMID since before this task, as far as the listed tasks tell. */
export function guestsAtTimeOf(task: Task, listed: readonly Task[], guests: readonly Guest[]): readonly Guest[] {
  const wasDeletedSince = listed.some(
    ({ type, id, starttime, exit }) =>
      id === task.id && type.endsWith('destroy') && hasSucceeded({ exit }) && starttime >= task.starttime,
  )
  return wasDeletedSince ? [] : guests
}
