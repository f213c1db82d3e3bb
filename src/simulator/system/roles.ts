/**
 * Proxmox's built-in roles and their privileges, for the simulator. The table is what `GET /access/roles` returns in
 * Proxmox VE 9, and `getBuiltInRoles` derives the roles of older versions from it.
 */
import type { SchemaVersion } from '../schema/load.ts'

const VM_CONFIG = ['CDROM', 'CPU', 'Cloudinit', 'Disk', 'HWType', 'Memory', 'Network', 'Options'].map(
  (part) => `VM.Config.${part}`,
)
const GUEST_AGENT = ['Audit', 'FileRead', 'FileSystemMgmt', 'FileWrite', 'Unrestricted'].map(
  (part) => `VM.GuestAgent.${part}`,
)
const VM = [
  'VM.Allocate',
  'VM.Audit',
  'VM.Backup',
  'VM.Clone',
  'VM.Console',
  'VM.Migrate',
  'VM.PowerMgmt',
  'VM.Replicate',
  'VM.Snapshot',
  'VM.Snapshot.Rollback',
  ...VM_CONFIG,
  ...GUEST_AGENT,
]
const DATASTORE = ['Datastore.Allocate', 'Datastore.AllocateSpace', 'Datastore.AllocateTemplate', 'Datastore.Audit']
const SDN = ['SDN.Allocate', 'SDN.Audit', 'SDN.Use']
export const MAPPING = ['Mapping.Audit', 'Mapping.Modify', 'Mapping.Use']
const POOL = ['Pool.Allocate', 'Pool.Audit']
const SYS_READ = ['Sys.Audit', 'Sys.Console', 'Sys.Syslog']
const USER = ['Group.Allocate', 'Realm.AllocateUser', 'User.Modify']
const MAPPING_USE = ['Mapping.Audit', 'Mapping.Use']

const ADMIN = [...DATASTORE, ...USER, ...MAPPING_USE, ...POOL, ...SDN, ...SYS_READ, ...VM]

/** The privileges that `Administrator` has in addition to those of `PVEAdmin`. */
const ADMINISTRATOR_ONLY = [
  'Mapping.Modify',
  'Permissions.Modify',
  'Realm.Allocate',
  'Sys.AccessNetwork',
  'Sys.Incoming',
  'Sys.Modify',
  'Sys.PowerMgmt',
]

export const BUILT_IN_ROLES: Readonly<Record<string, readonly string[]>> = {
  Administrator: [...ADMIN, ...ADMINISTRATOR_ONLY],
  NoAccess: [],
  PVEAdmin: ADMIN,
  PVEAuditor: [
    'Datastore.Audit',
    'Mapping.Audit',
    'Pool.Audit',
    'SDN.Audit',
    'Sys.Audit',
    'VM.Audit',
    'VM.GuestAgent.Audit',
  ],
  PVEDatastoreAdmin: DATASTORE,
  PVEDatastoreUser: ['Datastore.AllocateSpace', 'Datastore.Audit'],
  PVEMappingAdmin: MAPPING,
  PVEMappingUser: MAPPING_USE,
  PVEPoolAdmin: POOL,
  PVEPoolUser: ['Pool.Audit'],
  PVESDNAdmin: SDN,
  PVESDNUser: ['SDN.Audit', 'SDN.Use'],
  PVESysAdmin: SYS_READ,
  PVETemplateUser: ['VM.Audit', 'VM.Clone'],
  PVEUserAdmin: USER,
  PVEVMAdmin: VM,
  PVEVMUser: [
    'VM.Audit',
    'VM.Backup',
    'VM.Config.CDROM',
    'VM.Config.Cloudinit',
    'VM.Console',
    'VM.PowerMgmt',
    ...GUEST_AGENT.filter((priv) => priv !== 'VM.GuestAgent.Unrestricted'),
  ],
}

const ADDED_IN_9 = [...GUEST_AGENT, 'VM.Replicate']

/**
 * The privileges that don't exist yet in each older version, according to the changelog of pve-access-control and that
 * version's API schema.
 */
const UNKNOWN_PRIVILEGES = {
  '8.4': ADDED_IN_9,
  '7.2': [...ADDED_IN_9, ...MAPPING, 'SDN.Use', 'Sys.AccessNetwork', 'Sys.Incoming'],
}

/** The roles that had `VM.Monitor` before version 9 removed it. */
const ROLES_WITH_MONITOR = ['Administrator', 'PVEAdmin', 'PVEVMAdmin']

/** Returns a version's built-in roles. Its `Administrator` role has every privilege that exists in that version. */
export function getBuiltInRoles(version: SchemaVersion): Map<string, Set<string>> {
  const roles = new Map(Object.entries(BUILT_IN_ROLES).map(([role, privileges]) => [role, new Set(privileges)]))
  if (version === '9.2') return roles

  for (const [role, privileges] of roles) {
    for (const privilege of UNKNOWN_PRIVILEGES[version]) privileges.delete(privilege)
    if (ROLES_WITH_MONITOR.includes(role)) privileges.add('VM.Monitor')
    if (privileges.size === 0 && role !== 'NoAccess') roles.delete(role)
  }
  return roles
}
