/**
 * Quorum's own users and tokens on a simulated cluster, with the roles that `quorum setup` creates.
 *
 * Proxmox leaves out of its lists what a token may not see, without an error. A command that was only tried with an
 * administrator's token can therefore fail at every real site.
 */
import type { AccessConfig } from '../model/access.ts'

/** What the acting token may do: as after `quorum setup`, as after `quorum setup --screens`, or all that a token can. */
export type TokenGrant = 'setup' | 'setup-with-screens' | 'administrator'

export interface TokenSecrets {
  /** quorum@pve!bot */
  bot: string
  /** quorum@pve!read */
  read: string
  /** quorum-access@pve!access */
  access: string
}

/** The simulator does not import the commands, so a test compares this list with what they declare. */
const SETUP_PRIVILEGES: readonly string[] = [
  'Datastore.Allocate',
  'Datastore.AllocateSpace',
  'Datastore.AllocateTemplate',
  'Datastore.Audit',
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

/** The user `quorum@pve`: the token `bot` has all its privileges, the token `read` is an auditor that also reads logs. */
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
  const knownToVersion = roles.get('Administrator')
  const privileges = new Set(SETUP_PRIVILEGES.filter((privilege) => knownToVersion?.has(privilege)))
  if (grant === 'setup-with-screens') privileges.add('VM.Console')
  return privileges
}

/** A separate user for permissions, with the privileges that docs/reference/least-privilege.md recommends. */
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
