/**
 * Connects the high availability (HA) logic in `../ha/` to one node of the simulated cluster.
 *
 * That logic knows nothing about the simulator. It reads the configuration, acquires locks and acts on guests only
 * through the `HaEnvironment` built here, just as Proxmox's own code goes through `PVE::HA::Env`. Guests are identified
 * by their HA service ID (`sid`), such as `vm:100`.
 *
 * In Proxmox, locks live in the shared `/etc/pve`, so acquiring or releasing one needs quorum. Guest actions run as
 * tasks of `root@pam` and use the same code as the API. For example, a VM that HA starts shows up as `qmstart` in the
 * task list.
 */

import { sha1Hex } from '../base/random.ts'
import { containerMigration } from '../endpoints/lxc/lxc-migration.ts'
import { containerShutdown, containerStart, containerStop } from '../endpoints/lxc/lxc-power.ts'
import { migrateWorker } from '../endpoints/qemu/qemu-migration.ts'
import { shutdownWorker, startWorker, stopWorker } from '../endpoints/qemu/qemu-power.ts'
import { splitVolid } from '../endpoints/storage/storage-access.ts'
import type { GuestAction, HaEnvironment, HaSettings, ShutdownPolicy } from '../ha/environment.ts'
import type { Locks } from '../ha/locks.ts'
import type { Watchdog } from '../ha/watchdog.ts'
import { noteRecovery } from '../harm/replicas.ts'
import { isVolume, listDrives } from '../model/drives.ts'
import { formatSid, type GuestConfig } from '../model/guests.ts'
import {
  clusterNodes,
  emit,
  getVisibleConfig,
  isQuorate,
  isRunning,
  type NodeContext,
  nodeByName,
  runsPve9,
  type SimCluster,
  type SimNode,
  seesOnline,
} from '../model/model.ts'
import { moveGuest } from '../model/replication.ts'
import { isStorageOnNode } from '../model/storages.ts'
import { startTask, type TaskRun } from '../system/tasks.ts'

export interface ClusterLocks {
  /** Returns the locks of the node's cluster. */
  of(node: SimNode): Locks
  /** Returns when the node last joined its cluster, or `undefined` if it has been a member all along. */
  watchedSince(node: SimNode): number | undefined
}

interface NodeEnvironmentOptions {
  sim: SimCluster
  node: SimNode
  locks: ClusterLocks
  watchdog: Watchdog
  power: { isOn: boolean }
}

/** The lock held by the HA master. */
const MANAGER_LOCK = 'ha_manager_lock'
/** Returns the name of a node's own lock. The master can only acquire it once that node is dead. */
const agentLock = (node: string) => `ha_agent_${node}_lock`

const parseVmid = (sid: string) => Number(sid.split(':')[1])

