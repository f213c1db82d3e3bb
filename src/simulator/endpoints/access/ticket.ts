/**
 * Simulates logging in to Proxmox and changing passwords.
 *
 * A login returns a ticket, which is Proxmox's session token, together with a CSRF token. A client renews a ticket by
 * sending it in place of the password. A user with two-factor authentication (TFA) first gets a partial ticket, and
 * sends it back as `tfa-challenge` together with the code. As in Proxmox, a failed login only gets its response after
 * three seconds.
 *
 * We don't compute TFA codes. Instead, each user has a set of accepted responses, each of which works once.
 */
import { badParams, fail, forbidden, PveFault } from '../../base/fault.ts'
import type { User } from '../../model/access.ts'
import { logToCluster } from '../../model/model.ts'
import {
  isPassword,
  isTfaChallenge,
  makeCsrfToken,
  makeTfaChallenge,
  makeTicket,
  userOfTicket,
} from '../../requests/login.ts'
import { hasPrivileges, isValid, privilegesOn } from '../../requests/permissions.ts'
import { type Context, type Routes, requireEntry, withCfsLock } from '../../requests/router.ts'

export const routes: Routes = {
  'GET /access/ticket': () => null,
  'POST /access/ticket': createTicket,
  'PUT /access/password': changePassword,
}

async function createTicket(ctx: Context) {
  const userid = readUserId(ctx)
  const user = ctx.config.access.users.get(userid)
  const password = ctx.str('password')
  const isAuthenticated = user !== undefined && isValid(user, ctx.now) && verifyCredential(ctx, user, password)
  if (!isAuthenticated || !hasRequestedPrivileges(ctx, userid)) {
    await ctx.sim.clock.pause(3)
    throw new PveFault(401, 'authentication failure')
  }

  // Only a password login needs the second factor. A ticket that is being renewed has already passed it.
  if (user.tfa && isPassword(ctx.node, user, password)) return partialTicket(ctx, userid)

  // `pri` is the syslog priority, where 6 means "info".
  const entry = { node: ctx.node.name, time: Math.floor(ctx.now), pri: 6, tag: 'pvedaemon', pid: 100 }
  // `frozen` is set while the node has no quorum. In that case, don't write to the cluster log.
  if (!ctx.node.frozen) {
    logToCluster(ctx.config, { ...entry, user: 'root@pam', msg: `successful auth for user '${userid}'` })
  }

  const mayAudit = privilegesOn(ctx.config, { userid }, ctx.now, '/').has('Sys.Audit')
  return {
    username: userid,
    ticket: makeTicket(ctx.config, userid, ctx.now),
    CSRFPreventionToken: makeCsrfToken(ctx.config, userid, ctx.now),
    cap: listCapabilities(ctx, userid),
    clustername: mayAudit ? ctx.config.corosync?.name : undefined,
  }
}

/** Builds the response to the first step of a TFA login. Its ticket is only good for sending the second factor. */
const partialTicket = (ctx: Context, userid: string) => ({
  username: userid,
  NeedTFA: 1,
  ticket: makeTfaChallenge(ctx.config, userid, ctx.now),
  CSRFPreventionToken: makeCsrfToken(ctx.config, userid, ctx.now),
})

/**
 * Checks the `password` parameter, which holds a password, a ticket, or the response to `tfa-challenge` (see
 * `PVE/API2/AccessControl.pm`). An accepted TFA response is used up.
 */
function verifyCredential(ctx: Context, user: User, credential: string): boolean {
  const challenge = ctx.optStr('tfa-challenge')
  if (challenge === undefined) {
    return isPassword(ctx.node, user, credential) || userOfTicket(ctx.config, credential, ctx.now) === user.userid
  }
  // Proxmox VE 7.2 only accepts a TFA response if the request has `new-format`.
  if (ctx.sim.pve.version === '7.2' && !ctx.flag('new-format')) return false
  return isTfaChallenge(ctx.config, user.userid, challenge, ctx.now) && (user.tfaResponses?.delete(credential) ?? false)
}

function readUserId(ctx: Context) {
  const username = ctx.str('username')
  const realm = ctx.optStr('realm')
  return realm === undefined ? username : `${username}@${realm}`
}

/** Returns whether the user has the `privs` on `path` that the login asks for. Returns `true` if there is no `path`. */
function hasRequestedPrivileges(ctx: Context, userid: string) {
  const path = ctx.optStr('path')
  return path === undefined || hasPrivileges(ctx.config, { userid }, ctx.now, path, ctx.list('privs'))
}

/** The privileges that belong to each category of a login's `cap` field. For example, `VM.Audit` is in `vms`. */
const CATEGORIES: Record<string, RegExp> = {
  access: /^(User|Group)\.|^Permissions\.Modify$/,
  dc: /^Sys\.(Audit|Modify)$|^SDN\./,
  mapping: /^Mapping\.|^Permissions\.Modify$/,
  nodes: /^Sys\.|^Permissions\.Modify$/,
  sdn: /^SDN\.|^Permissions\.Modify$/,
  storage: /^Datastore\.|^Permissions\.Modify$/,
  vms: /^VM\.|^Permissions\.Modify$/,
}

/**
 * Builds the `cap` field for the web interface: for each category, the privileges that the user has on at least one
 * path in that area, such as `{ vms: { 'VM.Audit': 1 } }`.
 */
function listCapabilities(ctx: Context, userid: string) {
  const paths = ['/', ...new Set(ctx.config.access.acl.map((entry) => entry.path))]
  const caps = Object.fromEntries(Object.keys(CATEGORIES).map((name) => [name, {} as Record<string, number>]))
  for (const path of paths) {
    const area = path.split('/')[1] ?? ''
    const granted = [...privilegesOn(ctx.config, { userid }, ctx.now, path).keys()]
    for (const [name, pattern] of Object.entries(CATEGORIES)) {
      if (!appliesToArea(area, name)) continue
      for (const priv of granted) if (pattern.test(priv)) caps[name]![priv] = 1
    }
  }
  return caps
}

/**
 * Returns whether permissions in `area` (the first segment of a path) count for a category. Permissions on `/` count
 * for all categories, and those on a pool count for guests and storages.
 */
const appliesToArea = (area: string, category: string) =>
  area === '' || area === category || (area === 'pool' && (category === 'vms' || category === 'storage'))

function changePassword(ctx: Context) {
  const userid = ctx.str('userid')
  const user = requireEntry(ctx.config.access.users, userid, `no such user ('${userid}')`)
  if (!ctx.isRoot) checkNonRootPasswordChange(ctx, userid)

  const password = ctx.str('password')
  // PAM passwords are local to the node, so they don't need the cluster-wide lock.
  if (userid.endsWith('@pam')) {
    ctx.node.shadow.set(userid, password)
    return
  }
  return withCfsLock(ctx, 'file-priv_shadow_cfg', '', () => {
    user.password = password
  })
}

/**
 * Throws unless a caller other than root may change this password. The password of `root@pam` and those of other PAM
 * users are off limits, and callers must confirm the change with their own current password.
 */
function checkNonRootPasswordChange(ctx: Context, userid: string) {
  const isOwnPassword = userid === ctx.auth.userid
  if (userid === 'root@pam' || (!isOwnPassword && userid.endsWith('@pam'))) throw forbidden('')

  const confirmation = ctx.optStr('confirmation-password')
  if (confirmation === undefined) {
    throw badParams({ 'confirmation-password': 'password is required to modify user' })
  }
  const caller = ctx.config.access.users.get(ctx.auth.userid)
  if (!caller || !isPassword(ctx.node, caller, confirmation)) throw fail('authentication failure')
}
