/**
 * Works out who may use a command and what confirmation or approval it needs, for display in `help` and in the command
 * reference.
 *
 * Showing a command's raw `role` and `risk` would be misleading. For example, `node update` has the risk `destroys`
 * because it needs approval, although it deletes nothing. And the training course's commands require no role, but only
 * students or teachers can use them.
 */

import { approvalClasses } from '../../core/command.ts'
import { type RequiredRole, roleToRequest } from '../../core/roles.ts'
import type { Entry } from '../../syntax/catalogue.ts'

export type RequesterRole = RequiredRole | 'student' | 'teacher'

export function findRequesterRole({ command, file }: Entry): RequesterRole {
  if (file.startsWith('learn ')) return 'student'
  if (file.startsWith('class ')) return 'teacher'
  return roleToRequest(command)
}

/** What a command does or requires. `ownCourse` and `ownSettings` only affect the user's own course or settings. */
export type Effect = 'reads' | 'ownCourse' | 'ownSettings' | 'changes' | 'confirmation' | 'approval'

/** Returns the effect that applies to every use of the command, assuming the default `approvals` in quorum.yaml. */
export function findEffect(entry: Entry): Effect {
  const { risk } = entry.command
  // By default, `endangers` is the only class that needs no approval.
  if (approvalClasses(entry.command).some((approvalClass) => approvalClass !== 'endangers')) return 'approval'
  if (risk === 'endangers') return 'confirmation'
  if (risk === 'changes') return 'changes'

  if (findRequesterRole(entry) === 'student') return 'ownCourse'
  // `language` has the risk `reads`, although it stores the user's choice.
  return entry.file === 'language' ? 'ownSettings' : 'reads'
}
