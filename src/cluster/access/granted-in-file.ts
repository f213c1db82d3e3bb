import type { UserError } from '../../core/errors.ts'
import type { Grant } from '../../core/roles.ts'
import { highestRole } from './find-colleague.ts'
import { memberError } from './team-errors.ts'

/** The chat cannot lower or remove a role that quorum.yaml gives. The error names the entry with the highest role. */
export function grantedInFile(name: string, fileGrants: readonly Grant[]): UserError {
  const role = highestRole(fileGrants)!
  const who = fileGrants.filter((grant) => grant.role === role).flatMap((grant) => grant.who)
  return memberError('granted-in-file', { name, role, who: who.join(', ') })
}
