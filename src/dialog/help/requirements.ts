/**
 * Says who may use a command and who must agree to it. `help` and the command reference both word these results.
 *
 * A command's `role` and `risk` alone would mislead. The risk `destroys` is a class of approvals, which `node update` has
 * although it deletes nothing. The commands of the course need no role, but only students or teachers can use them.
 */
import { type RequiredRole, roleToRequest } from '../../core/roles.ts'
import type { Entry } from '../../syntax/catalogue.ts'

export type RequesterRole = RequiredRole | 'student' | 'teacher'

export function findRequesterRole({ command, file }: Entry): RequesterRole {
  if (file.startsWith('learn ')) return 'student'
  if (file.startsWith('class ')) return 'teacher'
  return roleToRequest(command)
}

export type Effect = 'reads' | 'ownCourse' | 'ownSettings' | 'changes' | 'confirmation' | 'approval'

/** What holds for every plan of the command, with the default `approvals` of quorum.yaml. */
export function findEffect(entry: Entry): Effect {
  const { risk, approval } = entry.command
  if (risk === 'destroys' || approval !== undefined) return 'approval'
  if (risk === 'endangers') return 'confirmation'
  if (risk === 'changes') return 'changes'

  if (findRequesterRole(entry) === 'student') return 'ownCourse'
  return entry.file === 'language' ? 'ownSettings' : 'reads'
}
