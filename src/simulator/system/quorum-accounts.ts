/**
 * Adds Quorum's own users and API tokens to a simulated cluster, with the roles that `quorum setup` creates.
 *
 * Realistic privileges matter because Proxmox silently omits from its lists whatever a token may not see. A command
 * that has only been tested with an administrator's token could therefore fail on every real cluster.
 */
import type { AccessConfig } from '../model/access.ts'

/**
 * The privileges of the `bot` token: those granted by `quorum setup`, those granted by `quorum setup --screens`, or all
 * that a token can have.
 */
export type TokenGrant = 'setup' | 'setup-with-screens' | 'administrator'

export interface TokenSecrets {
  /** The secret of `quorum@pve!bot`. */
  bot: string
  /** The secret of `quorum@pve!read`. */
  read: string
  /** The secret of `quorum-access@pve!access`. */
  access: string
}

/**
 * The privileges that Quorum's commands need. The simulator doesn't import the commands, so a test compares this list
 * with what they declare.
 */
const SETUP_PRIVILEGES: readonly string[] = [
  'Datastore.Allocate',
  'Datastore.AllocateSpace',
  'Datastore.AllocateTemplate',
  'Datastore.Audit',
  'Pool.Allocate',
  'SDN.Use',
  'Sys.AccessNetwork',
  'Sys.Audit',
  'Sys.Console',
  'Sys.Modify',
  'Sys.PowerMgmt',
  'VM.Allocate',
  'VM.Audit',
  'VM.Backup',
  'VM.Clone',
  'VM.Config.CDROM',
  'VM.Config.CPU',
  'VM.Config.Cloudinit',
  'VM.Config.Disk',
  'VM.Config.HWType',
  'VM.Config.Memory',
  'VM.Config.Network',
  'VM.Config.Options',
  'VM.GuestAgent.Audit',
  'VM.Migrate',
  'VM.PowerMgmt',
  'VM.Replicate',
  'VM.Snapshot',
]

/**
 * Adds the user `quorum@pve` and the separate user for managing access. `quorum@pve` has two tokens: `bot` has all of
 * the user's privileges, while `read` is an auditor that can also read logs.
 */
export function addQuorumAccounts(access: AccessConfig, secrets: TokenSecrets, grant: TokenGrant): void {
  const botToken = { tokenid: 'bot', secret: secrets.bot, privsep: false, expire: 0 }
  const readToken = { tokenid: 'read', secret: secrets.read, privsep: true, expire: 0 }
  access.users.set('quorum@pve', {
    userid: 'quorum@pve',
    enable: true,
    expire: 0,
    comment: 'Quorum',
    groups: [],
    tokens: new Map([
      ['bot', botToken],
      ['read', readToken],
    ]),
  })

  access.roles.set('QuorumLogs', new Set(['Sys.Syslog']))
  if (grant !== 'administrator') access.roles.set('Quorum', listSetupPrivileges(access, grant))

  const actingRoles = grant === 'administrator' ? ['Administrator'] : ['Quorum', 'PVEAuditor']
  for (const roleid of [...actingRoles, 'QuorumLogs']) {
    access.acl.push({ path: '/', type: 'user', ugid: 'quorum@pve', roleid, propagate: true })
  }
  for (const roleid of ['QuorumLogs', 'PVEAuditor']) {
    access.acl.push({ path: '/', type: 'token', ugid: 'quorum@pve!read', roleid, propagate: true })
  }
  addAccessBot(access, secrets)
}

function listSetupPrivileges({ roles }: AccessConfig, grant: TokenGrant): Set<string> {
  // `Administrator` has every privilege that exists in this Proxmox version.
  const knownToVersion = roles.get('Administrator')
  const privileges = new Set(SETUP_PRIVILEGES.filter((privilege) => knownToVersion?.has(privilege)))
  if (grant === 'setup-with-screens') privileges.add('VM.Console')
  return privileges
}

/**
 * Adds a separate user for managing permissions, with the privileges that `docs/reference/least-privilege.md`
 * recommends.
 */
function addAccessBot(access: AccessConfig, secrets: TokenSecrets): void {
  const userid = 'quorum-access@pve'
  const token = { tokenid: 'access', secret: secrets.access, privsep: false, expire: 0 }
  access.users.set(userid, {
    userid,
    enable: true,
    expire: 0,
    comment: 'Quorum, access alone',
    groups: [],
    tokens: new Map([['access', token]]),
  })

  const privileges = ['Permissions.Modify', 'Realm.Allocate', 'Realm.AllocateUser', 'Sys.Audit', 'User.Modify']
  access.roles.set('QuorumAccess', new Set(privileges))
  access.acl.push({ path: '/', type: 'user', ugid: userid, roleid: 'QuorumAccess', propagate: true })
}
