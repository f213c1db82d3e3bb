/**
 * Simulates Proxmox's `/access/users` endpoints for users and their API tokens.
 *
 * A user ID includes the realm, as in `ana@pve`, and a token ID looks like `ana@pve!name`. A token's secret is only
 * returned by the request that creates it. With privilege separation (`privsep`, the default), a token needs its own
 * permissions in addition to its user's. Deleting a user or token also deletes its permissions.
 */

import { badParams, fail } from '../../base/fault.ts'
import { splitList } from '../../base/properties.ts'
import type { Json } from '../../base/reply.ts'
import { removeUserAcl, type Token, type User } from '../../model/access.ts'
import type { ClusterConfig } from '../../model/model.ts'
import { authId } from '../../requests/permissions.ts'
import { bit, type Context, type Routes, requireEntry, withCfsLock } from '../../requests/router.ts'

export const routes: Routes = {
  'GET /access/users': listUsers,
  'POST /access/users': createUser,
  'GET /access/users/{userid}': (ctx) => showUser(requireUser(ctx)),
  'PUT /access/users/{userid}': updateUser,
  'DELETE /access/users/{userid}': deleteUser,
  'GET /access/users/{userid}/token': (ctx) => tokenList(requireUser(ctx)),
  'GET /access/users/{userid}/token/{tokenid}': (ctx) => tokenInfo(requireToken(ctx)),
  'GET /access/tfa/{userid}': (ctx) => secondFactors(requireUser(ctx)),
  'POST /access/users/{userid}/token/{tokenid}': createToken,
  'PUT /access/users/{userid}/token/{tokenid}': updateToken,
  'DELETE /access/users/{userid}/token/{tokenid}': deleteToken,
}

/** The name of the cluster-wide lock on `user.cfg`. */
export const USER_LOCK = 'file-user_cfg'

function requireUser(ctx: Context): User {
  const userid = ctx.str('userid')
  return requireEntry(ctx.config.access.users, userid, `no such user ('${userid}')`)
}

function requireToken(ctx: Context): Token {
  const { userid, tokens } = requireUser(ctx)
  const tokenid = ctx.str('tokenid')
  return requireEntry(tokens, tokenid, `no such token '${tokenid}' for user '${userid}'`)
}

const PERSONAL_KEYS = ['comment', 'email', 'firstname', 'lastname', 'keys'] as const

const personalDetails = (user: User) => Object.fromEntries(PERSONAL_KEYS.map((key) => [key, user[key]]))

function listUsers(ctx: Context) {
  const isFull = ctx.flag('full')
  const enabled = ctx.optNum('enabled')
  return [...ctx.config.access.users.values()]
    .filter((user) => user.userid === authId(ctx.auth) || canSeeUser(ctx, user))
    .filter((user) => enabled === undefined || bit(user.enable) === enabled)
    .sort((a, b) => (a.userid < b.userid ? -1 : 1))
    .map((user) => ({
      userid: user.userid,
      enable: bit(user.enable),
      expire: user.expire,
      'realm-type': realmType(ctx.config, user),
      ...personalDetails(user),
      groups: isFull ? user.groups.join(',') : undefined,
      tokens: isFull ? tokensOrNull(user, tokenList(user)) : undefined,
    }))
}

/** Returns one made-up TOTP entry if the user has two-factor authentication, and none otherwise. */
const secondFactors = ({ tfa }: User) =>
  tfa ? [{ id: 'totp:1', type: 'totp', description: '', created: 1_700_000_000, enable: 1 }] : []

function canSeeUser(ctx: Context, user: User) {
  const paths = ['/access/groups', ...user.groups.map((group) => `/access/groups/${group}`)]
  return paths.some((path) => ctx.can(path, 'User.Modify') || ctx.can(path, 'Sys.Audit'))
}

const realmType = (config: ClusterConfig, user: User) =>
  config.access.realms.get(user.userid.split('@').at(-1) ?? '')?.type

function showUser(user: User) {
  const tokens = Object.fromEntries([...user.tokens.values()].map((token) => [token.tokenid, tokenInfo(token)]))
  return {
    enable: bit(user.enable),
    expire: user.expire,
    ...personalDetails(user),
    groups: user.groups,
    tokens: tokensOrNull(user, tokens),
  }
}

/** Returns `tokens`, or `null` if the user has none, as Proxmox does. */
const tokensOrNull = (user: User, tokens: Json): Json => (user.tokens.size === 0 ? null : tokens)

const tokenInfo = (token: Token) => ({ privsep: bit(token.privsep), expire: token.expire, comment: token.comment })

