/**
 * Applies the changes that lessons and students make to a simulated cluster and its hardware.
 *
 * A lesson lists the steps that produce its starting state, such as creating a VM and then filling up a storage. API
 * calls go through the simulator's normal routes, so a lesson can't do anything that Proxmox would reject from a user.
 * Faults that no API call can cause, such as a pulled disk, modify the simulator's model directly.
 */
import type {
  ApiCall,
  BulkyBackup,
  HardwareChange,
  StartingStep,
} from '../../features/course/classroom/starting-state.ts'
import type { NodeSwitches } from '../../features/course/classroom/student.ts'
import { allRoutes } from '../../simulator/api.ts'
import { insertDisk, pullDisk, reinsertDisk } from '../../simulator/ceph/controls.ts'
import { addCeph } from '../../simulator/ceph-scenario.ts'
import { cutNetwork, cutPower, healNetwork, powerOn } from '../../simulator/endpoints/nodes/node-power.ts'
import { getFreeBytes } from '../../simulator/endpoints/storage/storage-volumes.ts'
import { crashGuest, freezeVm } from '../../simulator/faults/guest-faults.ts'
import { fillStorage } from '../../simulator/faults/storage-faults.ts'
import { logTime } from '../../simulator/logs/local-time.ts'
import { nodeByName, type SimCluster, type SimNode } from '../../simulator/model/model.ts'
import { findBacking } from '../../simulator/model/storages.ts'
import { dispatch } from '../../simulator/requests/dispatch.ts'
import { settle } from '../../simulator/saved-cluster.ts'
import { loadSchema } from '../../simulator/schema/load.ts'
import { hasFailed } from '../../simulator/system/tasks.ts'

export async function runStartingStep(cluster: SimCluster, step: StartingStep): Promise<void> {
  switch (step.kind) {
    case 'call':
      return callAsRoot(cluster, step)
    case 'wait':
      return cluster.clock.advance(step.seconds)
    case 'boot-from-usb':
      return bootFromUsb(requireNode(cluster, step.node))
    case 'add-ceph':
      addCeph(cluster)
      return
    case 'crash-guest':
      return crashGuest(cluster, step.vmid)
    case 'freeze-guest':
      return freezeVm(cluster, step.vmid)
    case 'fill-storage':
      return fillStorage(cluster, requireNode(cluster, step.node), step.storage)
    case 'fill-with-backup':
      return fillWithBackup(cluster, step)
    default:
      return changeHardware(cluster, step)
  }
}

function bootFromUsb({ hardware }: SimNode): void {
  hardware.disks[0] = { ...hardware.disks[0]!, type: 'usb', model: 'USB Flash Drive', wearout: 'N/A' }
}

/** Adds a backup file that takes up all of the storage's free space. */
function fillWithBackup(cluster: SimCluster, { node: nodeName, storage, vmid, notes }: BulkyBackup): void {
  const node = requireNode(cluster, nodeName)
  const entry = node.config.storages.get(storage)
  const backing = entry && findBacking(cluster, node, entry)
  if (!backing) throw new Error(`${nodeName} reaches no storage ${storage}`)

  const ctime = Math.floor(cluster.clock.now())
  // Name the file as `vzdump` does, with a time such as `2026_03_01-09_30_00`.
  const time = logTime(node, ctime).replace(/[-:]/g, '_').replace(' ', '-')
  const name = `backup/vzdump-qemu-${vmid}-${time}.vma`
  backing.volumes.push({ name, content: 'backup', format: 'vma', size: getFreeBytes(backing), vmid, notes, ctime })
}

/** Makes an API call as root and waits for the cluster to settle. Throws if the call's task failed. */
async function callAsRoot(cluster: SimCluster, { method, path, params }: ApiCall): Promise<void> {
  const api = { sim: cluster, schema: loadSchema(cluster.pve.version), routes: allRoutes() }
  // Send a `/nodes/NAME/…` request to that node, and any other request to pve1.
  const node = requireNode(cluster, /^\/nodes\/([^/]+)/.exec(path)?.[1] ?? 'pve1')

  const formParams = Object.fromEntries(Object.entries(params).map(([name, value]) => [name, String(value)]))
  const call = { method, path, credentials: {} }
  const { data } = await dispatch(api, node, call, { userid: 'root@pam' }, { params: formParams, encoding: 'form' })
  await settle(cluster)

  const task = node.tasks.find(({ upid }) => upid === data)
  if (task && hasFailed(task)) throw new Error(`${method} ${path}: ${task.exitstatus}`)
}

const hardwareChanges = {
  'cut-power': cutPower,
  'restore-power': powerOn,
  'cut-network': cutNetwork,
  'restore-network': healNetwork,
  'cut-disk': pullDataDisk,
  'restore-disk': reinsertDisks,
  'insert-disk': insertEmptyDisk,
}

/** Returns the hardware state that a student can change: power, network, and whether a disk is pulled. */
export function switchesOf({ name, power, network, hardware: { pulledDisks = [] } }: SimNode): NodeSwitches {
  return { name, power, network, hasPulledDisk: pulledDisks.length > 0 }
}

/**
 * Pulls a data disk, preferring one that is in use, unless the node already has a disk pulled. The first disk holds the
 * operating system and is never pulled.
 */
function pullDataDisk(cluster: SimCluster, node: SimNode): void {
  if (switchesOf(node).hasPulledDisk) return

  const dataDisks = node.hardware.disks.slice(1)
  const disk = dataDisks.find(({ used }) => used !== '') ?? dataDisks[0]!
  pullDisk(cluster, node, disk.devpath)
}

function reinsertDisks(cluster: SimCluster, node: SimNode): void {
  for (const { devpath } of [...(node.hardware.pulledDisks ?? [])]) reinsertDisk(cluster, node, devpath)
}

/** Inserts a new, empty disk into the first free slot. Any pulled disk is discarded. */
function insertEmptyDisk(cluster: SimCluster, node: SimNode): void {
  const { hardware } = node
  hardware.pulledDisks = []

  const slots = [...'bcdefghijklmnopqrstuvwxyz'].map((letter) => `/dev/sd${letter}`)
  const freeSlot = slots.find((slot) => !hardware.disks.some(({ devpath }) => devpath === slot))
  if (freeSlot) insertDisk(cluster, node, freeSlot)
}

export function changeHardware(cluster: SimCluster, { kind, node }: HardwareChange): void {
  hardwareChanges[kind](cluster, requireNode(cluster, node))
}

function requireNode(cluster: SimCluster, name: string): SimNode {
  const node = nodeByName(cluster, name)
  if (!node) throw new Error(`the simulated cluster has no node ${name}`)
  return node
}
