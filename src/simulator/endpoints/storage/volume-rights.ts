/**
 * Decides which volumes an API caller may access in the simulator. Based on `check_volume_access` in `Storage.pm` of
 * pve-storage.
 *
 * A request for a single volume fails without the necessary privileges, while a storage's content list just omits the
 * volume. For example, a read-only auditor sees ISO images, container templates and files to import, but no disks,
 * backups, snippets or LUNs.
 */
import { fail } from '../../base/fault.ts'
import type { Volume } from '../../model/storages.ts'
import type { Context } from '../../requests/router.ts'

type NamedVolume = Pick<Volume, 'name' | 'content' | 'vmid'>

/** A requirement is met if the caller has at least one of the privileges on the path. */
type Requirement = [path: string, ...privileges: string[]]

/**
 * Returns all requirements that a caller without `Datastore.Allocate` must meet to access the volume, or
 * `'nothing-suffices'` if no other privilege grants access.
 */
function listRequirements(storage: string, { content, vmid }: NamedVolume): Requirement[] | 'nothing-suffices' {
  const path = `/storage/${storage}`
  if (['iso', 'vztmpl', 'import'].includes(content)) return [[path, 'Datastore.AllocateSpace', 'Datastore.Audit']]

  // Snippets and LUNs don't belong to a guest, so no privilege on a guest can grant access to them.
  if (!vmid) return 'nothing-suffices'
  if (content === 'backup')
    return [
      [path, 'Datastore.AllocateSpace'],
      [`/vms/${vmid}`, 'VM.Backup'],
    ]
  return [
    [path, 'Datastore.Audit'],
    [`/vms/${vmid}`, 'VM.Config.Disk'],
  ]
}

export function filterVisibleVolumes(ctx: Context, storage: string, volumes: readonly Volume[]): readonly Volume[] {
  if (ctx.can(`/storage/${storage}`, 'Datastore.Allocate')) return volumes

  const isMet = ([path, ...privileges]: Requirement): boolean => privileges.some((name) => ctx.can(path, name))
  return volumes.filter((volume) => {
    const requirements = listRequirements(storage, volume)
    return requirements !== 'nothing-suffices' && requirements.every(isMet)
  })
}

export function checkVolumeAccess(ctx: Context, storage: string, volume: NamedVolume): void {
  if (ctx.can(`/storage/${storage}`, 'Datastore.Allocate')) return

  const requirements = listRequirements(storage, volume)
  if (requirements === 'nothing-suffices') throw fail(`missing privileges to access ${storage}:${volume.name}`)
  for (const requirement of requirements) ctx.checkAny(...requirement)
}
