/**
 * Helpers for `VM.Console`, the optional privilege that gives access to a VM's screen and keyboard.
 *
 * Proxmox has no privilege for viewing a console without typing in it. So we don't make it a required privilege of any
 * command, and `quorum setup` asks before granting it to the `act` token. The `read` token, which the bot holds, never
 * gets it.
 */
import type { Permission } from '../../core/permissions.ts'
import { shellOptions } from '../../core/shell.ts'
import { getPrivilegeCoverage, type TokenRights } from './rights.ts'

export const consolePrivilege = 'VM.Console'
export const consolePermission = { path: '/vms/{vmid}', privileges: [consolePrivilege] } as const satisfies Permission

/** Returns whether a token has the privilege on at least one guest. */
export const hasConsolePrivilege = (permissions: TokenRights['permissions']): boolean =>
  getPrivilegeCoverage(permissions, consolePermission.path, consolePrivilege) !== 'nowhere'

/** The user that `quorum setup` creates. Its `act` token has the `Quorum` role, and its `read` token doesn't. */
export const setupUser = 'quorum@pve'

/** Adds the privilege to the existing role, which preserves any limits, such as a grant on a single pool. */
export const extendRoleWithConsoleLine: string = `pveum role modify Quorum --append 1 --privs "${consolePrivilege}"`

const consoleRole = 'QuorumConsole'

/**
 * Returns the `pveum` commands, one per line, that grant the privilege to the token that makes changes.
 *
 * If `quorum setup` didn't create the token, we don't know its roles, so we add a new role. Both the token and its user
 * get that role, because a token can't have more privileges than its user.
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

/** Like `describeConsoleGrant`, but takes a token ID such as `quorum@pve!act`. */
export function describeConsoleGrantTo(token: string): string {
  const [user = '', tokenid] = token.split('!')
  return describeConsoleGrant({ user, tokenid })
}