/** Builds the node's HA environment, except for `log`, which each of the two daemons adds for itself. */
export function createNodeEnvironment({
  sim,
  node,
  locks,
  watchdog,
  power,
}: NodeEnvironmentOptions): Omit<HaEnvironment, 'log'> {
  let uidCount = 0
  // The daemons write their timestamps with their node's own clock, which may be wrong.
  const now = () => Math.floor(sim.clock.now() + (node.clockAhead ?? 0))
  const quorate = () => power.isOn && isRunning(node) && isQuorate(sim, node)
  // Another node's lock can only be taken over once we have seen it go unrenewed, which is why `watchedSince` matters.
  const takeLock = (name: string) =>
    quorate() && locks.of(node).take(name, node.name, sim.clock.now(), locks.watchedSince(node))
  const releaseLock = (name: string) => quorate() && locks.of(node).release(name, node.name)

  // Include the start time in the lock owner's ID. After a reboot, the manager doesn't recognize its old lock and has
  // to wait for it to expire like every other node.
  const managerId = `${node.name} ${sim.clock.now()}`
  function takeManagerLock(): boolean {
    // The member with the lowest ID decides whether the lock has expired, counting from when it last joined.
    const leader = clusterNodes(sim, node).find(({ member }) => member) ?? node
    return quorate() && locks.of(node).take(MANAGER_LOCK, managerId, sim.clock.now(), locks.watchedSince(leader))
  }
  const findGuest = (sid: string) => getVisibleConfig(node).guests.get(parseVmid(sid))

  return {
    node: node.name,
    now,
    config: () => getVisibleConfig(node).ha,
    settings: () => readSettings(getVisibleConfig(node)),
    quorate,
    members: () => new Map(clusterNodes(sim, node).map((other) => [other.name, seesOnline(node, other)])),
    runsPve9: (name) => sim.nodes.some((other) => other.name === name && runsPve9({ sim, node: other })),
    takeManagerLock,
    releaseManagerLock: () => void (quorate() && locks.of(node).release(MANAGER_LOCK, managerId)),
    takeAgentLock: (name) => takeLock(agentLock(name)),
    releaseAgentLock: () => void releaseLock(agentLock(node.name)),
    touchWatchdog: (daemon) => watchdog.touch(daemon),
    closeWatchdog: (daemon) => watchdog.close(daemon),
    guest(sid) {
      const guest = findGuest(sid)
      if (!guest) return undefined

      const summary = { node: guest.node, type: guest.type }
      return guest.lock === undefined ? summary : { ...summary, lock: guest.lock }
    },
    // Moves a guest's configuration from a fenced node to `target`.
    steal(sid, target) {
      const guest = findGuest(sid)
      if (!guest) return

      noteRecovery(guest, target)
      moveGuest(sim, getVisibleConfig(node), guest, target)
    },
    unlock: (sid) => void delete findGuest(sid)?.lock,
    // Older HA managers don't count guests outside HA as load, so they get an empty map.
    runningGuests: () => (runsPve9({ sim, node }) ? findRunningGuests(sim, node) : new Map()),
    isRunning(sid) {
      const process = node.processes.get(parseVmid(sid))
      // Backing up a stopped VM starts a QEMU process in the state `prelaunch`, which doesn't count as running.
      const isOnlyBackedUp = process?.qmpstatus === 'prelaunch' && findGuest(sid)?.lock === 'backup'
      return process !== undefined && !isOnlyBackedUp
    },
    act: async (sid, action) => (power.isOn ? runTask(sim, node, parseVmid(sid), action) : false),
    notify: (stage, name) => emit(sim, { kind: 'fencing', node, fenced: name, acknowledged: stage === 'fenced' }),
    uid() {
      uidCount += 1
      const hash = sha1Hex(`${node.name} ${sim.clock.now()} ${uidCount}`)
      // 22 Base64 characters, the length of an unpadded 128-bit hash.
      return Buffer.from(hash, 'hex').toString('base64').slice(0, 22)
    },
  }
}

/** Maps the service ID of each running guest to its node. As in Proxmox, paused VMs are left out. */
function findRunningGuests(sim: SimCluster, node: SimNode): Map<string, string> {
  const nodesByName = new Map(clusterNodes(sim, node).map((member) => [member.name, member]))
  const running = new Map<string, string>()
  for (const guest of getVisibleConfig(node).guests.values()) {
    const process = nodesByName.get(guest.node)?.processes.get(guest.vmid)
    if (process?.qmpstatus === 'running') running.set(formatSid(guest), guest.node)
  }
  return running
}

