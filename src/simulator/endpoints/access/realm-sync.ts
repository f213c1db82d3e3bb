/**
 * `/access/domains/{realm}/sync`: a task that copies the accounts of an LDAP server to user.cfg. Its log lines are
 * Proxmox's. No recording has the errors of the server itself, so they are LDAP's names for them.
 */
import { badParams, fail } from '../../fault.ts'
import {
  type AccessConfig,
  type Directory,
  type Realm,
  removeGroup,
  removeGroupAcl,
  removeUserAcl,
  type User,
} from '../../model/access.ts'
import type { SimCluster } from '../../model.ts'
import { type Context, type Routes, withCfsLock } from '../../router.ts'
import type { TaskHandle } from '../../tasks.ts'
import { USER_LOCK } from './users.ts'

export const routes: Routes = {
  'POST /access/domains/{realm}/sync': sync,
}

/** Simulated seconds. */
const READ_SECONDS = 2

/** Throws if no server of the realm answers, or if it does not accept the realm's account. */
export function readDirectory(sim: SimCluster, { options, password }: Realm): Directory {
  const servers = [options.server1, options.server2].flatMap((server) => sim.directories.get(String(server)) ?? [])
  const directory = servers.find(({ unreachable }) => !unreachable)
  if (!directory) throw fail(`unable to connect to LDAP server '${options.server1}'`)
  const known = directory.binds.get(String(options.bind_dn ?? ''))
  if (directory.binds.size > 0 && (known === undefined || known !== password)) throw fail('Invalid credentials')
  return directory
}

type Vanished = 'entry' | 'acl' | 'properties'

interface SyncOptions {
  scope: string
  remove: ReadonlySet<Vanished>
  /** As sent, for the task's log. */
  vanished: string | undefined
  enable: boolean
}

function sync(ctx: Context) {
  const name = ctx.str('realm')
  const realm = ctx.config.access.realms.get(name)
  if (!realm) throw badParams({ realm: 'Realm does not exist.' })
  if (realm.type !== 'ldap' && realm.type !== 'ad') {
    throw fail(`Cannot sync realm type '${realm.type}'! Only LDAP/AD realms can be synced.`)
  }
  const dry = ctx.flag('dry-run')
  const options = optionsOf(ctx, realm)
  const what = options.scope === 'both' ? 'users and groups' : options.scope
  return ctx.task(dry ? 'auth-realm-sync-test' : 'auth-realm-sync', name, async (task) => {
    task.log(`${dry ? '(dry test run) ' : ''}starting sync for realm ${name}`)
    await task.sleep(READ_SECONDS)
    const directory = readDirectory(ctx.sim, realm)
    await withCfsLock(ctx, USER_LOCK, `syncing ${what} failed: `, () => {
      task.log(`got data from server, updating ${what}`)
      const access = dry ? copyOf(ctx.config.access) : ctx.config.access
      if (options.scope !== 'groups') syncUsers(task, access, name, directory, options)
      if (options.scope !== 'users') syncGroups(task, access, name, directory, options)
      if (dry) task.log('\nNOTE: Dry test run, changes were NOT written to the configuration.')
      else task.log(`successfully updated ${what} configuration`)
    })
  })
}

/** Parameters that are absent have the realm's defaults. */
function optionsOf(ctx: Context, { options }: Realm): SyncOptions {
  const defaults = Object.fromEntries(
    String(options['sync-defaults-options'] ?? '')
      .split(',')
      .map((pair) => pair.split('=') as [string, string]),
  ) as Record<string, string | undefined>
  const text = (key: string) => ctx.optStr(key) ?? defaults[key]
  const scope = text('scope')
  if (scope === undefined) {
    throw badParams({ scope: 'Not passed as parameter and not defined in realm default sync options.' })
  }
  const older = [...(text('full') === '1' ? ['entry', 'properties'] : []), ...(text('purge') === '1' ? ['acl'] : [])]
  const vanished = text('remove-vanished') ?? (older.length > 0 ? older.join(';') : undefined)
  const enable = (ctx.optNum('enable-new') ?? Number(defaults['enable-new'] ?? 1)) === 1
  return { scope, vanished, remove: new Set((vanished ?? '').split(';') as Vanished[]), enable }
}

const copyOf = ({ users, groups, acl, ...same }: AccessConfig): AccessConfig => ({
  ...same,
  users: new Map([...users].map(([id, user]) => [id, { ...user }])),
  groups: new Map(groups),
  acl: [...acl],
})

interface Kind {
  name: 'user' | 'group'
  /** Ids of the realm in user.cfg, and those that the directory has. */
  existing: string[]
  wanted: string[]
  write(id: string): void
  remove(id: string): void
  removeAcl(id: string): void
}

function syncEntries(task: TaskHandle, { vanished, remove }: SyncOptions, { name, existing, wanted, ...change }: Kind) {
  task.log(`syncing ${name}s${vanished === undefined ? '' : ` (remove-vanished opts: ${vanished})`}`)
  if (remove.has('entry')) task.log(`deleting outdated existing ${name}s first`)
  for (const id of existing.filter((one) => !wanted.includes(one)).sort()) {
    if (remove.has('entry')) {
      task.log(`remove ${name} '${id}'`)
      change.remove(id)
    }
    if (remove.has('acl')) {
      task.log(`purge ${name}s '${id}' ACL entries`)
      change.removeAcl(id)
    }
  }
  for (const id of wanted.sort()) {
    const doing = !existing.includes(id) ? 'adding' : remove.has('properties') ? 'overwriting' : 'updating'
    task.log(`${doing} ${name} '${id}'`)
    change.write(id)
  }
}

function syncUsers(task: TaskHandle, access: AccessConfig, realm: string, directory: Directory, options: SyncOptions) {
  const found = new Map(directory.users.map((user) => [`${user.name}@${realm}`, user]))
  syncEntries(task, options, {
    name: 'user',
    existing: [...access.users.keys()].filter((userid) => userid.endsWith(`@${realm}`)),
    wanted: [...found.keys()],
    write(userid) {
      const { name: _, groups: __, ...personal } = found.get(userid)!
      const old = access.users.get(userid)
      const fresh: User = { userid, enable: options.enable, expire: 0, groups: [], tokens: new Map() }
      const { enable, groups, tokens } = old ?? fresh
      const kept = old && !options.remove.has('properties') ? old : fresh
      access.users.set(userid, { ...kept, ...personal, enable, groups, tokens })
    },
    remove: (userid) => void access.users.delete(userid),
    removeAcl: (userid) => removeUserAcl(access, userid),
  })
}

/** A group of the directory is `name-realm` in Proxmox. */
function syncGroups(task: TaskHandle, access: AccessConfig, realm: string, directory: Directory, options: SyncOptions) {
  syncEntries(task, options, {
    name: 'group',
    existing: [...access.groups.keys()].filter((groupid) => groupid.endsWith(`-${realm}`)),
    wanted: directory.groups.map((group) => `${group}-${realm}`),
    write: (groupid) => void access.groups.set(groupid, access.groups.get(groupid) ?? { groupid }),
    remove: (groupid) => removeGroup(access, groupid),
    removeAcl: (groupid) => removeGroupAcl(access, groupid),
  })
  for (const user of directory.users) {
    const known = access.users.get(`${user.name}@${realm}`)
    if (!known) continue
    const own = known.groups.filter((group) => !group.endsWith(`-${realm}`))
    known.groups = [...own, ...user.groups.map((group) => `${group}-${realm}`)]
  }
}
