/**
 * Reading the log of a node needs a privilege that PVEAuditor lacks. It has a role of its own, because every built-in
 * role with it would give the token `read` more.
 */
import { shellOptions } from '../../core/shell.ts'
import type { AccessRole } from '../../proxmox/port.ts'

export const logPrivilege = 'Sys.Syslog'
export const logRole = 'QuorumLogs'

export const addLogRoleLine = `pveum role add ${logRole} --privs "${logPrivilege}"`

/**
 * The `pveum` lines that let a token read logs. A token never has more than its user, so both get the role.
 * @param roles those of the cluster, if they are known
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
