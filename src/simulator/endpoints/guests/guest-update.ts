/**
 * Applies changes to the configuration of a simulated VM or container.
 *
 * As in Proxmox, a change is first recorded as pending. If the guest is stopped, it then takes effect immediately. If
 * the guest is running, only some changes do: a VM gets a new SCSI disk right away, but more cores only at its next
 * start. The VM's `hotplug` option decides which kinds of devices can change while it runs.
 *
 * Removing or replacing a disk doesn't delete its volume. The volume stays in the configuration as `unused0`, `unused1`
 * and so on, and is deleted when that key is removed.
 */

import { badParams, fail } from '../../base/fault.ts'
import { splitList } from '../../base/properties.ts'
import { listConflicts, noteNewConflicts } from '../../harm/addresses.ts'
import { isCdrom, isDriveKey, isMountKey, isNetKey, isUnusedKey, listDisks, parseDrive } from '../../model/drives.ts'
import type { ConfigKeys, GuestConfig } from '../../model/guests.ts'
import type { NodeContext } from '../../model/model.ts'
import type { Worker } from '../../system/tasks.ts'
import { findOwnedVolume } from '../qemu/qemu-volumes.ts'
import { deleteVolume } from '../storage/storage-volumes.ts'
import { findPlugError } from './guest-bridges.ts'
import { checkProtection, editGuest, findGuestOnNode } from './guest-configs.ts'

/** The pending value of a key. `null` means that the key is to be removed. */
type PendingValue = string | number | null

export interface ConfigChange {
  /** The keys to set, with their new values. */
  keys: ConfigKeys
  remove: string[]
  /** The keys whose pending changes are to be discarded. */
  revert: string[]
  /** Whether to delete removed disks instead of keeping them as `unusedN`. */
  force: boolean
}

/** Applies the change and deletes the volumes that it frees. New volumes in `change.keys` must already exist. */
export async function changeConfig(context: NodeContext, vmid: number, change: ConfigChange, worker: Worker) {
  const conflictsBefore = listConflicts(context, vmid)
  const volidsToDelete = editGuest(context, vmid, (guest) => recordChange(context, guest, change, worker))
  noteNewConflicts(context, vmid, conflictsBefore)

  const guest = findGuestOnNode(context, vmid)
  if (!guest) return
  for (const volid of volidsToDelete) await deleteUnused(context, guest, volid, worker)
  await checkBridges(context, guest, worker)
}

/**
 * Updates the configuration and its pending changes. Returns the IDs of the volumes that the caller has to delete.
 *
 * `guest.keys` holds the settings in effect, and `guest.pending` those that are still waiting.
 */
function recordChange(context: NodeContext, guest: GuestConfig, change: ConfigChange, worker: Worker): string[] {
  const removedKeys: string[] = []
  for (const key of change.remove) {
    if (isSet(guest, key)) removedKeys.push(key)
    else worker.log(`cannot delete '${key}' - not set in current configuration!`)
  }
  // Note these before the keys are gone. Only removing an `unusedN` key, or a disk with `force`, deletes a volume.
  const volidsToDelete = removedKeys
    .filter((key) => isUnusedKey(key) || (change.force && isVolumeKey(key)))
    .map((key) => parseDrive(String(guest.keys[key])).file)

  for (const key of change.revert) revert(context, guest, key)
  for (const key of removedKeys) removeKey(guest, key)
  for (const [key, value] of Object.entries(change.keys)) setKey(context, guest, key, value)
  applyPending(context, guest)
  return volidsToDelete
}

const isVolumeKey = (key: string) => isDriveKey(key) || isMountKey(key)
const isSet = (guest: GuestConfig, key: string) =>
  key === 'lock' || guest.keys[key] !== undefined || guest.pending[key] !== undefined

function setKey(context: NodeContext, guest: GuestConfig, key: string, value: string | number) {
  // `lock` and `template` are stored in fields of their own, and are never pending.
  if (key === 'lock') guest.lock = String(value)
  else if (key === 'template') guest.template = value === 1
  else {
    // Discard any earlier pending value first, so that a disk in it is kept as `unusedN`.
    revert(context, guest, key, value)
    guest.pending[key] = value
    if (isVolumeKey(key)) forgetUnused(guest, parseDrive(String(value)).file)
  }
}

