/**
 * Changes the configuration of a VM or container. As in Proxmox, each change is first pending. All of them take effect
 * at once for a guest that is off, and some of them while it runs.
 *
 * For example, a running VM gets a new SCSI disk at once, but more cores only at its next start. Its option `hotplug`
 * decides which kinds of device can change while it runs.
 *
 * Removing or replacing a disk does not delete its volume: it stays in the configuration as `unused0`, `unused1` and so
 * on. Removing that key deletes the volume.
 */
import { badParams, fail } from '../../base/fault.ts'
import { splitList } from '../../base/properties.ts'
import { isCdrom, isDriveKey, isMountKey, isNetKey, isUnusedKey, listDisks, parseDrive } from '../../model/drives.ts'
import type { ConfigKeys, GuestConfig } from '../../model/guests.ts'
import type { NodeContext } from '../../model/model.ts'
import type { Worker } from '../../system/tasks.ts'
import { findOwnedVolume } from '../qemu/qemu-volumes.ts'
import { deleteVolume } from '../storage/storage-volumes.ts'
import { findPlugError } from './guest-bridges.ts'
import { checkProtection, editGuest, findGuestOnNode } from './guest-configs.ts'

/** The pending value of a key. With `null` the key is to be removed. */
type Value = string | number | null

export interface ConfigChange {
  keys: ConfigKeys
  remove: string[]
  revert: string[]
  /** Deletes removed disks instead of keeping them as `unusedN`. */
  force: boolean
}

/** The new volumes of `keys` must exist. */
export async function changeConfig(place: NodeContext, vmid: number, change: ConfigChange, worker: Worker) {
  const volidsToDelete = editGuest(place, vmid, (guest) => recordChange(place, guest, change, worker))

  const guest = findGuestOnNode(place, vmid)
  if (!guest) return
  for (const volid of volidsToDelete) await deleteUnused(place, guest, volid, worker)
  await checkBridges(place, guest, worker)
}

/** Returns the volumes that are to be deleted. */
function recordChange(place: NodeContext, guest: GuestConfig, change: ConfigChange, worker: Worker): string[] {
  const removedKeys: string[] = []
  for (const key of change.remove) {
    if (isSet(guest, key)) removedKeys.push(key)
    else worker.log(`cannot delete '${key}' - not set in current configuration!`)
  }
  const volidsToDelete = removedKeys
    .filter((key) => isUnusedKey(key) || (change.force && isVolumeKey(key)))
    .map((key) => parseDrive(String(guest.keys[key])).file)

  for (const key of change.revert) revert(place, guest, key)
  for (const key of removedKeys) removeKey(guest, key)
  for (const [key, value] of Object.entries(change.keys)) setKey(place, guest, key, value)
  applyPending(place, guest)
  return volidsToDelete
}

const isVolumeKey = (key: string) => isDriveKey(key) || isMountKey(key)
const isSet = (guest: GuestConfig, key: string) =>
  key === 'lock' || guest.keys[key] !== undefined || guest.pending[key] !== undefined

function setKey(place: NodeContext, guest: GuestConfig, key: string, value: string | number) {
  if (key === 'lock') guest.lock = String(value)
  else if (key === 'template') guest.template = value === 1
  else {
    revert(place, guest, key, value)
    guest.pending[key] = value
    if (isVolumeKey(key)) forgetUnused(guest, parseDrive(String(value)).file)
  }
}

/** An `unusedN` disappears as soon as its volume is attached again, even if that is only pending. */
function forgetUnused({ keys }: GuestConfig, volid: string): void {
  for (const key of Object.keys(keys)) if (isUnusedKey(key) && keys[key] === volid) delete keys[key]
}

/** Also removes a device from the boot order. */
function removeKey(guest: GuestConfig, key: string) {
  if (key === 'lock') return void delete guest.lock
  if (isUnusedKey(key)) return
  if (isVolumeKey(key)) checkProtection(guest, `can't unlink used disk '${parseDrive(String(guest.keys[key])).file}'`)

  const order = bootOrder(guest)
  if (order.includes(key)) guest.pending.boot = printBootOrder(order.filter((device) => device !== key))

  if (guest.keys[key] === undefined) delete guest.pending[key]
  else guest.pending[key] = null
}

/** Drops a pending change. A disk that was only pending becomes `unusedN`. */
function revert(place: NodeContext, guest: GuestConfig, key: string, next?: string | number) {
  const dropped = guest.pending[key]
  delete guest.pending[key]
  if (typeof dropped === 'string' && isVolumeKey(key)) keepDisk(place, guest, dropped, next)
}

export const bootOrder = ({ keys, pending }: GuestConfig) =>
  splitList(/order=([^,]*)/.exec(String(pending.boot ?? keys.boot ?? ''))?.[1])

const printBootOrder = (devices: string[]) => (devices.length === 0 ? ' ' : `order=${devices.join(';')}`)

