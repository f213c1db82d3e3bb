/**
 * Defines the role that lets Quorum read a node's logs, which requires a privilege that PVEAuditor doesn't have.
 *
 * We use a dedicated role, because every built-in role with that privilege would give the `read` token others too.
 */
import { shellOptions } from '../../core/shell.ts'
import type { AccessRole } from '../../proxmox/port.ts'

export const logPrivilege = 'Sys.Syslog'
export const logRole = 'QuorumLogs'

export const addLogRoleLine = `pveum role add ${logRole} --privs "${logPrivilege}"`

/**
 * Returns the `pveum` commands that let a token read logs, creating or repairing the role if necessary. Both the token
 * and its user get the role, because a token can't have more privileges than its user.
 * @param roles the cluster's existing roles, if they are known
 */
export function listLogGrantLines(token: string, roles: readonly AccessRole[] = []): string[] {
  const [user, tokenName] = token.split('!')
  const subjects = shellOptions({ users: user, tokens: tokenName === undefined ? undefined : token })
  const grantLine = `pveum acl modify / ${subjects} --roles ${logRole}`

  const role = roles.find(({ name }) => name === logRole)
  if (!role) return [addLogRoleLine, grantLine]
  if (role.privileges.includes(logPrivilege)) return [grantLine]
  return [`pveum role modify ${logRole} --privs "${logPrivilege}"`, grantLine]
}