/** Removes the `unusedN` entry of a volume that is being attached again, even if that change is still pending. */
function forgetUnused({ keys }: GuestConfig, volid: string): void {
  for (const key of Object.keys(keys)) if (isUnusedKey(key) && keys[key] === volid) delete keys[key]
}

/** Marks a key for removal, and also takes the device out of the boot order. */
function removeKey(guest: GuestConfig, key: string) {
  if (key === 'lock') return void delete guest.lock
  // An `unusedN` key is removed later by `deleteUnused`, together with its volume.
  if (isUnusedKey(key)) return
  if (isVolumeKey(key)) checkProtection(guest, `can't unlink used disk '${parseDrive(String(guest.keys[key])).file}'`)

  const order = bootOrder(guest)
  if (order.includes(key)) guest.pending.boot = printBootOrder(order.filter((device) => device !== key))

  // A key that was only pending is simply dropped. Otherwise, `null` schedules its removal.
  if (guest.keys[key] === undefined) delete guest.pending[key]
  else guest.pending[key] = null
}

/** Discards a pending change. A disk that was only pending becomes `unusedN`, unless `nextValue` still uses it. */
function revert(context: NodeContext, guest: GuestConfig, key: string, nextValue?: string | number) {
  const dropped = guest.pending[key]
  delete guest.pending[key]
  if (typeof dropped === 'string' && isVolumeKey(key)) keepDisk(context, guest, dropped, nextValue)
}

/** Returns the boot devices, including any pending change: `order=scsi0;net0` gives `['scsi0', 'net0']`. */
export const bootOrder = ({ keys, pending }: GuestConfig) =>
  splitList(/order=([^,]*)/.exec(String(pending.boot ?? keys.boot ?? ''))?.[1])

const printBootOrder = (devices: string[]) => (devices.length === 0 ? ' ' : `order=${devices.join(';')}`)

/** Deletes an `unusedN` entry and, if the guest owns it, its volume. Throws if a snapshot still uses the volume. */
async function deleteUnused(context: NodeContext, guest: GuestConfig, volid: string, worker: Worker) {
  const key = Object.keys(guest.keys).find((name) => isUnusedKey(name) && guest.keys[name] === volid)
  if (key === undefined) return

  if (guest.snapshots.some(({ keys }) => listDisks(keys).some(({ drive }) => drive.file === volid))) {
    throw fail(`unable to delete '${volid}' - volume is still in use (snapshot?)`)
  }

  if (findOwnedVolume(context, guest.vmid, volid) !== undefined) await deleteVolume(context, worker, volid)
  delete guest.keys[key]
}

/** The keys that take effect immediately in a running VM, whatever its `hotplug` option says. */
const LIVE_IN_VM = new Set([
  'name',
  'description',
  'tags',
  'onboot',
  'startup',
  'protection',
  'shares',
  'hookscript',
  'vmstatestorage',
  'migrate_downtime',
  'migrate_speed',
  'affinity',
  'autostart',
  'cpulimit',
  'cpuunits',
])

/** Returns whether the key is a cloud-init setting, such as `ciuser` or `ipconfig0`. */
export const isCloudinitKey = (key: string) => /^(ci|ipconfig\d|nameserver|searchdomain|sshkeys)/.test(key)

/** The keys that need a restart of a container. All others take effect immediately. */
const PENDING_IN_CONTAINER = new Set([
  'features',
  'arch',
  'ostype',
  'cmode',
  'console',
  'tty',
  'rootfs',
  'unprivileged',
])

const HOTPLUG_DEFAULT = 'network,disk,usb'

