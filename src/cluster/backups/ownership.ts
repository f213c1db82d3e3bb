/**
 * Separates a guest's backups from those of a deleted guest that had the same VMID.
 *
 * Proxmox identifies backups only by VMID, and reuses a free VMID for the next new guest. So if web1 (100) is deleted
 * and db1 is then created as 100, web1's backups look like db1's, and restoring the newest one would restore the wrong
 * system.
 *
 * The best evidence is the task that deleted or created the VMID, but the task history is limited. Without it, we
 * attribute a backup to another guest if it is older than the VM's creation time, or if both the name and the hardware
 * IDs in it differ.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { isSameGuestSince, readVmidEvents, type VmidEvent } from '../../core/guests/guest-history.ts'
import { bestEffort } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Guest, GuestConfig, Resources } from '../../proxmox/port.ts'
import { parseOptions } from '../guests/config/grammar.ts'
import { parseConfig } from '../guests/config/parse.ts'
import { type Backup, type BackupContext, type BackupList, readBackupConfig, readBackups } from './backups.ts'

export interface OwnedBackups extends BackupList {
  /** The backups of deleted guests whose VMID has been reused. They aren't included in `backups`. */
  ofEarlierGuests: Backup[]
}

export interface GuestBackups extends OwnedBackups {
  /** Whether the task history was enough to tell when the guest got its VMID. */
  hasHistory: boolean
}

export interface AllBackups extends OwnedBackups {
  /** The guests whose backups may belong to an earlier guest, because we couldn't compare their configurations. */
  unchecked: Guest[]
}

/** The maximum number of guests whose configuration `readAllBackups` reads. */
const inspectedGuestLimit = 20

const isNamedInNotes = ({ name }: Guest, { notes }: Backup): boolean =>
  name !== '' && notes.split(/[^\w.-]+/).includes(name)

/** Returns the backups that belong to this guest, according to the tasks that created and deleted its VMID. */
const selectByHistory = (guest: Guest, backups: readonly Backup[], events: readonly VmidEvent[]): Backup[] =>
  backups.filter(({ kind, madeAt }) => kind === guest.kind && isSameGuestSince(events, madeAt))

/**
 * Returns whether the task history is enough to attribute the backups. For a VM we require a deletion. Without one, the
 * creation time in its configuration is better evidence than a task, because a restore preserves it.
 */
const isConclusive = (guest: Guest, events: readonly VmidEvent[]): boolean =>
  events.some(({ kind }) => kind === 'deleted' || guest.kind === 'lxc')

function listHardwareIds(config: GuestConfig): string[] {
  const ids = [parseOptions(config.smbios1).uuid, ...parseConfig(config).nics.map(({ mac }) => mac)]
  return ids.flatMap((id) => id?.toLowerCase() ?? [])
}

/** Returns whether both configurations have hardware IDs (MAC addresses or a UUID), and none of them match. */
export function hasOtherHardware(a: GuestConfig, b: GuestConfig): boolean {
  const idsOfA = listHardwareIds(a)
  const idsOfB = listHardwareIds(b)
  return idsOfA.length > 0 && idsOfB.length > 0 && !idsOfA.some((id) => idsOfB.includes(id))
}

/** Returns whether both the name and the hardware IDs differ. One guest might change either, but rarely both. */
export const looksLikeOtherGuest = (a: GuestConfig, b: GuestConfig): boolean =>
  (a.name ?? a.hostname) !== (b.name ?? b.hostname) && hasOtherHardware(a, b)

/**
 * Returns the backups that belong to this guest by comparing configurations, for when the task history isn't enough.
 */
async function selectByConfig(context: BackupContext, guest: Guest, backups: readonly Backup[]): Promise<Backup[]> {
  const config = await context.proxmox.guestConfig(guest, { signal: context.signal })
  const { createdAtSeconds = 0 } = parseConfig(config)
  const candidates = backups.filter(({ kind, madeAt }) => kind === guest.kind && madeAt >= createdAtSeconds)

  // Inspect the newest backup whose notes don't mention the guest's name. If it is from another guest, then so are all
  // older ones.
  const doubtful = candidates.find((backup) => !isNamedInNotes(guest, backup))
  if (!doubtful) return candidates

  const archived = await readBackupConfig(context, doubtful)
  if (!archived || !looksLikeOtherGuest(archived, config)) return candidates
  return candidates.filter(({ madeAt }) => madeAt > doubtful.madeAt)
}