/** Deletes the volume of an `unusedN`, unless a snapshot needs it. */
async function deleteUnused(place: NodeContext, guest: GuestConfig, volid: string, worker: Worker) {
  const key = Object.keys(guest.keys).find((name) => isUnusedKey(name) && guest.keys[name] === volid)
  if (key === undefined) return

  if (guest.snapshots.some(({ keys }) => listDisks(keys).some(({ drive }) => drive.file === volid))) {
    throw fail(`unable to delete '${volid}' - volume is still in use (snapshot?)`)
  }

  if (findOwnedVolume(place, guest.vmid, volid) !== undefined) await deleteVolume(place, worker, volid)
  delete guest.keys[key]
}

/** These keys take effect at once in a running VM. */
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

/** What the cloud-init drive tells the system of a VM. */
export const isCloudinitKey = (key: string) => /^(ci|ipconfig\d|nameserver|searchdomain|sshkeys)/.test(key)

/** These keys need a restart of a container; all others take effect at once. */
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

function isLive({ type, keys }: GuestConfig, key: string, value: Value): boolean {
  if (type === 'lxc') return !PENDING_IN_CONTAINER.has(key)
  if (LIVE_IN_VM.has(key) || isCloudinitKey(key)) return true

  const setting = String(keys.hotplug ?? '1')
  const hotplug = splitList(setting === '1' ? HOTPLUG_DEFAULT : setting)
  if (isNetKey(key)) return hotplug.includes('network')
  if (/^(scsi|virtio)\d+$/.test(key)) return hotplug.includes('disk')
  if (isDriveKey(key)) return keys[key] !== undefined && value !== null && isCdrom(parseDrive(String(value)))
  if (/^usb\d+$/.test(key)) return hotplug.includes('usb')
  // The balloon device itself cannot be added or removed.
  if (key === 'balloon') return value !== 0 && keys.balloon !== 0
  if (key === 'memory') return hotplug.includes('memory')
  return key === 'vcpus' && hotplug.includes('cpu')
}

/** Applies the pending changes that are possible now: all of them if the guest is off. */
export function applyPending(place: NodeContext, guest: GuestConfig) {
  const process = place.node.processes.get(guest.vmid)
  for (const [key, value] of Object.entries(guest.pending)) {
    const changesRunningGuest = process !== undefined && guest.keys[key] !== value
    if (changesRunningGuest && !(isLive(guest, key, value) && hasBridge(place, key, value))) continue

    delete guest.pending[key]
    applyChange(place, guest, key, value)

    if (!process || (guest.type === 'qemu' && isCloudinitKey(key))) continue
    if (value === null) delete process.keys[key]
    else process.keys[key] = value
  }
}

/** A removed or replaced disk becomes `unusedN`. */
function applyChange(place: NodeContext, guest: GuestConfig, key: string, value: Value) {
  const oldValue = guest.keys[key]
  if (value === null) delete guest.keys[key]
  else guest.keys[key] = value
  if (isVolumeKey(key) && oldValue !== undefined) keepDisk(place, guest, String(oldValue), value)
}

function keepDisk(place: NodeContext, guest: GuestConfig, oldValue: string, next: Value | undefined) {
  const volid = findOwnedVolume(place, guest.vmid, oldValue)
  const isSame = parseDrive(String(next ?? '')).file === parseDrive(oldValue).file
  if (volid !== undefined && !isSame && !volid.includes('cloudinit')) addUnused(guest, volid)
}

/** Returns the new key. */
export function addUnused(guest: GuestConfig, volid: string): string {
  let n = 0
  while ((guest.keys[`unused${n}`] ?? volid) !== volid) n += 1
  guest.keys[`unused${n}`] = volid
  return `unused${n}`
}

/** Whether the node has a bridge that takes this network card. Every other change passes. */
function hasBridge({ node }: NodeContext, key: string, value: Value): boolean {
  if (!isNetKey(key) || value === null) return true
  return findPlugError(node, String(value)) === undefined
}

/** A running VM cannot get a network card on a bridge that does not exist. The change stays pending. */
async function checkBridges(place: NodeContext, { vmid, type, pending }: GuestConfig, worker: Worker) {
  const key = Object.keys(pending).find((name) => type === 'qemu' && !hasBridge(place, name, pending[name] ?? null))
  if (key === undefined) return

  await worker.sleep(3)
  const script = 'network script /usr/libexec/qemu-server/pve-bridge-hotplug failed with status 512'
  throw badParams({ [key]: `hotplug problem - VM ${vmid} qmp command 'netdev_add' failed - ${script}\n` })
}

/** The configuration after the next start, which GET `config` returns. */
export function withPending({ keys, pending }: GuestConfig): ConfigKeys {
  return Object.fromEntries(
    Object.entries({ ...keys, ...pending }).filter((entry): entry is [string, string | number] => entry[1] !== null),
  )
}
