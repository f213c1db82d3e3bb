/**
 * Tickets and passwords.
 *
 * A ticket is Proxmox's session token, which a login returns together with a CSRF token. It is renewed by sending it in
 * place of the password. A user with a second factor first gets a partial ticket, and sends that back as
 * `tfa-challenge` with the code. A failed login is answered only after three seconds, as in Proxmox.
 *
 * The codes of a second factor are not computed; each user has a set of accepted responses.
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
  const userid = fullName(ctx)
  const user = ctx.config.access.users.get(userid)
  const password = ctx.str('password')
  const isAuthenticated = user !== undefined && isValid(user, ctx.now) && acceptProof(ctx, user, password)
  if (!isAuthenticated || !hasRequestedPrivileges(ctx, userid)) {
    await ctx.sim.clock.pause(3)
    throw new PveFault(401, 'authentication failure')
  }

  // A ticket renewed by a ticket has had its second factor.
  if (user.tfa && isPassword(ctx.node, user, password)) return partialTicket(ctx, userid)

  const entry = { node: ctx.node.name, time: Math.floor(ctx.now), pri: 6, tag: 'pvedaemon', pid: 100 }
  if (!ctx.node.frozen) {
    logToCluster(ctx.config, { ...entry, user: 'root@pam', msg: `successful auth for user '${userid}'` })
  }

  const mayAudit = privilegesOn(ctx.config, { userid }, ctx.now, '/').has('Sys.Audit')
  return {
    username: userid,
    ticket: makeTicket(ctx.config, userid, ctx.now),
    CSRFPreventionToken: makeCsrfToken(ctx.config, userid, ctx.now),
    cap: capabilities(ctx, userid),
    clustername: mayAudit ? ctx.config.corosync?.name : undefined,
  }
}

/** Only allows to send the second factor. */
const partialTicket = (ctx: Context, userid: string) => ({
  username: userid,
  NeedTFA: 1,
  ticket: makeTfaChallenge(ctx.config, userid, ctx.now),
  CSRFPreventionToken: makeCsrfToken(ctx.config, userid, ctx.now),
})

/** The parameter `password` holds a password, a ticket, or the response to `tfa-challenge` (PVE/API2/AccessControl.pm). */
function acceptProof(ctx: Context, user: User, proof: string): boolean {
  const challenge = ctx.optStr('tfa-challenge')
  if (challenge === undefined) {
    return isPassword(ctx.node, user, proof) || userOfTicket(ctx.config, proof, ctx.now) === user.userid
  }
  if (ctx.sim.pve.version === '7.2' && !ctx.flag('new-format')) return false
  return isTfaChallenge(ctx.config, user.userid, challenge, ctx.now) && (user.tfaResponses?.delete(proof) ?? false)
}

function fullName(ctx: Context) {
  const username = ctx.str('username')
  const realm = ctx.optStr('realm')
  return realm === undefined ? username : `${username}@${realm}`
}

/** A login may ask for certain privileges on a path and fail without them. */
function hasRequestedPrivileges(ctx: Context, userid: string) {
  const path = ctx.optStr('path')
  return path === undefined || hasPrivileges(ctx.config, { userid }, ctx.now, path, ctx.list('privs'))
}

const CATEGORIES: Record<string, RegExp> = {
  access: /^(User|Group)\.|^Permissions\.Modify$/,
  dc: /^Sys\.(Audit|Modify)$|^SDN\./,
  mapping: /^Mapping\.|^Permissions\.Modify$/,
  nodes: /^Sys\.|^Permissions\.Modify$/,
  sdn: /^SDN\.|^Permissions\.Modify$/,
  storage: /^Datastore\.|^Permissions\.Modify$/,
  vms: /^VM\.|^Permissions\.Modify$/,
}

/** For the web interface: privileges by area, on any path in it. */
function capabilities(ctx: Context, userid: string) {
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

/** Permissions on a pool apply to its guests and storages. */
const appliesToArea = (area: string, name: string) =>
  area === '' || area === name || (area === 'pool' && (name === 'vms' || name === 'storage'))

function changePassword(ctx: Context) {
  const userid = ctx.str('userid')
  const user = requireEntry(ctx.config.access.users, userid, `no such user ('${userid}')`)
  if (!ctx.isRoot) checkOwnPassword(ctx, userid)

  const password = ctx.str('password')
  if (userid.endsWith('@pam')) {
    ctx.node.shadow.set(userid, password)
    return
  }
  return withCfsLock(ctx, 'file-priv_shadow_cfg', '', () => {
    user.password = password
  })
}

/** Only root may change a password of the realm pam that is not their own. Everybody but root confirms with their password. */
function checkOwnPassword(ctx: Context, userid: string) {
  const isOwnPassword = userid === ctx.auth.userid
  if (userid === 'root@pam' || (!isOwnPassword && userid.endsWith('@pam'))) throw forbidden('')

  const confirmation = ctx.optStr('confirmation-password')
  if (confirmation === undefined) {
    throw badParams({ 'confirmation-password': 'password is required to modify user' })
  }
  const caller = ctx.config.access.users.get(ctx.auth.userid)
  if (!caller || !isPassword(ctx.node, caller, confirmation)) throw fail('authentication failure')
}