const tokenList = (user: User) =>
  [...user.tokens.values()].map((token) => ({ tokenid: token.tokenid, ...tokenInfo(token) }))

function createUser(ctx: Context) {
  const userid = ctx.str('userid')
  return withCfsLock(ctx, USER_LOCK, 'create user failed: ', () => {
    const { users, realms } = ctx.config.access
    if (users.has(userid)) throw fail(`user '${userid}' already exists`)

    const realm = userid.split('@').at(-1) ?? ''
    const password = ctx.optStr('password')
    if (password !== undefined && !realms.has(realm)) throw fail(`authentication domain '${realm}' does not exist`)

    const user: User = { userid, enable: true, expire: 0, email: '', groups: [], tokens: new Map() }
    applyUserParams(ctx, user)
    setGroups(ctx, user, 'replace')

    // PAM passwords are stored on the node, and all others in the cluster configuration.
    if (password !== undefined && realm === 'pam') ctx.node.shadow.set(userid, password)
    else if (password !== undefined) user.password = password
    users.set(userid, user)
  })
}

function updateUser(ctx: Context) {
  return withCfsLock(ctx, USER_LOCK, 'update user failed: ', () => {
    const user = requireUser(ctx)
    applyUserParams(ctx, user)
    setGroups(ctx, user, ctx.flag('append') ? 'append' : 'replace')
  })
}

function applyUserParams(ctx: Context, user: User) {
  for (const key of PERSONAL_KEYS) {
    const value = ctx.optStr(key)
    if (value !== undefined) user[key] = value
  }
  user.enable = (ctx.optNum('enable') ?? bit(user.enable)) === 1
  user.expire = ctx.optNum('expire') ?? user.expire
}

function setGroups(ctx: Context, user: User, mode: 'append' | 'replace') {
  const text = ctx.optStr('groups')
  if (text === undefined) return

  const groups = splitList(text)
  const missing = groups.find((group) => !ctx.config.access.groups.has(group))
  if (missing !== undefined) throw fail(`no such group '${missing}'`)

  const keptGroups = mode === 'append' ? user.groups : []
  user.groups = [...new Set([...keptGroups, ...groups])]
}

function deleteUser(ctx: Context) {
  return withCfsLock(ctx, USER_LOCK, 'delete user failed: ', () => {
    ctx.config.access.users.delete(ctx.str('userid'))
    removeUserAcl(ctx.config.access, ctx.str('userid'))
  })
}

async function createToken(ctx: Context) {
  const user = requireUser(ctx)
  const tokenid = ctx.str('tokenid')
  if (user.tokens.has(tokenid)) throw badParams({ tokenid: 'Token already exists.' })

  const privsep = ctx.optNum('privsep')
  const expire = ctx.optNum('expire')
  const comment = ctx.optStr('comment')
  const secret = ctx.sim.random.uuid()
  await withCfsLock(ctx, USER_LOCK, 'generating token failed: ', () => {
    user.tokens.set(tokenid, { tokenid, secret, privsep: (privsep ?? 1) === 1, expire: expire ?? 0, comment })
  })

  return {
    'full-tokenid': `${user.userid}!${tokenid}`,
    value: secret,
    // Proxmox echoes values from the request as strings, but returns a default as a number.
    info: { privsep: privsep?.toString() ?? 1, expire: expire?.toString(), comment },
  }
}

async function updateToken(ctx: Context) {
  const token = requireToken(ctx)
  const deletedNames = ctx.list('delete')
  const expire = ctx.optNum('expire')
  const privsep = ctx.optNum('privsep')

  await withCfsLock(ctx, USER_LOCK, 'updating token info failed: ', () => {
    token.comment = deletedNames.includes('comment') ? undefined : (ctx.optStr('comment') ?? token.comment)
    token.expire = deletedNames.includes('expire') ? 0 : (expire ?? token.expire)
    // Deleting `privsep` restores its default, which is enabled.
    token.privsep = deletedNames.includes('privsep') || (privsep ?? bit(token.privsep)) === 1
  })

  // Proxmox echoes values from the request as strings.
  const info = tokenInfo(token)
  return { ...info, expire: expire?.toString() ?? info.expire, privsep: privsep?.toString() ?? info.privsep }
}

function deleteToken(ctx: Context) {
  return withCfsLock(ctx, USER_LOCK, 'deleting token failed: ', () => {
    const { tokenid } = requireToken(ctx)
    const user = requireUser(ctx)
    user.tokens.delete(tokenid)

    const ugid = `${user.userid}!${tokenid}`
    const { access } = ctx.config
    access.acl = access.acl.filter((entry) => entry.type !== 'token' || entry.ugid !== ugid)
  })
}
