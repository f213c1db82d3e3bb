/**
 * Simulates Proxmox's endpoints for permissions, roles and groups.
 *
 * An entry in the access control list (ACL) grants a role, which is a set of privileges, on a path such as `/vms/100`.
 * It applies to one user, group or API token (`ugid`), and with `propagate` it also covers everything below the path.
 * This file edits the entries, and `requests/permissions.ts` evaluates them.
 *
 * Proxmox stores all of this in `/etc/pve/user.cfg`, so every change acquires that file's lock and fails without
 * quorum.
 */
import { badParams, fail } from '../../base/fault.ts'
import { type AclEntry, removeGroup, removeGroupAcl } from '../../model/access.ts'
import {
  type Auth,
  authId,
  normalizePath,
  type Privileges,
  privilegesOn,
  privilegesToModify,
} from '../../requests/permissions.ts'
import { bit, type Context, type Routes, requireEntry, withCfsLock } from '../../requests/router.ts'
import { BUILT_IN_ROLES } from '../../system/roles.ts'
import { USER_LOCK } from './users.ts'

export const routes: Routes = {
  'GET /access/acl': listAcl,
  'PUT /access/acl': updateAcl,
  'GET /access/permissions': listPermissions,
  'GET /access/roles': listRoles,
  'POST /access/roles': createRole,
  'GET /access/roles/{roleid}': readRole,
  'PUT /access/roles/{roleid}': updateRole,
  'DELETE /access/roles/{roleid}': deleteRole,
  'GET /access/groups': listGroups,
  'POST /access/groups': createGroup,
  'GET /access/groups/{groupid}': readGroup,
  'PUT /access/groups/{groupid}': updateGroup,
  'DELETE /access/groups/{groupid}': deleteGroup,
}

/** Lists all entries for an auditor. Other callers only see the entries that they are allowed to change. */
function listAcl(ctx: Context) {
  const mayAudit = ctx.can('/access', 'Sys.Audit')
  return ctx.config.access.acl
    .filter(({ path }) => mayAudit || privilegesToModify(path).some((priv) => ctx.can(path, priv)))
    .map((entry) => ({ ...entry, propagate: bit(entry.propagate) }))
}

/** Matches the paths on which a role can be granted, such as `/`, `/vms/100`, `/storage/local` or `/pool/a/b`. */
const ACL_PATH =
  /^\/(?:$|access(?:$|\/groups(?:$|\/[\w.-]+$)|\/realm(?:$|\/[\w.-]+$))|mapping(?:$|\/(?:dir|notifications|pci|usb)(?:$|\/[\w.-]+$))|nodes(?:$|\/[\w.-]+$)|pool(?:$|\/[\w.\-/]+$)|sdn(?:$|\/)|storage(?:$|\/[\w.-]+$)|vms(?:$|\/[1-9]\d{2,8}$))/

/** Grants each of the given roles to each of the given users, groups and tokens. With `delete`, revokes them. */
function updateAcl(ctx: Context) {
  const path = normalizePath(ctx.str('path'))
  const isRemoval = ctx.flag('delete')
  if (path === undefined || (!isRemoval && !ACL_PATH.test(path))) {
    throw badParams({ path: `invalid ACL path '${ctx.str('path')}'` })
  }

  const subjects = { group: ctx.list('groups'), user: ctx.list('users'), token: ctx.list('tokens') }
  if (Object.values(subjects).flat().length === 0) {
    const text = "either 'users', 'groups' or 'tokens' is required."
    throw badParams({ users: text, groups: text, tokens: text })
  }

  const propagate = (ctx.optNum('propagate') ?? 1) === 1
  // The third argument is the prefix that Proxmox puts before any error from this change.
  return withCfsLock(ctx, USER_LOCK, 'ACL update failed: ', () => {
    for (const roleid of ctx.list('roles')) {
      requireRole(ctx, roleid)
      for (const type of ['group', 'user', 'token'] as const) {
        for (const ugid of subjects[type]) {
          const entry = { path, type, ugid, roleid, propagate }
          if (isRemoval) removeEntry(ctx, entry)
          else setEntry(ctx, entry)
        }
      }
    }
  })
}

