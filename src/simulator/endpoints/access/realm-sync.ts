/**
 * Simulates `POST /access/domains/{realm}/sync`, a task that copies the accounts of an LDAP or Active Directory server
 * into Proxmox's `user.cfg`. A realm is Proxmox's name for such a source of accounts.
 *
 * The sync adds and updates users as `name@realm` and groups as `name-realm`. Users and groups that are no longer in
 * the directory are only removed if `remove-vanished` says so. The members of each synced group are always replaced,
 * which the task log doesn't mention. A dry run does the same work on a copy of the configuration, so it logs the same
 * changes.
 *
 * There is no real LDAP connection: the directory is an object in `sim.directories`, and search filters are ignored.
 * The log lines are copied from Proxmox, and the server errors from a Samba domain controller.
 */
import { badParams, fail } from '../../base/fault.ts'
import {
  type AccessConfig,
  type Directory,
  type Realm,
  removeGroup,
  removeGroupAcl,
  removeUserAcl,
  type User,
} from '../../model/access.ts'
import type { SimCluster } from '../../model/model.ts'
import { type Context, type Routes, withCfsLock } from '../../requests/router.ts'
import type { TaskHandle } from '../../system/tasks.ts'
import { USER_LOCK } from './users.ts'

export const routes: Routes = {
  'POST /access/domains/{realm}/sync': sync,
}

/** How long it takes to read the directory, in simulated seconds. */
const READ_SECONDS = 2
/** The ports that the simulated server listens on: LDAP, LDAPS, and both for Active Directory's global catalog. */
const DIRECTORY_PORTS = [389, 636, 3268, 3269]

const isValidGroupName = (name: string): boolean => /^[\w.-]+$/.test(name)

/**
 * Simulates connecting to the realm's server, and returns its directory. Throws if no server is reachable, the
 * encryption settings don't suit the server, or it rejects the realm's credentials.
 */
export function readDirectory(sim: SimCluster, { options, password }: Realm): Directory {
  const servers = [options.server1, options.server2].flatMap((server) => sim.directories.get(String(server)) ?? [])
  const directory = servers.find(({ unreachable }) => !unreachable)
  const isPortOpen = options.port === undefined || DIRECTORY_PORTS.includes(Number(options.port))
  if (!directory || !isPortOpen) throw fail('Connection refused')

  // `mode` is `ldap` for an unencrypted connection. If it isn't set, the older `secure` option decides.
  const isEncrypted = options.mode === undefined ? Number(options.secure) === 1 : options.mode !== 'ldap'
  // `hasOwnAuthority` means that the certificate was issued by a CA that the nodes don't trust.
  if (isEncrypted && Number(options.verify) === 1 && directory.hasOwnAuthority) {
    throw fail('SSL connect attempt failed error:0A000086:SSL routines::certificate verify failed')
  }
  if (!isEncrypted && directory.requiresEncryption) {
    throw fail('ldap bind failed: BindSimple: Transport encryption required.')
  }

  // `binds` maps the accounts that may read the directory to their passwords. If it is empty, anyone may.
  const expectedPassword = directory.binds.get(String(options.bind_dn ?? ''))
  if (directory.binds.size > 0 && (expectedPassword === undefined || expectedPassword !== password)) {
    throw fail(
      'ldap bind failed: 80090308: LdapErr: DSID-0C0903A9, comment: AcceptSecurityContext error, data 52e, v1db1',
    )
  }
  return directory
}

/**
 * What a sync can remove: the `entry` or the permissions (`acl`) of a user or group that is no longer in the directory,
 * or the user `properties` that the directory doesn't provide.
 */
type RemovalKind = 'entry' | 'acl' | 'properties'

interface SyncOptions {
  /** `users`, `groups` or `both`. */
  scope: string
  remove: ReadonlySet<RemovalKind>
  /** The unparsed form of `remove`, such as `acl;entry`, for the task log. */
  vanished: string | undefined
  /** Whether newly added users are enabled. */
  enable: boolean
}

function sync(ctx: Context) {
  const name = ctx.str('realm')
  const realm = ctx.config.access.realms.get(name)
  if (!realm) throw badParams({ realm: 'Realm does not exist.' })
  if (realm.type !== 'ldap' && realm.type !== 'ad') {
    throw fail(`Cannot sync realm type '${realm.type}'! Only LDAP/AD realms can be synced.`)
  }

  const isDryRun = ctx.flag('dry-run')
  const options = readSyncOptions(ctx, realm)
  const subjects = options.scope === 'both' ? 'users and groups' : options.scope

  return ctx.task(isDryRun ? 'auth-realm-sync-test' : 'auth-realm-sync', name, async (task) => {
    task.log(`${isDryRun ? '(dry test run) ' : ''}starting sync for realm ${name}`)
    await task.sleep(READ_SECONDS)
    const directory = readDirectory(ctx.sim, realm)
    const skippedGroups = options.scope === 'users' ? [] : directory.groups.filter((group) => !isValidGroupName(group))
    for (const group of skippedGroups) task.log(`group name '${group}-${name}' contains invalid characters`)

    await withCfsLock(ctx, USER_LOCK, `syncing ${subjects} failed: `, () => {
      task.log(`got data from server, updating ${subjects}`)
      const access = isDryRun ? copyAccessConfig(ctx.config.access) : ctx.config.access
      if (options.scope !== 'groups') syncUsers(task, access, name, directory, options)
      if (options.scope !== 'users') syncGroups(task, access, name, directory, options)

      if (isDryRun) task.log('\nNOTE: Dry test run, changes were NOT written to the configuration.')
      else task.log(`successfully updated ${subjects} configuration`)
    })
  })
}

