/** Builds the error for an attempt to lower or remove a role from quorum.yaml in the chat, which isn't allowed. */
import type { UserError } from '../../core/errors.ts'
import type { Grant } from '../../core/roles.ts'
import { highestRole } from './find-colleague.ts'
import { memberError } from './team-errors.ts'

/** Returns the `granted-in-file` error, which points to the entries in `fileGrants` that have the highest role. */
export function grantedInFile(name: string, fileGrants: readonly Grant[]): UserError {
  const role = highestRole(fileGrants)!
  const who = fileGrants.filter((grant) => grant.role === role).flatMap((grant) => grant.who)
  return memberError('granted-in-file', { name, role, who: who.join(', ') })
}