function setEntry(ctx: Context, entry: AclEntry) {
  checkSubject(ctx, entry)
  removeEntry(ctx, entry)
  ctx.config.access.acl.push(entry)
}

function removeEntry({ config: { access } }: Context, entry: AclEntry) {
  const isSame = (other: AclEntry) =>
    (['path', 'type', 'ugid', 'roleid'] as const).every((field) => other[field] === entry[field])
  access.acl = access.acl.filter((other) => !isSame(other))
}

/** Throws unless the group, user or token exists. */
function checkSubject({ config }: Context, { type, ugid }: Pick<AclEntry, 'type' | 'ugid'>) {
  const { users, groups } = config.access
  if (type === 'group') return requireEntry(groups, ugid, `group '${ugid}' does not exist`)
  if (type === 'user') return requireEntry(users, ugid, `user '${ugid}' does not exist`)
  // A token's ID has the form `ana@pve!name`.
  const [userid = '', tokenid = ''] = ugid.split('!')
  const { tokens } = requireEntry(users, userid, `no such user ('${userid}')`)
  return requireEntry(tokens, tokenid, `no such token '${tokenid}' for user '${userid}'`)
}

const TOP_PATHS = ['/', '/access', '/access/groups', '/nodes', '/pool', '/sdn', '/storage', '/vms']

/**
 * Returns the effective privileges of the caller, or of `userid`, by path. Covers either the requested `path` or all
 * paths from `listKnownPaths`, and omits those without any privileges.
 */
function listPermissions(ctx: Context) {
  const userid = ctx.optStr('userid') ?? authId(ctx.auth)
  const [user = '', tokenid] = userid.split('!')
  const auth: Auth = { userid: user, tokenid }
  if (userid !== authId(ctx.auth)) {
    ctx.check('/access', 'Sys.Audit')
    checkSubject(ctx, { type: tokenid === undefined ? 'user' : 'token', ugid: userid })
  }

  const requestedPath = ctx.optStr('path')
  const paths = requestedPath === undefined ? listKnownPaths(ctx) : [requestedPath]

  const grants = paths.map((path) => ({ path, privileges: privilegesOn(ctx.config, auth, ctx.now, path) }))
  return Object.fromEntries(
    grants
      .filter(({ privileges }) => privileges.size > 0)
      .map(({ path, privileges }) => [path, showPrivileges(privileges)]),
  )
}

function showPrivileges(privileges: Privileges) {
  return Object.fromEntries([...privileges].map(([priv, propagate]) => [priv, bit(propagate)]))
}

/** Returns the top-level paths, the paths that have ACL entries, and the paths of all pool members. */
function listKnownPaths(ctx: Context) {
  const { acl, pools } = ctx.config.access
  const members = [...pools.values()].flatMap(({ vmids, storages }) => [
    ...Array.from(vmids, (vmid) => `/vms/${vmid}`),
    ...Array.from(storages, (storage) => `/storage/${storage}`),
  ])
  return [...new Set([...TOP_PATHS, ...acl.map((entry) => entry.path), ...members])]
}

const isBuiltIn = (roleid: string) => roleid in BUILT_IN_ROLES

const requireRole = ({ config }: Context, roleid: string) =>
  requireEntry(config.access.roles, roleid, `role '${roleid}' does not exist`)

function listRoles(ctx: Context) {
  return [...ctx.config.access.roles].map(([roleid, privs]) => ({
    roleid,
    privs: [...privs].sort().join(','),
    special: isBuiltIn(roleid) ? 1 : undefined,
  }))
}

function readRole(ctx: Context) {
  return Object.fromEntries([...requireRole(ctx, ctx.str('roleid'))].map((priv) => [priv, 1]))
}