/** Extracts the HA settings from the datacenter options, such as `ha: shutdown_policy=migrate`. */
function readSettings({ options, guests }: ReturnType<typeof getVisibleConfig>): HaSettings {
  const policy = /shutdown_policy=(\w+)/.exec(String(options.ha ?? ''))?.[1] as ShutdownPolicy | undefined
  const crs = String(options.crs ?? '')
  const settings: HaSettings = {
    shutdownPolicy: policy ?? 'conditional',
    rebalanceOnStart: /ha-rebalance-on-start=1/.test(crs),
  }
  if (options.max_workers) settings.maxWorkers = Number(options.max_workers)
  // Only the schedulers `ha=static` and `ha=dynamic` take the load of the nodes into account.
  if (!/(?:^|,)ha=(?:static|dynamic)/.test(crs)) return settings

  // Proxmox weighs both CPU and memory. We only add up the guests' configured memory (512 MiB by default), which is
  // enough to choose differently from the `basic` scheduler.
  const loadOf = (node: string): number =>
    [...guests.values()]
      .filter((guest) => guest.node === node)
      .reduce((sum, { keys }) => sum + (Number(keys.memory) || 512), 0)
  return { ...settings, loadOf }
}

/** Runs an HA action as a task on the node, and resolves with whether the task succeeded. */
function runTask(sim: SimCluster, node: SimNode, vmid: number, action: GuestAction): Promise<boolean> {
  const guest = getVisibleConfig(node).guests.get(vmid)
  if (!guest) return Promise.resolve(false)
  if (guest.type === 'qemu' && action.do === 'migrate' && isRefusedWithoutTask(node, guest, action.target))
    return Promise.resolve(false)

  const makeTask = guest.type === 'lxc' ? containerTask : vmTask
  const [type, run] = makeTask({ sim, node }, vmid, action)
  return new Promise((resolve) => {
    startTask(sim, node, { type, id: String(vmid), user: 'root@pam', tag: 'pve-ha-lrm' }, async (task) => {
      try {
        await run(task)
        resolve(true)
      } catch (error) {
        // Drop the statistics saved from a failed node. This node reports the guest, although it hasn't started.
        if (action.do === 'start') node.config.lastSeen.delete(vmid)
        resolve(false)
        throw error
      }
    })
  })
}

/**
 * Returns whether Proxmox refuses to migrate the VM before it creates a task: the VM is locked, or one of its storages
 * isn't enabled on both nodes. For a container, the task makes these checks.
 */
function isRefusedWithoutTask(node: SimNode, { lock, keys }: GuestConfig, target: string): boolean {
  const { storages } = getVisibleConfig(node)
  const isOnBothNodes = (storage: string): boolean => {
    const entry = storages.get(storage)
    return entry !== undefined && !entry.disable && [node.name, target].every((name) => isStorageOnNode(entry, name))
  }
  const volumes = listDrives(keys).filter(({ drive }) => isVolume(drive))
  return lock !== undefined || !volumes.every(({ drive }) => isOnBothNodes(splitVolid(drive.file)[0]))
}

/** Returns the task type and task body for an action on a VM. A stop with a timeout of 0 is a hard stop. */
function vmTask(context: NodeContext, vmid: number, action: GuestAction): [type: string, run: TaskRun] {
  if (action.do === 'start') return ['qmstart', startWorker(context, vmid)]
  if (action.do === 'migrate') {
    return [
      'qmigrate',
      migrateWorker(context, vmid, nodeByName(context.sim, action.target)!, { withLocalDisks: true, isForced: true }),
    ]
  }
  const { timeoutSeconds } = action
  if (timeoutSeconds === 0) return ['qmstop', stopWorker(context, vmid)]
  return ['qmshutdown', shutdownWorker(context, vmid, { timeoutSeconds, force: true })]
}

/** Like `vmTask`, but for containers. HA stops a container before it migrates it. */
function containerTask(context: NodeContext, vmid: number, action: GuestAction): [type: string, run: TaskRun] {
  if (action.do === 'start') return ['vzstart', containerStart(context, vmid)]
  if (action.do === 'migrate') {
    return ['vzmigrate', containerMigration(context, vmid, nodeByName(context.sim, action.target)!)]
  }
  const { timeoutSeconds } = action
  if (timeoutSeconds === 0) return ['vzstop', containerStop(context, vmid)]
  return ['vzshutdown', containerShutdown(context, vmid, { timeoutSeconds, force: true })]
}
