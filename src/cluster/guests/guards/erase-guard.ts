/**
 * The guard for erasing or overwriting a guest's volumes: no other guest may be using them.
 *
 * Proxmox deletes volumes along with their guest, after a move or a migration, and before a restore over the guest. A
 * rollback overwrites them, and converting to a template makes them read-only. In none of these cases does it check for
 * other guests, and no API call lists a volume's users. So we look at every guest that could reach the volume.
 */
import type { CommonPlanContext, Plan } from '../../../core/command.ts'
import { UserError } from '../../../core/errors.ts'
import { findVmidsByName } from '../../../core/guests/find.ts'
import type { Guest, GuestConfig, GuestRef, Resources } from '../../../proxmox/port.ts'
import { efforts, readGuestConfigs } from '../config/config-cache.ts'
import { type Drive, sourceOf, type VolumeDrive } from '../config/drives.ts'
import { parseConfig } from '../config/parse.ts'
import { ownerInName } from '../disks/disk-facts.ts'
import { vmidOfSid } from '../ha-state.ts'
import type { PlacementFacts } from '../prediction.ts'
import { listVolumeAliases } from '../storage-users.ts'
import {
  type Danger,
  findHiddenGuests,
  type GuardContext,
  listUnreadDangers,
  mayName,
  toGuardContext,
  withDangers,
} from './dangers.ts'

/** A volume that a job erases, and the guest on whose behalf it does so. */
export interface Erasure {
  owner: GuestRef
  volume: VolumeDrive
}

export const toErasures = (owner: GuestRef, volumes: readonly VolumeDrive[]): Erasure[] =>
  volumes.map((volume) => ({ owner, volume }))

/**
 * Returns the plan, with a question if we can't rule out that another guest uses one of the volumes that it erases.
 * @throws UserError `disk-used-elsewhere`
 */
export async function withEraseGuard(
  context: CommonPlanContext,
  facts: Resources & { guest: GuestRef },
  volumes: readonly VolumeDrive[],
  plan: Plan,
): Promise<Plan> {
  if (plan.kind !== 'job') return plan

  const dangers = await guardErase(toGuardContext(context), facts, toErasures(facts.guest, volumes))
  return withDangers(plan, dangers, context.caller.language)
}

/** Like `withEraseGuard`, for a plan that migrates these guests and so erases the local volumes that they leave. */
export async function withMigrationGuard(
  context: CommonPlanContext,
  { ha, configs }: Pick<PlacementFacts, 'ha' | 'configs'>,
  moves: readonly { sid: string }[],
  plan: Plan,
): Promise<Plan> {
  if (plan.kind !== 'job') return plan

  const vmids = new Set(moves.map(({ sid }) => vmidOfSid(sid)))
  const erasures = ha.guests
    .filter(({ vmid }) => vmids.has(vmid))
    .flatMap((guest) => toErasures(guest, listMigratedVolumes(ha, configs.get(guest.vmid) ?? {})))
  return withDangers(plan, await guardErase(toGuardContext(context), ha, erasures), context.caller.language)
}

/**
 * Throws if another guest uses one of the volumes. Returns the dangers of the guests that couldn't be checked.
 * @throws UserError `disk-used-elsewhere`
 */
export async function guardErase(
  context: GuardContext,
  resources: Resources,
  erasures: readonly Erasure[],
): Promise<Danger[]> {
  if (erasures.length === 0) return []

  // The same volume ID on another node is a different volume, unless its storage is shared.
  const sharedErasures = new Set(erasures.filter(({ volume }) => isOnAllNodes(resources, volume)))
  const couldUse = ({ vmid, node }: Guest, erasure: Erasure): boolean =>
    vmid !== erasure.owner.vmid && (node === erasure.owner.node || sharedErasures.has(erasure))
  const guests = resources.guests.filter((guest) => erasures.some((erasure) => couldUse(guest, erasure)))

  const fileNames = erasures.map(({ volume }) => getFileName(volume.volid))
  const isNamesake = (drive: Drive): boolean =>
    drive.kind !== 'unused' && fileNames.includes(getFileName(sourceOf(drive)))
  const listNamesakes = (config: GuestConfig): Drive[] =>
    mentionsAny(config, fileNames) ? parseConfig(config).drives.filter(isNamesake) : []
  const isSuspect = (config: GuestConfig): boolean => listNamesakes(config).length > 0

  const effort = context.stage === 'plan' ? efforts.plan : efforts.exhaustive
  const [{ configs, unread }, hiddenGuests] = await Promise.all([
    readGuestConfigs(context, { resources, guests, effort, isSuspect }),
    findHiddenGuests(context, 'disks'),
  ])

  for (const { guest, config } of configs) {
    for (const drive of listNamesakes(config)) {
      const reachable = erasures.filter((erasure) => couldUse(guest, erasure)).map(({ volume }) => volume)
      if (!(await isOneOf(context, drive, reachable))) continue

      const other = getTypableName(context, resources, guest)
      throw new UserError('disk-used-elsewhere', { volid: sourceOf(drive), other, disk: drive.key })
    }
  }
  return [...listUnreadDangers(context, 'disks', unread), ...hiddenGuests]
}

