/**
 * Guests' configuration files: finds, checks, changes and deletes them.
 *
 * Each guest has one file in /etc/pve, the file system that all nodes share. The folder that holds the file decides
 * which node the guest is on, so other nodes answer that it does not exist. Without quorum /etc/pve is read-only.
 *
 * The `lock` here is a key in that file, such as `backup`, which makes other calls refuse. It differs from the file
 * locks of guest-locks.ts, for which calls wait.
 */

import { fail } from '../../base/fault.ts'
import { splitList } from '../../base/properties.ts'
import { sha1Hex } from '../../base/random.ts'
import type { ConfigKeys, GuestConfig, GuestSnapshot, GuestType } from '../../model/guests.ts'
import { getVisibleConfig, isQuorate, type NodeContext, takePid } from '../../model/model.ts'
import { currentName, reportedName } from '../../model/stats.ts'
import type { Context } from '../../requests/router.ts'

const FOLDERS = { qemu: 'qemu-server', lxc: 'lxc' }

const configPath = (node: string, type: GuestType, vmid: number) => `nodes/${node}/${FOLDERS[type]}/${vmid}.conf`

export function findGuestOnNode({ node }: Pick<NodeContext, 'node'>, vmid: number): GuestConfig | undefined {
  const guest = getVisibleConfig(node).guests.get(vmid)
  return guest?.node === node.name ? guest : undefined
}

/** Throws `Configuration file '…' does not exist`. */
export function findGuest(place: Pick<NodeContext, 'node'>, vmid: number, type: GuestType = 'qemu'): GuestConfig {
  const guest = findGuestOnNode(place, vmid)
  if (guest?.type !== type) throw fail(`Configuration file '${configPath(place.node.name, type, vmid)}' does not exist`)
  return guest
}

/** Like `findGuest`, with the text of the calls that need to know whether the VM runs. */
export function requireGuest(place: NodeContext, vmid: number): GuestConfig {
  const guest = findGuestOnNode(place, vmid)
  if (guest?.type !== 'qemu') {
    throw fail(`unable to find configuration file for VM ${vmid} on node '${place.node.name}'`)
  }
  return guest
}

/** Throws unless the VM runs on this node. */
export function requireRunning(place: NodeContext, vmid: number) {
  requireGuest(place, vmid)
  const process = place.node.processes.get(vmid)
  if (!process) throw fail(`VM ${vmid} not running`)
  return process
}

/** Throws `VM is locked (backup)`. */
export function checkLock({ type, lock }: GuestConfig) {
  if (lock !== undefined) throw fail(`${type === 'lxc' ? 'CT' : 'VM'} is locked (${lock})`)
}

export function checkProtection(guest: GuestConfig, action: string) {
  if (Number(guest.keys.protection ?? 0) === 1) throw fail(`${action} - protection mode enabled`)
}

/** Throws if the caller sent the digest of an older configuration. */
export function checkGuestDigest(ctx: Context, guest: GuestConfig) {
  const digest = ctx.optStr('digest')
  if (digest === undefined || digest === guestDigest(guest)) return
  throw fail('checksum mismatch (file change by other user?)')
}

export function checkWritable(place: NodeContext, vmid: number) {
  if (isQuorate(place.sim, place.node)) return
  const path = `/etc/pve/${configPath(place.node.name, 'qemu', vmid)}.tmp.${takePid(place.node)}`
  throw fail(`unable to open file '${path}' - Permission denied`)
}

/** Changes a guest's configuration. Throws if it no longer exists or /etc/pve cannot be written. */
export function editGuest<T>(place: NodeContext, vmid: number, change: (guest: GuestConfig) => T): T {
  const guest = findGuest(place, vmid, findGuestOnNode(place, vmid)?.type)
  checkWritable(place, vmid)

  const { clock } = place.sim
  const nameBefore = currentName(guest)
  const oldName = reportedName(guest, clock)

  const result = change(guest)
  if (currentName(guest) !== nameBefore) guest.renamed = { oldName, at: clock.now() }
  return result
}

/** Runs `work` while the configuration has the key `lock`, which other calls respect. */
export async function whileLocked<T>(place: NodeContext, vmid: number, lock: string, work: () => Promise<T>) {
  editGuest(place, vmid, (guest) => {
    guest.lock = lock
  })
  try {
    return await work()
  } finally {
    unlock(place, vmid)
  }
}

/** Removes the `lock`, if the guest is still here and /etc/pve can be written. */
export function unlock(place: NodeContext, vmid: number) {
  const guest = findGuestOnNode(place, vmid)
  if (guest && isQuorate(place.sim, place.node)) delete guest.lock
}

export function findSnapshot(guest: GuestConfig, name: string): GuestSnapshot {
  const snapshot = guest.snapshots.find((candidate) => candidate.name === name)
  if (!snapshot) throw fail(`snapshot '${name}' does not exist`)
  return snapshot
}

const sorted = (keys: Record<string, unknown>) => Object.entries(keys).sort(([a], [b]) => (a < b ? -1 : 1))

/** The digest of the whole configuration file. */
export const guestDigest = (guest: GuestConfig) =>
  sha1Hex(
    JSON.stringify([
      sorted(guest.keys),
      sorted(guest.pending),
      guest.snapshots.map((snapshot) => [snapshot, sorted(snapshot.keys)]),
      [guest.lock, guest.template, guest.parent],
    ]),
  )

export const hasTag = ({ tags }: ConfigKeys, tag: string) => splitList(tags).includes(tag)

/** A new guest's configuration, which also reserves the VMID. */
export function addGuest(
  { sim, node }: NodeContext,
  vmid: number,
  keys: ConfigKeys,
  lock: string,
  type: GuestType = 'qemu',
) {
  node.config.guests.set(vmid, {
    vmid,
    type,
    node: node.name,
    keys,
    lock,
    template: false,
    createdAt: sim.clock.now(),
    pending: {},
    snapshots: [],
  })
}

/** Deletes a configuration, its ACL and its pool membership. Nothing happens if /etc/pve cannot be written. */
export function deleteGuestConfig(place: NodeContext, vmid: number) {
  if (!isQuorate(place.sim, place.node)) return
  const { config } = place.node
  config.guests.delete(vmid)
  config.access.acl = config.access.acl.filter((entry) => entry.path !== `/vms/${vmid}`)
  for (const pool of config.access.pools.values()) pool.vmids.delete(vmid)
}