/** Reads the sync options from the request, falling back to the realm's `sync-defaults-options`. */
function readSyncOptions(ctx: Context, { options }: Realm): SyncOptions {
  const pairs = String(options['sync-defaults-options'] ?? '').split(',')
  const defaults: Record<string, string | undefined> = Object.fromEntries(pairs.map((pair) => pair.split('=')))
  const readOption = (key: string) => ctx.optStr(key) ?? defaults[key]

  const scope = readOption('scope')
  if (scope === undefined) {
    throw badParams({ scope: 'Not passed as parameter and not defined in realm default sync options.' })
  }

  // Translate the older options `full` and `purge`, which apply if `remove-vanished` isn't set.
  const legacyRemovals: RemovalKind[] = []
  if (readOption('full') === '1') legacyRemovals.push('entry', 'properties')
  if (readOption('purge') === '1') legacyRemovals.push('acl')
  const vanished = readOption('remove-vanished') ?? (legacyRemovals.length > 0 ? legacyRemovals.join(';') : undefined)

  const enable = (ctx.optNum('enable-new') ?? Number(defaults['enable-new'] ?? 1)) === 1
  return { scope, vanished, remove: new Set((vanished ?? '').split(';') as RemovalKind[]), enable }
}

/** Copies the parts of the configuration that a sync modifies, for a dry run. */
const copyAccessConfig = ({ users, groups, acl, ...unchanged }: AccessConfig): AccessConfig => ({
  ...unchanged,
  users: new Map([...users].map(([id, user]) => [id, { ...user }])),
  groups: new Map(groups),
  acl: [...acl],
})

/** The parts of a sync that differ between users and groups. */
interface EntrySync {
  name: 'user' | 'group'
  /** The IDs that `user.cfg` currently has for this realm. */
  existing: string[]
  /** The IDs in the directory. */
  wanted: string[]
  write(id: string): void
  remove(id: string): void
  removeAcl(id: string): void
}

/** Handles the entries that are no longer in the directory, then adds or updates the others, logging each change. */
function syncEntries(
  task: TaskHandle,
  { vanished, remove }: SyncOptions,
  { name, existing, wanted, ...change }: EntrySync,
) {
  task.log(`syncing ${name}s${vanished === undefined ? '' : ` (remove-vanished opts: ${vanished})`}`)
  if (remove.has('entry')) task.log(`deleting outdated existing ${name}s first`)

  const vanishedIds = existing.filter((id) => !wanted.includes(id))
  for (const id of vanishedIds.sort()) {
    if (remove.has('entry')) {
      task.log(`remove ${name} '${id}'`)
      change.remove(id)
    }
    if (remove.has('acl')) {
      task.log(`purge ${name}s '${id}' ACL entries`)
      change.removeAcl(id)
    }
  }

  const verbForExisting = remove.has('properties') ? 'overwriting' : 'updating'
  for (const id of wanted.sort()) {
    task.log(`${existing.includes(id) ? verbForExisting : 'adding'} ${name} '${id}'`)
    change.write(id)
  }
}

function syncUsers(task: TaskHandle, access: AccessConfig, realm: string, directory: Directory, options: SyncOptions) {
  const directoryUsers = new Map(directory.users.map((user) => [`${user.name}@${realm}`, user]))
  syncEntries(task, options, {
    name: 'user',
    existing: [...access.users.keys()].filter((userid) => userid.endsWith(`@${realm}`)),
    wanted: [...directoryUsers.keys()],
    write(userid) {
      // `personal` is what remains: the names and the email address.
      const { name: _, groups: __, ...personal } = directoryUsers.get(userid)!
      const existingUser = access.users.get(userid)
      const newUser: User = { userid, enable: options.enable, expire: 0, groups: [], tokens: new Map() }
      // An existing user always keeps these three fields, even if the other properties are overwritten.
      const { enable, groups, tokens } = existingUser ?? newUser
      const base = existingUser && !options.remove.has('properties') ? existingUser : newUser
      access.users.set(userid, { ...base, ...personal, enable, groups, tokens })
    },
    remove: (userid) => void access.users.delete(userid),
    removeAcl: (userid) => removeUserAcl(access, userid),
  })
}

/** Syncs the groups and their members. The directory's group `name` becomes `name-realm` in Proxmox. */
function syncGroups(task: TaskHandle, access: AccessConfig, realm: string, directory: Directory, options: SyncOptions) {
  const toGroupIds = (names: string[]) => names.filter(isValidGroupName).map((name) => `${name}-${realm}`)
  const wanted = toGroupIds(directory.groups)
  syncEntries(task, options, {
    name: 'group',
    existing: [...access.groups.keys()].filter((groupid) => groupid.endsWith(`-${realm}`)),
    wanted,
    write: (groupid) => void access.groups.set(groupid, access.groups.get(groupid) ?? { groupid }),
    remove: (groupid) => removeGroup(access, groupid),
    removeAcl: (groupid) => removeGroupAcl(access, groupid),
  })

  // Replace the members of the synced groups. This also drops users who are no longer in the directory but were kept in
  // Proxmox, and users of other realms who were added manually.
  const groupsByUser = new Map(directory.users.map(({ name, groups }) => [`${name}@${realm}`, toGroupIds(groups)]))
  for (const user of access.users.values()) {
    const otherGroups = user.groups.filter((group) => !wanted.includes(group))
    const syncedGroups = wanted.filter((group) => groupsByUser.get(user.userid)?.includes(group))
    user.groups = [...otherGroups, ...syncedGroups]
  }
}