/** Returns whether a setting contains one of the texts. This rules out nearly every guest much faster than parsing. */
function mentionsAny(config: GuestConfig, texts: readonly string[]): boolean {
  const settings = Object.values(config).join()
  return texts.some((text) => settings.includes(text))
}

/** Returns `vm-100-disk-0` for both `local-lvm:vm-100-disk-0` and `/dev/pve/vm-100-disk-0`. */
const getFileName = (source: string): string => source.split(/[:/]/).at(-1)!

function isOnAllNodes({ storages }: Resources, volume: VolumeDrive): boolean {
  if ('isMarkedShared' in volume && volume.isMarkedShared) return true
  return storages.some(({ storage, shared }) => shared && storage === volume.storage)
}

/** Returns whether a drive holds one of the volumes. The drive is known to have the file name of an erased volume. */
async function isOneOf(
  { proxmox, signal }: GuardContext,
  drive: Drive,
  volumes: readonly VolumeDrive[],
): Promise<boolean> {
  const source = sourceOf(drive)
  // We can't tell which storage a path on the node leads to, so the file name has to be enough.
  if ('path' in drive) return volumes.some(({ volid }) => getFileName(volid) === getFileName(source))

  // Several storages can point to the same data, so a volume can have more than one ID.
  const sections = await proxmox.storageConfig({ signal })
  return volumes.some(({ volid }) => listVolumeAliases(sections, volid).includes(source))
}

/** Returns the guest's name if the user may see it and it identifies the guest in a command, or else its VMID. */
function getTypableName(context: GuardContext, { guests }: Resources, { name, vmid, pool }: Guest): string | number {
  const isUnique = findVmidsByName(guests, name).length === 1 && !/\s|^\d+$/.test(name)
  return isUnique && mayName(context, pool) ? name : vmid
}

/** Returns the volumes in a configuration, whether attached or not, except for the cloud-init drive. */
export function listVolumes(config: GuestConfig): VolumeDrive[] {
  const { disks, unusedDisks } = parseConfig(config)
  return [...disks, ...unusedDisks]
}

/**
 * Returns the volumes that Proxmox deletes along with the guest. A volume's name usually includes its owner, as in
 * `vm-100-disk-0`. If it doesn't, we assume that it is this guest's.
 */
export const listOwnVolumes = ({ vmid }: GuestRef, config: GuestConfig): VolumeDrive[] =>
  listVolumes(config).filter(({ volid }) => (ownerInName(volid) ?? vmid) === vmid)

/**
 * Returns the volumes that a restore over the guest deletes. Proxmox only deletes volumes that the guest owns: all of
 * them for a container, but for a VM only the disks that are in the backup.
 * @param archived the configuration in the backup
 */
export function listReplacedVolumes(guest: GuestRef, config: GuestConfig, archived: GuestConfig): VolumeDrive[] {
  const ownVolumes = listOwnVolumes(guest, config)
  if (guest.kind === 'lxc') return ownVolumes

  const restoredDisks = parseConfig(archived).disks.filter(({ isBackedUp }) => isBackedUp)
  return ownVolumes.filter(({ key }) => restoredDisks.some((restored) => restored.key === key))
}

/** Returns the volumes that a migration copies to the target node, and then deletes on the source. */
export const listMigratedVolumes = (resources: Resources, config: GuestConfig): VolumeDrive[] =>
  listVolumes(config).filter((volume) => !isOnAllNodes(resources, volume))
