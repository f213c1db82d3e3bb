/**
 * Simulates Proxmox's `/access/domains` endpoints, which manage authentication realms. A realm is a source of accounts:
 * the built-in `pam` and `pve`, or an LDAP, Active Directory or OpenID server.
 *
 * The API schema accepts the options of all realm types at once, so the handlers check which ones belong to the given
 * type. The lists below follow that schema and "Authentication Realms" in pve-docs.
 *
 * The realm's server is only contacted if the request has `check-connection`. The password is stored but never
 * returned.
 */
import { fail } from '../../base/fault.ts'
import { sha1Hex } from '../../base/random.ts'
import type { Realm } from '../../model/access.ts'
import type { ClusterConfig } from '../../model/model.ts'
import {
  type Context,
  checkDigest,
  type Params,
  type Routes,
  requireEntry,
  withCfsLock,
} from '../../requests/router.ts'
import { readDirectory } from './realm-sync.ts'

export const routes: Routes = {
  'GET /access/domains': listRealms,
  'POST /access/domains': createRealm,
  'GET /access/domains/{realm}': readRealm,
  'PUT /access/domains/{realm}': updateRealm,
  'DELETE /access/domains/{realm}': deleteRealm,
}

/** The name of the cluster-wide lock on `domains.cfg`. */
const REALM_LOCK = 'file-domains_cfg'

const COMMON_OPTIONS = ['comment', 'default', 'tfa']
const SERVER_OPTIONS = ['server2', 'port', 'mode', 'secure', 'sslversion', 'verify', 'capath', 'cert', 'certkey']
const USER_SEARCH_OPTIONS = ['bind_dn', 'filter', 'user_classes', 'sync_attributes', 'sync-defaults-options']
const GROUP_SEARCH_OPTIONS = ['group_dn', 'group_name_attr', 'group_filter', 'group_classes']
const OPENID_OPTIONS = [
  'client-key',
  'autocreate',
  'username-claim',
  'prompt',
  'scopes',
  'acr-values',
  'query-userinfo',
  'groups-claim',
  'groups-autocreate',
  'groups-overwrite',
]
const DIRECTORY_OPTIONS = [...COMMON_OPTIONS, ...SERVER_OPTIONS, ...USER_SEARCH_OPTIONS, ...GROUP_SEARCH_OPTIONS]

const OPTIONS_BY_TYPE: Readonly<Record<string, { required: readonly string[]; optional: readonly string[] }>> = {
  ad: {
    required: ['domain', 'server1'],
    optional: [...DIRECTORY_OPTIONS, 'base_dn', 'user_attr', 'case-sensitive'],
  },
  ldap: {
    required: ['base_dn', 'server1', 'user_attr'],
    optional: DIRECTORY_OPTIONS,
  },
  openid: { required: ['client-id', 'issuer-url'], optional: ['comment', 'default', ...OPENID_OPTIONS] },
  pam: { required: [], optional: COMMON_OPTIONS },
  pve: { required: [], optional: COMMON_OPTIONS },
}

/** Request parameters that aren't stored in `Realm.options`. */
const NON_OPTION_PARAMS = new Set([
  'realm',
  'type',
  'comment',
  'default',
  'password',
  'check-connection',
  'delete',
  'digest',
])

/** Hashes all realms, without their passwords. A client sends the hash with an update to detect concurrent changes. */
const realmsDigest = ({ access }: ClusterConfig) =>
  sha1Hex(JSON.stringify([...access.realms.values()].map(({ password, ...shown }) => shown)))

function listRealms(ctx: Context) {
  return [...ctx.config.access.realms.values()].map(({ realm, type, comment, default: isDefault }) => ({
    realm,
    type,
    comment,
    default: isDefault ? 1 : undefined,
  }))
}

function requireRealm(ctx: Context, nounInError = 'domain'): Realm {
  const name = ctx.str('realm')
  return requireEntry(ctx.config.access.realms, name, `${nounInError} '${name}' does not exist`)
}

