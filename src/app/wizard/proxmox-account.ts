/**
 * Creates Quorum's user, roles and two API tokens on Proxmox, during `quorum setup`.
 *
 * A token with privilege separation (`privsep`) has only the rights that were granted both to it and to its user. The
 * token `read` is such a token, while `act` has all rights of the user.
 *
 * Proxmox shows a token's secret only when it is created. So a token whose secret is not known here cannot be reused,
 * and the new one gets the next free name, such as `read-2`. Each change is tracked with its undo, in case a later step
 * fails.
 */
import { consolePrivilege, setupUser as user } from '../../cluster/access/console.ts'
import { logPrivilege, logRole } from '../../cluster/access/log-access.ts'
import { keepKnownPrivileges } from '../../cluster/access/rights.ts'
import { shellOptions } from '../../core/shell.ts'
import { roleFor } from '../../features/doctor/grant.ts'
import type { ApiToken, SetupClient } from '../../proxmox/setup-client.ts'
import { listAllPrivileges } from '../../syntax/command-permissions.ts'
import { loadCatalogue } from '../runtime.ts'
import { findFreeName } from './context.ts'
import type { Tokens } from './proxmox-access.ts'
import type { Rollback } from './rollback.ts'

/** Lists the privileges that the commands need on the token `act` on this version of Proxmox VE. */
export async function readNeededPrivileges(client: SetupClient): Promise<string[]> {
  const [catalogue, { major }, roles] = await Promise.all([loadCatalogue(), client.version(), client.accessRoles()])
  return keepKnownPrivileges(listAllPrivileges(catalogue, 'act', major), roles)
}

/** Creates what is missing of the roles, the user and the tokens in docs/reference/least-privilege.md. It takes nothing away. */
export async function provideAccount(
  client: SetupClient,
  validTokens: Partial<Tokens>,
  rollback: Rollback,
): Promise<Tokens> {
  await provideRole(client, roleFor.act, await readNeededPrivileges(client), rollback)
  await provideRole(client, logRole, [logPrivilege], rollback)

  const [users, acl] = await Promise.all([client.users(), client.accessList()])
  const account = users.find(({ id }) => id === user)
  if (!account) {
    await rollback.track(client.createUser(user, 'Quorum'), {
      line: `pveum user delete ${user}`,
      run: () => client.deleteUser(user),
    })
  }

  async function grant(subject: 'users' | 'tokens', who: string, role: string): Promise<void> {
    // Somebody who has given the role on a pool only has limited Quorum on purpose.
    if (acl.some((entry) => entry.who === who && entry.role === role)) return

    const entry = { [subject]: who, roles: role }
    await rollback.track(client.updateAccess({ path: '/', ...entry }), {
      line: `pveum acl delete / ${shellOptions(entry)}`,
      run: () => client.updateAccess({ path: '/', ...entry, delete: true }),
    })
  }

  async function provideToken(kind: keyof Tokens): Promise<ApiToken> {
    const validToken = validTokens[kind]
    const isShared = validTokens.read?.id === validTokens.act?.id
    if (validToken?.id.startsWith(`${user}!`) && !isShared) return validToken

    // Another installation may use a token whose secret is not known here, so it is never replaced.
    const name = findFreeName(kind, account?.tokens ?? [])
    return rollback.track(client.createToken(user, name, { privsep: kind === 'read' }), {
      line: `pveum user token remove ${user} ${name}`,
      run: () => client.deleteToken(user, name),
    })
  }

  await grant('users', user, roleFor.act)
  await grant('users', user, roleFor.read)

  const tokens = { read: await provideToken('read'), act: await provideToken('act') }
  await grant('tokens', tokens.read.id, roleFor.read)

  if (await isLogRoleUnchanged(client)) {
    await grant('users', user, logRole)
    await grant('tokens', tokens.read.id, logRole)
  }
  return tokens
}

/** Whatever somebody has added to that role must not reach the token `read`. */
async function isLogRoleUnchanged(client: SetupClient): Promise<boolean> {
  const roles = await client.accessRoles()
  return roles.some(({ name, privileges }) => name === logRole && privileges.join() === logPrivilege)
}

/** Only the token `act` has this role, so the token `read` gains nothing. */
export const provideConsolePrivilege = (client: SetupClient, rollback: Rollback): Promise<void> =>
  provideRole(client, roleFor.act, [consolePrivilege], rollback)

async function provideRole(
  client: SetupClient,
  role: string,
  needed: readonly string[],
  rollback: Rollback,
): Promise<void> {
  const roles = await client.accessRoles()
  const existing = roles.find(({ name }) => name === role)

  if (!existing) {
    return rollback.track(client.createRole(role, needed), {
      line: `pveum role delete ${role}`,
      run: () => client.deleteRole(role),
    })
  }

  const presentPrivileges = keepKnownPrivileges(existing.privileges, roles)
  const missing = needed.filter((privilege) => !presentPrivileges.includes(privilege))
  if (missing.length === 0) return

  await rollback.track(client.setRolePrivileges(role, [...presentPrivileges, ...missing]), {
    line: `pveum role modify ${role} ${shellOptions({ privs: presentPrivileges.join(',') })}`,
    run: () => client.setRolePrivileges(role, presentPrivileges),
  })
}