/** Returns whether this change can be applied while the guest is running. */
function canApplyLive({ type, keys }: GuestConfig, key: string, value: PendingValue): boolean {
  if (type === 'lxc') return !PENDING_IN_CONTAINER.has(key)
  if (LIVE_IN_VM.has(key) || isCloudinitKey(key)) return true

  const setting = String(keys.hotplug ?? '1')
  const hotplug = splitList(setting === '1' ? HOTPLUG_DEFAULT : setting)
  if (isNetKey(key)) return hotplug.includes('network')
  if (/^(scsi|virtio)\d+$/.test(key)) return hotplug.includes('disk')
  // On the other buses, such as IDE and SATA, an existing drive can only be given a new CD-ROM.
  if (isDriveKey(key)) return keys[key] !== undefined && value !== null && isCdrom(parseDrive(String(value)))
  if (/^usb\d+$/.test(key)) return hotplug.includes('usb')
  // The balloon size can change, but the balloon device itself can't be added or removed (0 disables it).
  if (key === 'balloon') return value !== 0 && keys.balloon !== 0
  if (key === 'memory') return hotplug.includes('memory')
  return key === 'vcpus' && hotplug.includes('cpu')
}

/** Applies the pending changes that can take effect now. If the guest is stopped, that is all of them. */
export function applyPending(context: NodeContext, guest: GuestConfig) {
  const process = context.node.processes.get(guest.vmid)
  for (const [key, value] of Object.entries(guest.pending)) {
    // On a running guest, a change stays pending if it can't be hotplugged, or if its network card can't be connected.
    const changesRunningGuest = process !== undefined && guest.keys[key] !== value
    if (changesRunningGuest && !(canApplyLive(guest, key, value) && hasBridge(context, key, value))) continue

    delete guest.pending[key]
    applyChange(context, guest, key, value)

    // Update the running process too. A VM only sees cloud-init changes once its drive has been regenerated.
    if (!process || (guest.type === 'qemu' && isCloudinitKey(key))) continue
    if (value === null) delete process.keys[key]
    else process.keys[key] = value
  }
}

/** Writes a value to the active configuration. A disk that this removes or replaces becomes `unusedN`. */
function applyChange(context: NodeContext, guest: GuestConfig, key: string, value: PendingValue) {
  const oldValue = guest.keys[key]
  if (value === null) delete guest.keys[key]
  else guest.keys[key] = value
  if (isVolumeKey(key) && oldValue !== undefined) keepDisk(context, guest, String(oldValue), value)
}

/**
 * Keeps the volume in `oldValue` as `unusedN`, unless `nextValue` still uses it, the guest doesn't own it, or it is a
 * cloud-init drive.
 */
function keepDisk(context: NodeContext, guest: GuestConfig, oldValue: string, nextValue: PendingValue | undefined) {
  const volid = findOwnedVolume(context, guest.vmid, oldValue)
  const isSame = parseDrive(String(nextValue ?? '')).file === parseDrive(oldValue).file
  if (volid !== undefined && !isSame && !volid.includes('cloudinit')) addUnused(guest, volid)
}

/** Lists the volume under the first `unusedN` key that is free or already has it, and returns that key. */
export function addUnused(guest: GuestConfig, volid: string): string {
  let n = 0
  while ((guest.keys[`unused${n}`] ?? volid) !== volid) n += 1
  guest.keys[`unused${n}`] = volid
  return `unused${n}`
}

/**
 * Returns `false` if the change sets a network card that the node can't connect to its bridge, and `true` otherwise.
 */
function hasBridge({ node }: NodeContext, key: string, value: PendingValue): boolean {
  if (!isNetKey(key) || value === null) return true
  return findPlugError(node, String(value)) === undefined
}

/**
 * Throws Proxmox's hotplug error if a VM has a pending network card that can't be connected, for example because its
 * bridge doesn't exist. The change stays pending.
 */
async function checkBridges(context: NodeContext, { vmid, type, pending }: GuestConfig, worker: Worker) {
  const key = Object.keys(pending).find((name) => type === 'qemu' && !hasBridge(context, name, pending[name] ?? null))
  if (key === undefined) return

  await worker.sleep(3)
  const script = 'network script /usr/libexec/qemu-server/pve-bridge-hotplug failed with status 512'
  throw badParams({ [key]: `hotplug problem - VM ${vmid} qmp command 'netdev_add' failed - ${script}\n` })
}

/** Returns the configuration as it will be after the next start, which is what `GET …/config` returns by default. */
export function withPending({ keys, pending }: GuestConfig): ConfigKeys {
  return Object.fromEntries(
    Object.entries({ ...keys, ...pending }).filter((entry): entry is [string, string | number] => entry[1] !== null),
  )
}
