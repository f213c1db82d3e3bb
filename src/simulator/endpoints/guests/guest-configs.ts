/**
 * Helpers that the simulated Proxmox endpoints use to find, check, edit and delete a guest's configuration. They throw
 * the same error messages as Proxmox.
 *
 * In Proxmox, each guest has one configuration file in `/etc/pve`, the file system that all nodes share. The file's
 * folder determines which node the guest is on, so every other node reports that it doesn't exist. Without quorum,
 * `/etc/pve` is read-only.
 *
 * "Lock" here means the `lock` key in that file, such as `lock: backup`, which makes other requests fail. The file
 * locks in `guest-locks.ts` are a separate mechanism, and make requests wait instead.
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

/** Returns the guest, or throws `Configuration file '…' does not exist` if this node has no such guest of this type. */
export function findGuest(context: Pick<NodeContext, 'node'>, vmid: number, type: GuestType = 'qemu'): GuestConfig {
  const guest = findGuestOnNode(context, vmid)
  if (guest?.type !== type)
    throw fail(`Configuration file '${configPath(context.node.name, type, vmid)}' does not exist`)
  return guest
}

/**
 * Like `findGuest` for a VM, but with the error message that Proxmox uses when it needs to know if the VM is running.
 */
export function requireGuest(context: NodeContext, vmid: number): GuestConfig {
  const guest = findGuestOnNode(context, vmid)
  if (guest?.type !== 'qemu') {
    throw fail(`unable to find configuration file for VM ${vmid} on node '${context.node.name}'`)
  }
  return guest
}

/** Returns the VM's process. Throws unless the VM is running on this node. */
export function requireRunning(context: NodeContext, vmid: number) {
  requireGuest(context, vmid)
  const process = context.node.processes.get(vmid)
  if (!process) throw fail(`VM ${vmid} not running`)
  return process
}

/** Throws an error such as `VM is locked (backup)` if the configuration has a `lock`. */
export function checkLock({ type, lock }: GuestConfig) {
  if (lock !== undefined) throw fail(`${type === 'lxc' ? 'CT' : 'VM'} is locked (${lock})`)
}

export function checkProtection(guest: GuestConfig, action: string) {
  if (Number(guest.keys.protection ?? 0) === 1) throw fail(`${action} - protection mode enabled`)
}

/** Throws if the request has a `digest` that doesn't match the current configuration. */
export function checkGuestDigest(ctx: Context, guest: GuestConfig) {
  const digest = ctx.optStr('digest')
  if (digest === undefined || digest === guestDigest(guest)) return
  throw fail('checksum mismatch (file change by other user?)')
}

/** Throws if `/etc/pve` is read-only because the node has no quorum. */
export function checkWritable(context: NodeContext, vmid: number) {
  if (isQuorate(context.sim, context.node)) return
  const path = `/etc/pve/${configPath(context.node.name, 'qemu', vmid)}.tmp.${takePid(context.node)}`
  throw fail(`unable to open file '${path}' - Permission denied`)
}

/** Calls `change` on the guest's configuration. Throws if the guest isn't on this node or `/etc/pve` is read-only. */
export function editGuest<T>(context: NodeContext, vmid: number, change: (guest: GuestConfig) => T): T {
  // Pass the guest's own type, so that this works for both VMs and containers.
  const guest = findGuest(context, vmid, findGuestOnNode(context, vmid)?.type)
  checkWritable(context, vmid)

  const { clock } = context.sim
  const nameBefore = currentName(guest)
  const oldName = reportedName(guest, clock)

  const result = change(guest)
  // The resource list only picks up a new name after a delay, so remember the name that it shows for now.
  if (currentName(guest) !== nameBefore) guest.renamed = { oldName, at: clock.now() }
  return result
}

/** Sets the guest's `lock` key while `work` runs, so that other requests leave the guest alone. */
export async function whileLocked<T>(context: NodeContext, vmid: number, lock: string, work: () => Promise<T>) {
  editGuest(context, vmid, (guest) => {
    guest.lock = lock
  })
  try {
    return await work()
  } finally {
    unlock(context, vmid)
  }
}

/** Removes the `lock` key. Does nothing if the guest is no longer on this node or `/etc/pve` is read-only. */
export function unlock(context: NodeContext, vmid: number) {
  const guest = findGuestOnNode(context, vmid)
  if (guest && isQuorate(context.sim, context.node)) delete guest.lock
}

export function findSnapshot(guest: GuestConfig, name: string): GuestSnapshot {
  const snapshot = guest.snapshots.find((candidate) => candidate.name === name)
  if (!snapshot) throw fail(`snapshot '${name}' does not exist`)
  return snapshot
}

const sortedEntries = (keys: Record<string, unknown>) => Object.entries(keys).sort(([a], [b]) => (a < b ? -1 : 1))

/** Returns a hash of the whole configuration, including pending changes and snapshots. */
export const guestDigest = (guest: GuestConfig) =>
  sha1Hex(
    JSON.stringify([
      sortedEntries(guest.keys),
      sortedEntries(guest.pending),
      guest.snapshots.map((snapshot) => [snapshot, sortedEntries(snapshot.keys)]),
      [guest.lock, guest.template, guest.parent],
    ]),
  )

export const hasTag = ({ tags }: ConfigKeys, tag: string) => splitList(tags).includes(tag)

/** Adds the configuration of a new, still locked guest. This also reserves its VMID. */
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

/** Deletes a guest's configuration, permissions and pool membership. Does nothing if `/etc/pve` is read-only. */
export function deleteGuestConfig(context: NodeContext, vmid: number) {
  if (!isQuorate(context.sim, context.node)) return
  const { config } = context.node
  config.guests.delete(vmid)
  config.access.acl = config.access.acl.filter((entry) => entry.path !== `/vms/${vmid}`)
  for (const pool of config.access.pools.values()) pool.vmids.delete(vmid)
}
