/**
 * `/access/domains`: authentication realms. Properties of each type: pve-docs, "Authentication Realms", and the schema.
 *
 * A realm is a source of accounts: the built-in `pam` and `pve`, or an LDAP, Active Directory or OpenID server. The API
 * schema allows the options of all types together, so the handlers check which ones belong to the given type. The
 * server is contacted only with `check-connection`, and the password is stored but never returned.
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
  'GET /access/domains': list,
  'POST /access/domains': create,
  'GET /access/domains/{realm}': read,
  'PUT /access/domains/{realm}': update,
  'DELETE /access/domains/{realm}': remove,
}

/** pmxcfs's lock around domains.cfg. */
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

const TYPES: Readonly<Record<string, { required: readonly string[]; optional: readonly string[] }>> = {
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

/** Parameters that are not options of the realm. */
const NOT_OPTIONS = new Set(['realm', 'type', 'comment', 'default', 'password', 'check-connection', 'delete', 'digest'])

const realmsDigest = ({ access }: ClusterConfig) =>
  sha1Hex(JSON.stringify([...access.realms.values()].map(({ password, ...shown }) => shown)))

function list(ctx: Context) {
  return [...ctx.config.access.realms.values()].map(({ realm, type, comment, default: isDefault }) => ({
    realm,
    type,
    comment,
    default: isDefault ? 1 : undefined,
  }))
}

function findRealm(ctx: Context, nounInError = 'domain'): Realm {
  const name = ctx.str('realm')
  return requireEntry(ctx.config.access.realms, name, `${nounInError} '${name}' does not exist`)
}

function read(ctx: Context) {
  const { type, comment, default: isDefault, options } = findRealm(ctx)
  return { ...options, type, comment, default: isDefault ? 1 : undefined, digest: realmsDigest(ctx.config) }
}

function create(ctx: Context) {
  return withCfsLock(ctx, REALM_LOCK, 'add auth server failed: ', () => {
    const { realms } = ctx.config.access
    const name = ctx.str('realm')
    const type = ctx.str('type')
    if (realms.has(name)) throw fail(`domain '${name}' already exists`)
    if (name === 'pam' || name === 'pve') throw fail(`unable to use reserved name '${name}'`)
    if (type === 'pam' || type === 'pve') throw fail(`unable to create builtin type '${type}'`)

    checkConnectionParam(ctx, type)
    checkProperties(type, ctx.params)
    const missing = TYPES[type]!.required.find((property) => ctx.params[property] === undefined)
    if (missing !== undefined) throw fail(`missing value for required option '${missing}'`)

    const realm: Realm = { realm: name, type, options: {} }
    applyParams(ctx, realm)
    if (ctx.flag('check-connection')) readDirectory(ctx.sim, realm)

    if (realm.default) for (const other of realms.values()) delete other.default
    realms.set(name, realm)
  })
}

function update(ctx: Context) {
  return withCfsLock(ctx, REALM_LOCK, 'update auth server failed: ', () => {
    checkDigest(ctx, realmsDigest(ctx.config))
    const realm = findRealm(ctx)
    checkConnectionParam(ctx, realm.type)

    const deletedNames = ctx.list('delete')
    const changedNames = Object.keys(ctx.params).filter((name) => !['realm', 'delete', 'digest'].includes(name))
    if (deletedNames.length === 0 && changedNames.length === 0) throw fail('no options specified')
    checkProperties(realm.type, ctx.params)

    const changed: Realm = { ...realm, options: { ...realm.options } }
    for (const name of deletedNames) deleteProperty(changed, name)
    applyParams(ctx, changed)
    if (ctx.flag('check-connection')) readDirectory(ctx.sim, changed)

    if (changed.default) for (const other of ctx.config.access.realms.values()) delete other.default
    ctx.config.access.realms.set(realm.realm, changed)
  })
}

function remove(ctx: Context) {
  return withCfsLock(ctx, REALM_LOCK, 'delete auth server failed: ', () => {
    ctx.config.access.realms.delete(findRealm(ctx, 'authentication domain').realm)
  })
}

function checkConnectionParam(ctx: Context, type: string) {
  if (ctx.params['check-connection'] === undefined || type === 'ldap' || type === 'ad') return
  throw fail("'check-connection' parameter can only be set for realms of type 'ldap' or 'ad'")
}

function checkProperties(type: string, params: Params) {
  const { required, optional } = TYPES[type]!
  const supported = new Set([...required, ...optional])
  const unsupported = Object.keys(params).find((name) => !NOT_OPTIONS.has(name) && !supported.has(name))
  if (unsupported !== undefined) throw fail(`unexpected property '${unsupported}'`)
}

function applyParams(ctx: Context, realm: Realm) {
  for (const [name, value] of Object.entries(ctx.params)) {
    if (NOT_OPTIONS.has(name) || value === undefined) continue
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
