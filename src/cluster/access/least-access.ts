/**
 * Finds the privileges that an activity needs, and the smallest Proxmox role that has them. Used by `access grant`.
 *
 * Instead of choosing a role, an admin can use the `may:` argument to say what a user should be able to do. For
 * example, `may:power` means VM.Audit and VM.PowerMgmt. A role rarely fits exactly, so we also report the extra
 * privileges that it includes, and the privileges that would be needed on other paths.
 */
import { UserError } from '../../core/errors.ts'
import { type Permission, privilegesByPath } from '../../core/permissions.ts'
import type { AccessRole } from '../../proxmox/port.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { permissionsOf } from '../../syntax/command-permissions.ts'

const configParts = ['CDROM', 'CPU', 'Cloudinit', 'Disk', 'HWType', 'Memory', 'Network', 'Options']

/** The activities that `may:` accepts, with the privileges that Proxmox requires for each. */
const activities: Readonly<Record<string, readonly string[]>> = {
  see: ['VM.Audit'],
  power: ['VM.Audit', 'VM.PowerMgmt'],
  console: ['VM.Audit', 'VM.Console'],
  snapshot: ['VM.Audit', 'VM.Snapshot', 'VM.Snapshot.Rollback'],
  backup: ['VM.Audit', 'VM.Backup'],
  migrate: ['VM.Audit', 'VM.Migrate'],
  configure: ['VM.Audit', ...configParts.map((part) => `VM.Config.${part}`)],
  audit: ['Datastore.Audit', 'Pool.Audit', 'Sys.Audit', 'VM.Audit'],
}

export interface WantedAccess {
  /** The privileges that are required on the chosen path, sorted. */
  privileges: string[]
  /** The privileges that are required on other paths, which a role on the chosen path doesn't cover. */
  elsewhere: { path: string; privileges: string[] }[]
}

/**
 * Returns the privileges for a value of `may:`, which can be one of the `activities`, a Quorum command (`vm start`) or
 * a command group (`vm`).
 * @param major the major version of Proxmox VE
 * @throws UserError `access-wish`, `access-wish-elsewhere`
 */
export function findWantedAccess(input: string, path: string, catalogue: Catalogue, major: number): WantedAccess {
  const activity = input.trim().toLowerCase()
  if (Object.hasOwn(activities, activity)) return { privileges: activities[activity]!.toSorted(), elsewhere: [] }

  const group = catalogue.groupNamed(activity)?.name
  const command = catalogue.get(activity)
  const entries = command
    ? [command]
    : catalogue.entries.filter((entry) => group !== undefined && entry.group === group)
  if (entries.length === 0)
    throw new UserError('access-wish', { given: input, wishes: Object.keys(activities).join(', ') })

  // Collect what these commands need, and split it by whether `path` can cover it. For a change, leave out what Quorum
  // only reads to plan it. Otherwise a look at the storages would turn `vm start` on a pool into the role PVEAdmin.
  const permissions = entries.flatMap((entry): readonly Permission[] => {
    const { read, act } = permissionsOf(entry)
    return act.length > 0 ? act : read
  })
  const sharedPermissions = permissions.filter((permission) => !('isForAdmins' in permission))
  const allPermissions = privilegesByPath(sharedPermissions, major)
  const permissionsOnPath = allPermissions.filter((permission) => appliesTo(path, permission.path))
  if (permissionsOnPath.length === 0) {
    const wanted = allPermissions
      .map((permission) => `${permission.privileges.join(', ')} (${permission.path})`)
      .join('; ')
    throw new UserError('access-wish-elsewhere', { given: input, path, wanted: wanted || '-' })
  }

  return {
    privileges: [...new Set(permissionsOnPath.flatMap(({ privileges }) => privileges))].sort(),
    elsewhere: allPermissions.filter((permission) => !appliesTo(path, permission.path)),
  }
}

/** Returns whether a role on `rolePath` can cover `checkedPath`. For example, a pool covers its guests and storages. */
function appliesTo(rolePath: string, checkedPath: string): boolean {
  if (rolePath === '/') return true

  const roleKind = rolePath.split('/')[1]!
  const checkedKind = checkedPath.split('/')[1]!
  return roleKind === checkedKind || (roleKind === 'pool' && ['vms', 'storage'].includes(checkedKind))
}

export interface RoleChoice {
  role: AccessRole
  /** The role's privileges that weren't requested. */
  surplus: string[]
}

/** Returns the role that has all of these privileges and the fewest others, or `undefined` if no role has them all. */
export function smallestRole(roles: readonly AccessRole[], privileges: readonly string[]): RoleChoice | undefined {
  const [role] = roles
    .filter((candidate) => privileges.every((privilege) => candidate.privileges.includes(privilege)))
    .sort((a, b) => a.privileges.length - b.privileges.length || a.name.localeCompare(b.name))
  return role && { role, surplus: role.privileges.filter((privilege) => !privileges.includes(privilege)).sort() }
}
