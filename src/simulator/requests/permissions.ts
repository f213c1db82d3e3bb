/**
 * Decides what a user or API token may do in the simulator. The first half of the file computes privileges from the
 * access control list (ACL), and the second half evaluates the check that the API schema declares for each endpoint.
 *
 * An ACL entry grants a role, which is a set of privileges, on a path. Roles are inherited down the path, but an entry
 * further down replaces them instead of adding to them. For example, a user with `Administrator` on `/` and
 * `PVEAuditor` on `/vms/100` can only read that VM.
 *
 * The rules are from "User Management" > "Permission Management" in pve-docs, and the messages from
 * `test/recordings/limited.jsonl.gz`.
 */

import { badParams, forbidden } from '../base/fault.ts'
import { splitList } from '../base/properties.ts'
import type { AclEntry, User } from '../model/access.ts'
import type { ClusterConfig } from '../model/model.ts'
import type { EndpointFacts } from '../schema/facts.ts'
import { taskOwner } from '../system/tasks.ts'

/** The caller, which is either a logged-in user or one of the user's API tokens. */
export interface Auth {
  userid: string
  tokenid?: string | undefined
}

const ROOT = 'root@pam'

/** Returns the caller's full ID, such as `root@pam`, or `root@pam!bot` for a token. */
export const authId = ({ userid, tokenid }: Auth) => taskOwner({ user: userid, tokenid })

/** The privileges on a path, each mapped to whether it also applies to the paths below. */
export type Privileges = Map<string, boolean>

/** Removes duplicate and trailing slashes. Returns `undefined` if the result isn't a valid ACL path. */
export function normalizePath(path: string): string | undefined {
  const clean = path.replace(/\/+/g, '/').replace(/(?<=.)\/$/, '')
  return /^\/([\w.\-@]+(\/[\w.\-@]+)*)?$/.test(clean) ? clean : undefined
}

/** Returns the privileges that allow changing the ACL of a path. Any one of them is enough. */
export function privilegesToModify(path: string): string[] {
  const [, area = ''] = /^\/(storage|vms|pool)\/./.exec(path) ?? []
  const areaPrivilege = { storage: 'Datastore.Allocate', vms: 'VM.Allocate', pool: 'Pool.Allocate' }[area]
  return areaPrivilege ? ['Permissions.Modify', areaPrivilege] : ['Permissions.Modify']
}

/** Returns a path with its ancestors, from the top. For `/vms/100`, these are `/`, `/vms` and `/vms/100`. */
const withParents = (path: string) => {
  const parts = path.split('/').filter((part) => part !== '')
  return ['/', ...parts.map((_, i) => `/${parts.slice(0, i + 1).join('/')}`)]
}

/** The roles on a path, each mapped to whether it also applies to the paths below. */
type RoleMap = Map<string, boolean>

/** A user or token whose ACL entries we look up. Tokens don't belong to any group. */
interface Subject {
  type: 'user' | 'token'
  id: string
  groups: string[]
}

/** Collects the roles of some ACL entries. `NoAccess` cancels all other roles. */
function toRoleMap(entries: AclEntry[]): RoleMap {
  const roles: RoleMap = new Map(entries.map((entry) => [entry.roleid, entry.propagate]))
  return roles.has('NoAccess') ? new Map([['NoAccess', true]]) : roles
}

/**
 * Returns the subject's roles on a path. Entries on a deeper path replace inherited ones, and on the same path, a
 * user's own entries replace those of their groups.
 */
function rolesOn(config: ClusterConfig, path: string, { type, id, groups }: Subject): RoleMap {
  let roles: RoleMap = new Map()
  for (const parent of withParents(path)) {
    const entries = config.access.acl.filter((entry) => entry.path === parent && (parent === path || entry.propagate))
    const directEntries = entries.filter((entry) => entry.type === type && entry.ugid === id)
    const groupEntries = entries.filter((entry) => entry.type === 'group' && groups.includes(entry.ugid))

    if (directEntries.length > 0) roles = toRoleMap(directEntries)
    else if (groupEntries.length > 0) roles = toRoleMap(groupEntries)
  }
  return roles
}

/**
 * Returns the path of the pool that a guest or storage belongs to, if any. A pool's permissions apply to its members.
 */
