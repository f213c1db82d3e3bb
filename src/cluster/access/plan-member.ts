/**
 * Plans the `team add` command, with which an admin gives a colleague a role, a name or a second account from the chat.
 *
 * The roles are viewer, operator and admin. They come from two places, quorum.yaml and the chat, and the chat can add
 * to what the file grants but never lower it. A grant is "unlimited" if it isn't restricted to certain clusters,
 * channels or pools.
 *
 * Some changes need another admin's approval. That includes names and second accounts, because approvals are counted
 * per person. An admin whose second account looked like someone else's could approve their own requests.
 */

import { type Grant, type Identity, isRoleAtLeast, isUnlimited, type Person, type Role } from '../../core/roles.ts'
import type { Services } from '../../core/services.ts'
import { type Colleague, grantsOfAccounts, highestRole, isPersonName, suggestName } from './find-colleague.ts'
import { grantedInFile } from './granted-in-file.ts'
import { memberError, nameError } from './team-errors.ts'
import { isSamePerson, type Member } from './team-record.ts'

/** What `team add` would change. */
interface MemberPlan {
  member: Member
  /** The stored members that `member` replaces. */
  before: Member[]
  /** All of the person's accounts after the change. */
  accounts: Identity[]
  /** The person's highest unlimited role, before and after the change. */
  roleBefore: Role | undefined
  roleAfter: Role | undefined
  kind: 'unchanged' | 'role' | 'second-account' | 'name'
  needsApproval: boolean
}

interface Request {
  colleague: Colleague
  role: Role | undefined
  name: string | undefined
  by: Identity
}

/**
 * Works out what `team add` should store. Nobody can approve their own promotion, because only an unlimited admin can
 * approve, and a person who has such an account gains no role here.
 * @throws UserError `bad-name`, `has-name`, `name-taken`, `granted-in-file`, `last-admin`
 */
export async function planMember(request: Request, services: Services): Promise<MemberPlan> {
  const { team } = services
  const { colleague, by } = request
  const { name, person } = await choosePerson(request, services)
  const accounts = [...new Set([...(person?.ids ?? []), colleague.account])]
  const before = team.membersOf(person)

  const grants = await grantsOfAccounts(accounts, services)
  // Grants that were made in the chat have `setBy`, and those from quorum.yaml don't.
  const fileGrants = grants.filter((grant) => grant.setBy === undefined && isUnlimited(grant))
  const fileRole = highestRole(fileGrants)
  const chatRoleBefore = highestRole(grants.filter(({ setBy }) => setBy !== undefined))
  const roleBefore = highestRole(grants.filter(isUnlimited))

  // Decide which role to store. By default a newcomer becomes a viewer, and anyone else keeps their role.
  let chatRole = grants.length === 0 ? 'viewer' : chatRoleBefore
  if (request.role) {
    if (fileRole && !isRoleAtLeast(request.role, fileRole)) throw grantedInFile(name, fileGrants)
    // Don't store a role that quorum.yaml already gives.
    const isGivenByFile = fileRole === 'admin' || isGrantedDirectly(fileGrants, request.role, [name, ...accounts])
    chatRole = isGivenByFile ? undefined : request.role
  }
  const losesAdmin = chatRoleBefore === 'admin' && chatRole !== 'admin'
  if (person && losesAdmin && !team.hasAdminBesides(person)) throw memberError('last-admin', { name })

  // Classify the change. An account without `colleague.person` is unnamed, so it either joins a person or gets a name.
  let kind: MemberPlan['kind'] = chatRole === chatRoleBefore ? 'unchanged' : 'role'
  if (!colleague.person && person) kind = 'second-account'
  else if (!colleague.person && kind === 'unchanged' && request.name !== undefined) kind = 'name'

  // Everything needs approval except a role change that stores less than operator. A second account shares the person's
  // role, and a name decides whether two accounts count as two approvers.
  const needsApproval = kind !== 'role' || isRoleAtLeast(chatRole, 'operator')
  // Build the record to store. It lists the accounts from quorum.yaml separately from those added in the chat.
  const configuredAccounts = team.configuredAccountsOf(person)
  const member: Member = {
    name,
    accounts: accounts.filter((account) => !configuredAccounts.includes(account)),
    configuredAccounts,
    role: chatRole,
    isApproved: needsApproval,
    by,
  }
  const roleAfter = fileRole && !isRoleAtLeast(chatRole, fileRole) ? fileRole : chatRole
  return { member, before, accounts, roleBefore, roleAfter, kind, needsApproval }
}

/** Returns the name that the account will have, and the existing person with that name, if there is one. */
async function choosePerson(
  { colleague, name: typedName, role }: Request,
  services: Services,
): Promise<{ name: string; person: Person | undefined }> {
  const { account, person } = colleague
  if (person) {
    const isRenamed = typedName !== undefined && !isSamePerson(typedName, person.name)
    if (isRenamed) throw nameError('has-name', { account, name: person.name })
    return { name: person.name, person }
  }

  if (typedName !== undefined && !isPersonName(typedName)) throw nameError('bad-name', { arg: 'name' })
  const name = typedName ?? (await suggestName(colleague, services))
  const namesake = services.access.people.find((other) => isSamePerson(other.name, name))
  // If the admin typed an existing name, the account becomes that person's. If we only guessed the name, reject it,
  // because it may be someone else.
  if (namesake && typedName === undefined) {
    const line = ['team add', account, role].filter(Boolean).join(' ')
    const quoted = namesake.name.includes(' ') ? `"${namesake.name}"` : namesake.name
    throw nameError('name-taken', { account, name: namesake.name, add: line, quoted })
  }
  return { name: namesake?.name ?? name, person: namesake }
}

/**
 * Returns whether a grant gives `role` directly to one of `names`. A grant through a group doesn't count, because the
 * person would lose it on leaving the group.
 */
const isGrantedDirectly = (grants: readonly Grant[], role: Role, names: readonly string[]): boolean =>
  grants.some((grant) => grant.role === role && grant.who.some((who) => names.includes(who)))