export const isOnOnlineNode = ({ nodes }: Resources, { node }: Guest): boolean => listUpNodes(nodes).includes(node)

/** Returns the backups of the guest that currently has this VMID, or all of the VMID's backups if no guest has it. */
export async function readGuestBackups(
  context: BackupContext,
  resources: Resources,
  vmid: number,
): Promise<GuestBackups> {
  // `storageGaps` lists the storages that we couldn't read fully, and is passed on unchanged.
  const { backups: allBackups, ...storageGaps } = await readBackups(context, resources, vmid)
  const vmidBackups = allBackups.filter((backup) => backup.vmid === vmid)
  const guest = resources.guests.find((candidate) => candidate.vmid === vmid)
  if (!guest || vmidBackups.length === 0) {
    return { backups: vmidBackups, ofEarlierGuests: [], ...storageGaps, hasHistory: false }
  }

  const events = (await readVmidEvents(context.proxmox, resources, [vmid])).get(vmid)!
  const hasHistory = isConclusive(guest, events)
  const needsConfig = !hasHistory && isOnOnlineNode(resources, guest)
  const backups = needsConfig
    ? await selectByConfig(context, guest, vmidBackups)
    : selectByHistory(guest, vmidBackups, events)

  const ofEarlierGuests = vmidBackups.filter((backup) => !backups.includes(backup))
  return { backups, ofEarlierGuests, ...storageGaps, hasHistory }
}

/** Like `readGuestBackups`, but for all guests. Only reads a guest's configuration if its newest backup is in doubt. */
export async function readAllBackups(context: BackupContext, resources: Resources): Promise<AllBackups> {
  const { backups, ...storageGaps } = await readBackups(context, resources)

  const backupsByVmid = new Map(resources.guests.map(({ vmid }): [number, Backup[]] => [vmid, []]))
  for (const backup of backups) backupsByVmid.get(backup.vmid)?.push(backup)
  const { ofCurrentGuests, unchecked } = await selectForEachGuest(context, resources, backupsByVmid)

  const isOfEarlierGuest = (backup: Backup): boolean => backupsByVmid.has(backup.vmid) && !ofCurrentGuests.has(backup)
  return {
    backups: backups.filter((backup) => !isOfEarlierGuest(backup)),
    ofEarlierGuests: backups.filter(isOfEarlierGuest),
    ...storageGaps,
    unchecked,
  }
}

/**
 * Finds the backups that belong to each current guest. It uses the task history, and falls back to comparing
 * configurations for up to `inspectedGuestLimit` guests. A guest that remains in doubt is `unchecked`.
 */
async function selectForEachGuest(
  context: BackupContext,
  resources: Resources,
  backupsByVmid: ReadonlyMap<number, Backup[]>,
): Promise<{ ofCurrentGuests: Set<Backup>; unchecked: Guest[] }> {
  const guests = resources.guests.filter(({ vmid }) => backupsByVmid.get(vmid)!.length > 0)
  const vmids = guests.map(({ vmid }) => vmid)
  const eventsByVmid = await readVmidEvents(context.proxmox, resources, vmids)

  const unchecked: Guest[] = []
  let inspectionsLeft = inspectedGuestLimit
  const selections = await requestEach(guests, async (guest) => {
    const vmidBackups = backupsByVmid.get(guest.vmid)!
    const events = eventsByVmid.get(guest.vmid)!

    const byHistory = selectByHistory(guest, vmidBackups, events)
    const [newest] = byHistory
    const isCertain = isConclusive(guest, events) || (newest !== undefined && isNamedInNotes(guest, newest))
    if (isCertain) return byHistory

    if (isOnOnlineNode(resources, guest) && inspectionsLeft > 0) {
      inspectionsLeft--
      const byConfig = await bestEffort(selectByConfig(context, guest, vmidBackups), 'the guest is listed as unchecked')
      if (byConfig) return byConfig
    }

    if (byHistory.length > 0) unchecked.push(guest)
    return byHistory
  })
  return { ofCurrentGuests: new Set(selections.flat()), unchecked }
}