function poolPath(config: ClusterConfig, path: string): string | undefined {
  const [, kind, id = ''] = /^\/(vms|storage)\/([^/]+)$/.exec(path) ?? []
  if (kind === undefined) return undefined
  const pools = [...config.access.pools.values()]
  const pool = pools.find(({ vmids, storages }) => (kind === 'vms' ? vmids.has(Number(id)) : storages.has(id)))
  return pool && `/pool/${pool.poolid}`
}

/** Returns the privileges of all roles that the subject has on the path itself or through a pool. */
function subjectPrivileges(config: ClusterConfig, path: string, subject: Subject): Privileges {
  let roles = rolesOn(config, path, subject)
  const pool = poolPath(config, path)
  const poolRoles: RoleMap = pool === undefined ? new Map() : rolesOn(config, pool, subject)
  // Add the roles on the pool. They override a `NoAccess` on the member's own path.
  if (poolRoles.size > 0) roles = roles.has('NoAccess') ? poolRoles : new Map([...roles, ...poolRoles])

  const privileges: Privileges = new Map()
  for (const [role, propagate] of roles) {
    for (const priv of config.access.roles.get(role) ?? []) {
      privileges.set(priv, propagate || (privileges.get(priv) ?? false))
    }
  }
  return privileges
}

function userPrivileges(config: ClusterConfig, { userid, groups }: User, path: string): Privileges {
  if (userid !== ROOT) return subjectPrivileges(config, path, { type: 'user', id: userid, groups })
  return new Map([...(config.access.roles.get('Administrator') ?? [])].map((priv) => [priv, true]))
}

/**
 * Returns the caller's privileges on a path. A disabled or expired user has none, and neither do that user's tokens.
 */
export function privilegesOn(config: ClusterConfig, auth: Auth, now: number, path: string): Privileges {
  const user = config.access.users.get(auth.userid)
  if (path === '' || !user || !isValid(user, now)) return new Map()

  const userPrivs = userPrivileges(config, user, path)
  if (auth.tokenid === undefined) return userPrivs

  const token = user.tokens.get(auth.tokenid)
  if (!token) return new Map()
  if (!token.privsep) return userPrivs

  // A token with privilege separation has only the privileges that both it and its user have been granted.
  const tokenPrivs = subjectPrivileges(config, path, { type: 'token', id: authId(auth), groups: [] })
  const common: Privileges = new Map()
  for (const [priv, propagatesForToken] of tokenPrivs) {
    const propagatesForUser = userPrivs.get(priv)
    if (propagatesForUser !== undefined) common.set(priv, propagatesForToken && propagatesForUser)
  }
  return common
}

/** Returns whether a user or token is enabled and hasn't expired. An `expire` of 0 means never. */
export const isValid = ({ expire, enable }: { expire: number; enable?: boolean }, now: number) =>
  enable !== false && (expire === 0 || expire > now)

/** Returns whether the caller has all of the privileges on the path. */
export function hasPrivileges(config: ClusterConfig, auth: Auth, now: number, path: string, privs: string[]): boolean {
  const granted = privilegesOn(config, auth, now, path)
  return privs.every((priv) => granted.has(priv))
}

/**
 * Throws a 403, `Permission check failed (PATH, PRIV)`, unless the caller has all of `privs` on the path, or at least
 * one of them with `any`.
 */
export function authorise(
  config: ClusterConfig,
  auth: Auth,
  now: number,
  path: string,
  privs: string[],
  options: { any?: boolean } = {},
) {
  const granted = privilegesOn(config, auth, now, path)
  const missing = privs.filter((priv) => !granted.has(priv))
  if (options.any && missing.length === privs.length) throw forbidden(`${path}, ${privs.join('|')}`)
  if (!options.any && missing.length > 0) throw forbidden(`${path}, ${missing[0]}`)
}

type RawParams = Record<string, unknown>

/**
 * Runs the permission check that the schema declares for an endpoint, and throws a 403 if it fails. The parameters
 * haven't been validated at this point.
 */
export function authoriseEndpoint(
  config: ClusterConfig,
  auth: Auth,
  now: number,
  facts: EndpointFacts['permissions'],
  params: RawParams,
) {
  // `root@pam` passes every check. `user` marks an endpoint that is open to all users, and an endpoint that declares
  // nothing is for root only.
  if (authId(auth) === ROOT || facts?.user !== undefined) return
  if (!facts?.check) throw forbidden('user != root@pam')
  runCheck({ config, auth, now, params }, facts.check)
}

interface CheckScope {
  config: ClusterConfig
  auth: Auth
  now: number
  params: RawParams
}