function readRealm(ctx: Context) {
  const { type, comment, default: isDefault, options } = requireRealm(ctx)
  return { ...options, type, comment, default: isDefault ? 1 : undefined, digest: realmsDigest(ctx.config) }
}

function createRealm(ctx: Context) {
  return withCfsLock(ctx, REALM_LOCK, 'add auth server failed: ', () => {
    const { realms } = ctx.config.access
    const name = ctx.str('realm')
    const type = ctx.str('type')
    if (realms.has(name)) throw fail(`domain '${name}' already exists`)
    if (name === 'pam' || name === 'pve') throw fail(`unable to use reserved name '${name}'`)
    if (type === 'pam' || type === 'pve') throw fail(`unable to create builtin type '${type}'`)

    checkConnectionParam(ctx, type)
    checkProperties(type, ctx.params)
    const missing = OPTIONS_BY_TYPE[type]!.required.find((property) => ctx.params[property] === undefined)
    if (missing !== undefined) throw fail(`missing value for required option '${missing}'`)

    const realm: Realm = { realm: name, type, options: {} }
    applyParams(ctx, realm)
    // `readDirectory` throws if the connection or the login fails.
    if (ctx.flag('check-connection')) readDirectory(ctx.sim, realm)

    // Only one realm can be the default.
    if (realm.default) for (const other of realms.values()) delete other.default
    realms.set(name, realm)
  })
}

function updateRealm(ctx: Context) {
  return withCfsLock(ctx, REALM_LOCK, 'update auth server failed: ', () => {
    checkDigest(ctx, realmsDigest(ctx.config))
    const realm = requireRealm(ctx)
    checkConnectionParam(ctx, realm.type)

    const deletedNames = ctx.list('delete')
    const changedNames = Object.keys(ctx.params).filter((name) => !['realm', 'delete', 'digest'].includes(name))
    if (deletedNames.length === 0 && changedNames.length === 0) throw fail('no options specified')
    checkProperties(realm.type, ctx.params)

    // Edit a copy, so that a failed connection check leaves the realm unchanged.
    const changed: Realm = { ...realm, options: { ...realm.options } }
    for (const name of deletedNames) deleteProperty(changed, name)
    applyParams(ctx, changed)
    if (ctx.flag('check-connection')) readDirectory(ctx.sim, changed)

    if (changed.default) for (const other of ctx.config.access.realms.values()) delete other.default
    ctx.config.access.realms.set(realm.realm, changed)
  })
}

function deleteRealm(ctx: Context) {
  return withCfsLock(ctx, REALM_LOCK, 'delete auth server failed: ', () => {
    ctx.config.access.realms.delete(requireRealm(ctx, 'authentication domain').realm)
  })
}

function checkConnectionParam(ctx: Context, type: string) {
  if (ctx.params['check-connection'] === undefined || type === 'ldap' || type === 'ad') return
  throw fail("'check-connection' parameter can only be set for realms of type 'ldap' or 'ad'")
}

/** Throws if the request has an option that this type of realm doesn't support. */
function checkProperties(type: string, params: Params) {
  const { required, optional } = OPTIONS_BY_TYPE[type]!
  const supported = new Set([...required, ...optional])
  const unsupported = Object.keys(params).find((name) => !NON_OPTION_PARAMS.has(name) && !supported.has(name))
  if (unsupported !== undefined) throw fail(`unexpected property '${unsupported}'`)
}

/** Copies the request's settings into `realm`. */
function applyParams(ctx: Context, realm: Realm) {
  for (const [name, value] of Object.entries(ctx.params)) {
    if (NON_OPTION_PARAMS.has(name) || value === undefined) continue
    realm.options[name] = typeof value === 'number' ? value : String(value)
  }

  const comment = ctx.optStr('comment')
  const password = ctx.optStr('password')
  if (comment !== undefined) realm.comment = comment
  if (password !== undefined) realm.password = password
  if (ctx.params.default !== undefined) realm.default = ctx.flag('default')
}

function deleteProperty(realm: Realm, name: string) {
  if (name === 'comment') delete realm.comment
  else if (name === 'default') delete realm.default
  else if (name === 'password') delete realm.password
  else delete realm.options[name]
}