/**
 * Throws if `privs` contains a privilege that this Proxmox version doesn't know, so that the whole role is rejected.
 * The `Administrator` role serves as the list of all known privileges.
 */
function requireKnownPrivileges(ctx: Context): void {
  const known = requireRole(ctx, 'Administrator')
  const unknown = ctx.list('privs').find((privilege) => !known.has(privilege))
  if (unknown !== undefined) throw badParams({ privs: `invalid format - invalid privilege '${unknown}'\n` })
}

function createRole(ctx: Context) {
  requireKnownPrivileges(ctx)
  const roleid = ctx.str('roleid')
  if (/^PVE/i.test(roleid)) {
    throw badParams({ roleid: "cannot use role ID starting with the (case-insensitive) 'PVE' namespace" })
  }
  return withCfsLock(ctx, USER_LOCK, 'create role failed: ', () => {
    if (ctx.config.access.roles.has(roleid)) throw fail(`role '${roleid}' already exists`)
    ctx.config.access.roles.set(roleid, new Set(ctx.list('privs')))
  })
}

function updateRole(ctx: Context) {
  requireKnownPrivileges(ctx)
  const roleid = ctx.str('roleid')
  if (isBuiltIn(roleid)) throw fail(`auto-generated role '${roleid}' cannot be modified`)
  return withCfsLock(ctx, USER_LOCK, 'update role failed: ', () => {
    const privs = requireRole(ctx, roleid)
    const kept = ctx.flag('append') ? privs : []
    ctx.config.access.roles.set(roleid, new Set([...kept, ...ctx.list('privs')]))
  })
}

function deleteRole(ctx: Context) {
  const roleid = ctx.str('roleid')
  if (isBuiltIn(roleid)) throw fail(`auto-generated role '${roleid}' cannot be deleted`)
  return withCfsLock(ctx, USER_LOCK, 'delete role failed: ', () => {
    requireRole(ctx, roleid)
    ctx.config.access.roles.delete(roleid)
  })
}

const listMembers = (ctx: Context, groupid: string) =>
  [...ctx.config.access.users.values()].filter((user) => user.groups.includes(groupid)).map((user) => user.userid)

function requireGroup(ctx: Context) {
  const groupid = ctx.str('groupid')
  return requireEntry(ctx.config.access.groups, groupid, `group '${groupid}' does not exist`)
}

function listGroups(ctx: Context) {
  const maySee = (path: string) => ['User.Modify', 'Sys.Audit', 'Group.Allocate'].some((priv) => ctx.can(path, priv))
  return [...ctx.config.access.groups.values()]
    .filter(({ groupid }) => maySee(`/access/groups/${groupid}`))
    .map((group) => ({ ...group, users: listMembers(ctx, group.groupid).sort().join(',') }))
}

function readGroup(ctx: Context) {
  const { groupid, comment } = requireGroup(ctx)
  return { comment, members: listMembers(ctx, groupid) }
}

function createGroup(ctx: Context) {
  const groupid = ctx.str('groupid')
  return withCfsLock(ctx, USER_LOCK, 'create group failed: ', () => {
    const { groups } = ctx.config.access
    if (groups.has(groupid)) throw fail(`group '${groupid}' already exists`)
    groups.set(groupid, { groupid, comment: ctx.optStr('comment') })
  })
}

function updateGroup(ctx: Context) {
  return withCfsLock(ctx, USER_LOCK, 'update group failed: ', () => {
    const group = requireGroup(ctx)
    group.comment = ctx.optStr('comment') ?? group.comment
  })
}

function deleteGroup(ctx: Context) {
  return withCfsLock(ctx, USER_LOCK, 'delete group failed: ', () => {
    const { groupid } = requireGroup(ctx)
    removeGroup(ctx.config.access, groupid)
    removeGroupAcl(ctx.config.access, groupid)
  })
}
