/**
 * Tells the backups of a guest from those of a deleted guest that had its VMID.
 *
 * Proxmox files backups by VMID alone, and gives a free VMID to the next new guest. So after web1 (100) is deleted and
 * db1 is created as 100, web1's backups look like db1's, and restoring the newest would put the wrong system in its
 * place.
 *
 * The best evidence is the task that deleted or created the VMID, but task lists reach back only so far. Without it, a
 * backup counts as another guest's if it is older than the VM's creation time, or if both the name and the hardware ids
 * in it differ. docs/guide/backups.md has the limits, under "Reused VMIDs".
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
  /** The backups of deleted guests whose VMID is in use again. They are not among `backups`. */
  ofEarlierGuests: Backup[]
}

export interface GuestBackups extends OwnedBackups {
  /** The task lists reach back to the day on which the guest got its VMID. */
  hasHistory: boolean
}

export interface AllBackups extends OwnedBackups {
  /** The guests whose backups may be those of a predecessor: their configurations were not compared. */
  unchecked: Guest[]
}

/** A list of all guests reads the configuration of no more than this many. */
const inspectedGuestLimit = 20

const isNamedIn = ({ name }: Guest, { notes }: Backup): boolean => name !== '' && notes.split(/[^\w.-]+/).includes(name)

/** The backups that are of this guest according to the tasks that created and deleted its VMID. */
const selectByHistory = (guest: Guest, backups: readonly Backup[], events: readonly VmidEvent[]): Backup[] =>
  backups.filter(({ kind, madeAt }) => kind === guest.kind && isSameGuestSince(events, madeAt))

/** Without a deletion, the creation time in a VM's configuration says more than a task: a restore brings it along. */
const isConclusive = (guest: Guest, events: readonly VmidEvent[]): boolean =>
  events.some(({ kind }) => kind === 'deleted' || guest.kind === 'lxc')

function listHardwareIds(config: GuestConfig): string[] {
  const ids = [parseOptions(config.smbios1).uuid, ...parseConfig(config).nics.map(({ mac }) => mac)]
  return ids.flatMap((id) => id?.toLowerCase() ?? [])
}

/** Whether both have MAC addresses or a UUID, and none in common. */
export function hasOtherHardware(a: GuestConfig, b: GuestConfig): boolean {
  const idsOfA = listHardwareIds(a)
  const idsOfB = listHardwareIds(b)
  return idsOfA.length > 0 && idsOfB.length > 0 && !idsOfA.some((id) => idsOfB.includes(id))
}

/** A guest may be renamed or get a new network card, but hardly both. */
export const looksLikeOtherGuest = (a: GuestConfig, b: GuestConfig): boolean =>
  (a.name ?? a.hostname) !== (b.name ?? b.hostname) && hasOtherHardware(a, b)

/** The backups that are of this guest according to the configurations, for a guest that is older than the task lists. */
async function selectByConfig(context: BackupContext, guest: Guest, backups: readonly Backup[]): Promise<Backup[]> {
  const config = await context.proxmox.guestConfig(guest, { signal: context.signal })
  const { createdAtSeconds = 0 } = parseConfig(config)
  const candidates = backups.filter(({ kind, madeAt }) => kind === guest.kind && madeAt >= createdAtSeconds)

  const doubtful = candidates.find((backup) => !isNamedIn(guest, backup))
  if (!doubtful) return candidates

  const archived = await readBackupConfig(context, doubtful)
  if (!archived || !looksLikeOtherGuest(archived, config)) return candidates
  return candidates.filter(({ madeAt }) => madeAt > doubtful.madeAt)
}

export const isOnOnlineNode = ({ nodes }: Resources, { node }: Guest): boolean => listUpNodes(nodes).includes(node)

/** The backups of the guest that has this VMID. If none has it, all backups of the VMID. */
export async function readGuestBackups(
  context: BackupContext,
  resources: Resources,
  vmid: number,
): Promise<GuestBackups> {
  const { backups: allBackups, ...gaps } = await readBackups(context, resources, vmid)
  const vmidBackups = allBackups.filter((backup) => backup.vmid === vmid)
  const guest = resources.guests.find((candidate) => candidate.vmid === vmid)
  if (!guest || vmidBackups.length === 0) {
    return { backups: vmidBackups, ofEarlierGuests: [], ...gaps, hasHistory: false }
  }

  const events = (await readVmidEvents(context.proxmox, resources, [vmid])).get(vmid)!
  const hasHistory = isConclusive(guest, events)
  const needsConfig = !hasHistory && isOnOnlineNode(resources, guest)
  const backups = needsConfig
    ? await selectByConfig(context, guest, vmidBackups)
    : selectByHistory(guest, vmidBackups, events)

  const ofEarlierGuests = vmidBackups.filter((backup) => !backups.includes(backup))
  return { backups, ofEarlierGuests, ...gaps, hasHistory }
}

/** The same for all guests. Configurations are read only where the newest backup gives reason to doubt. */
export async function readAllBackups(context: BackupContext, resources: Resources): Promise<AllBackups> {
  const { backups, ...gaps } = await readBackups(context, resources)

  const backupsByVmid = new Map(resources.guests.map(({ vmid }): [number, Backup[]] => [vmid, []]))
  for (const backup of backups) backupsByVmid.get(backup.vmid)?.push(backup)
  const { ofCurrentGuests, unchecked } = await selectForEachGuest(context, resources, backupsByVmid)

  const isOfEarlierGuest = (backup: Backup): boolean => backupsByVmid.has(backup.vmid) && !ofCurrentGuests.has(backup)
  return {
    backups: backups.filter((backup) => !isOfEarlierGuest(backup)),
    ofEarlierGuests: backups.filter(isOfEarlierGuest),
    ...gaps,
    unchecked,
  }
}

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
    const isCertain = isConclusive(guest, events) || (newest !== undefined && isNamedIn(guest, newest))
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
