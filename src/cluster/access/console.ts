/**
 * The privilege for a VM's screen and keyboard, which is optional.
 *
 * Proxmox has no privilege that allows looking without typing. So no command requires it, `quorum setup` asks before
 * it gives it to the token `act`, and the token `read`, which the bot holds, never gets it.
 */
import type { Permission } from '../../core/permissions.ts'
import { shellOptions } from '../../core/shell.ts'
import { getPrivilegeCoverage, type TokenRights } from './rights.ts'

export const consolePrivilege = 'VM.Console'
export const consolePermission = { path: '/vms/{vmid}', privileges: [consolePrivilege] } as const satisfies Permission

/** Whether a token has the privilege on at least one guest. */
export const hasConsolePrivilege = (permissions: TokenRights['permissions']): boolean =>
  getPrivilegeCoverage(permissions, consolePermission.path, consolePrivilege) !== 'nowhere'

/** The user that `quorum setup` creates. Its token `act` has the role Quorum, and its token `read` does not. */
export const setupUser = 'quorum@pve'

/** Extending the role keeps the limits of somebody who has given it on one pool only. */
export const extendRoleWithConsoleLine: string = `pveum role modify Quorum --append 1 --privs "${consolePrivilege}"`

const consoleRole = 'QuorumConsole'

/**
 * The `pveum` lines, separated by line breaks, that give an acting token the privilege. The roles of a token that setup
 * did not create are unknown, so it gets a new one. A token never has more than its user, so both get that role.
 */
export function describeConsoleGrant(identity: { user: string; tokenid?: string | undefined }): string {
  const { user, tokenid } = identity
  if (user === setupUser) return extendRoleWithConsoleLine

  const tokens = tokenid === undefined ? undefined : `${user}!${tokenid}`
  return [
    `pveum role add ${consoleRole} --privs "${consolePrivilege}"`,
    `pveum acl modify / ${shellOptions({ users: user, tokens, roles: consoleRole })}`,
  ].join('\n')
}

/** The same for a token's id, such as `quorum@pve!act`. */
export function describeConsoleGrantTo(token: string): string {
  const [user = '', tokenid] = token.split('!')
  return describeConsoleGrant({ user, tokenid })
}