/**
 * Throws if a check fails. The schema writes a check as an array of its kind and its arguments, such as
 * `['perm', '/vms/{vmid}', ['VM.Audit']]`.
 */
function runCheck(scope: CheckScope, [kind, ...args]: readonly unknown[]): void {
  switch (kind) {
    case 'and':
      for (const check of args) runCheck(scope, check as unknown[])
      break
    case 'or':
      if (!args.some((check) => passes(scope, check as unknown[]))) throw forbidden('')
      break
    case 'perm':
      checkPath(scope, args)
      break
    case 'perm-modify':
      checkAclPath(scope, resolvePath(String(args[0]), scope.params))
      break
    case 'userid-param':
      checkUserParam(scope, String(args[0]))
      break
    case 'userid-group':
      checkUserGroups(scope, args[0] as string[], parseOptionPairs(args.slice(1)))
      break
    default:
      throw forbidden('')
  }
}

function passes(scope: CheckScope, check: unknown[]): boolean {
  try {
    runCheck(scope, check)
    return true
  } catch {
    return false
  }
}

/** Converts a flat list of keys and values, such as `['any', 1]`, to an object such as `{ any: 1 }`. */
const parseOptionPairs = (pairs: unknown[]): Record<string, unknown> =>
  Object.fromEntries(pairs.flatMap((key, i) => (i % 2 === 0 ? [[String(key), pairs[i + 1]]] : [])))

/** Fills in a path template such as `/vms/{vmid}`. Returns an empty string if the result isn't a valid path. */
const resolvePath = (template: string, params: RawParams) =>
  normalizePath(template.replace(/\{(\w+)\}/g, (_, name: string) => String(params[name] ?? ''))) ?? ''

/** Runs a `perm` check. Its arguments are a path template, a list of privileges, and options such as `'any', 1`. */
function checkPath({ config, auth, now, params }: CheckScope, [template, privs, ...pairs]: unknown[]) {
  const options = parseOptionPairs(pairs)
  if (options.require_param !== undefined && params[String(options.require_param)] === undefined) throw forbidden('')
  authorise(config, auth, now, resolvePath(String(template), params), privs as string[], { any: options.any === 1 })
}

/** Runs a `perm-modify` check: may the caller change the ACL of `path`? An invalid or missing path arrives as `''`. */
function checkAclPath({ config, auth, now }: CheckScope, path: string) {
  if (path === '') return authorise(config, auth, now, '/access', ['Permissions.Modify'])
  authorise(config, auth, now, path, privilegesToModify(path), { any: true })
}

/**
 * Checks the `userid` parameter. `requirement` is either `self`, or a privilege that is needed on that user's realm.
 */
function checkUserParam({ config, auth, now, params }: CheckScope, requirement: string) {
  const userid = String(params.userid ?? '')
  if (requirement === 'self') {
    if (userid !== authId(auth)) throw forbidden('')
    return
  }

  const realm = /@([^@]+)$/.exec(userid)?.[1]
  if (realm === undefined) {
    throw badParams({ userid: `invalid format - value '${userid}' does not look like a valid user name\n` })
  }
  authorise(config, auth, now, `/access/realm/${realm}`, [requirement])
}

/**
 * Checks that the caller may manage the user in `userid`. It needs one of `privs` either on all groups, or on:
 * - every group that the request assigns, if the check has `groups_param`, and
 * - one of the user's current groups, unless the user is being created.
 */
function checkUserGroups({ config, auth, now, params }: CheckScope, privs: string[], options: Record<string, unknown>) {
  const hasAnyOn = (path: string) => privs.some((priv) => hasPrivileges(config, auth, now, path, [priv]))
  if (hasAnyOn('/access/groups')) return

  const allowedGroups = [...config.access.groups.keys()].filter((group) => hasAnyOn(`/access/groups/${group}`))
  if (options.groups_param !== undefined) {
    const requestedGroups = splitList(params.groups)
    if (requestedGroups.length === 0) throw forbidden(`/access/groups, ${privs.join(', ')}`)
    const missing = requestedGroups.find((group) => !allowedGroups.includes(group))
    if (missing !== undefined) throw forbidden(`/access/groups/${missing}, ${privs.join(', ')}`)
  }

  if (options.groups_param === 'create') return
  const groups = config.access.users.get(String(params.userid ?? ''))?.groups ?? []
  if (!groups.some((group) => allowedGroups.includes(group))) throw forbidden('')
}
