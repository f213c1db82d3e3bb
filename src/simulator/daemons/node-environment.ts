/**
 * The `HaEnvironment` of a simulated node. Actions on guests are tasks of root@pam.
 *
 * The high availability (HA) logic in ../ha/ knows nothing of the simulator. It reads the configuration, takes locks
 * and acts on guests only through this interface, as Proxmox's does through `PVE::HA::Env`. A `sid` such as `vm:100` is
 * HA's id of a guest.
 *
 * Locks are files in the cluster's shared /etc/pve, so taking or releasing one needs quorum. An action runs the same
 * code as the API's task, so a start by HA appears as `qmstart` in the task list.
 */

import { sha1Hex } from '../base/random.ts'
import { containerMigration } from '../endpoints/lxc/lxc-migration.ts'
import { containerShutdown, containerStart, containerStop } from '../endpoints/lxc/lxc-power.ts'
import { migrateWorker } from '../endpoints/qemu/qemu-migration.ts'
import { shutdownWorker, startWorker, stopWorker } from '../endpoints/qemu/qemu-power.ts'
import type { GuestAction, HaEnvironment, HaSettings, ShutdownPolicy } from '../ha/environment.ts'
import type { Locks } from '../ha/locks.ts'
import type { Watchdog } from '../ha/watchdog.ts'
import { formatSid } from '../model/guests.ts'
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
import { startTask, type TaskRun } from '../system/tasks.ts'

export interface ClusterLocks {
  of(node: SimNode): Locks
  /** When the node joined its cluster, unless it has been a member from the start. */
  watchedSince(node: SimNode): number | undefined
}

interface NodeParts {
  sim: SimCluster
  node: SimNode
  locks: ClusterLocks
  watchdog: Watchdog
  power: { isOn: boolean }
}

const MANAGER_LOCK = 'ha_manager_lock'
const agentLock = (node: string) => `ha_agent_${node}_lock`

const parseVmid = (sid: string) => Number(sid.split(':')[1])

/** Each daemon adds its own `log`. */
export function createNodeEnvironment({ sim, node, locks, watchdog, power }: NodeParts): Omit<HaEnvironment, 'log'> {
  let uidCount = 0
  const now = () => Math.floor(sim.clock.now())
  const quorate = () => power.isOn && isRunning(node) && isQuorate(sim, node)
  const takeLock = (name: string) =>
    quorate() && locks.of(node).take(name, node.name, sim.clock.now(), locks.watchedSince(node))
  const releaseLock = (name: string) => quorate() && locks.of(node).release(name, node.name)

  // After a boot the manager does not know its old lock, and waits like the others until that has expired. The member
  // with the lowest id decides this, and counts from its own return.
  const managerId = `${node.name} ${sim.clock.now()}`
  function takeManagerLock(): boolean {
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
    steal(sid, target) {
      const guest = findGuest(sid)
      if (guest) moveGuest(sim, getVisibleConfig(node), guest, target)
    },
    unlock: (sid) => void delete findGuest(sid)?.lock,
    runningGuests: () => (runsPve9({ sim, node }) ? findRunningGuests(sim, node) : new Map()),
    isRunning(sid) {
      const process = node.processes.get(parseVmid(sid))
      const isOnlyBackedUp = process?.qmpstatus === 'prelaunch' && findGuest(sid)?.lock === 'backup'
      return process !== undefined && !isOnlyBackedUp
    },
    act: async (sid, action) => (power.isOn ? runTask(sim, node, parseVmid(sid), action) : false),
    notify: (what, name) => emit(sim, { kind: 'fencing', node, fenced: name, acknowledged: what === 'fenced' }),
    uid() {
      uidCount += 1
      const hash = sha1Hex(`${node.name} ${sim.clock.now()} ${uidCount}`)
      return Buffer.from(hash, 'hex').toString('base64').slice(0, 22)
    },
  }
}

/** Returns the node of each running guest by its sid. As in Proxmox, a paused VM does not count. */
function findRunningGuests(sim: SimCluster, node: SimNode): Map<string, string> {
  const nodesByName = new Map(clusterNodes(sim, node).map((member) => [member.name, member]))
  const running = new Map<string, string>()
  for (const guest of getVisibleConfig(node).guests.values()) {
    const process = nodesByName.get(guest.node)?.processes.get(guest.vmid)
    if (process?.qmpstatus === 'running') running.set(formatSid(guest), guest.node)
  }
  return running
}

function readSettings({ options, guests }: ReturnType<typeof getVisibleConfig>): HaSettings {
  const policy = /shutdown_policy=(\w+)/.exec(String(options.ha ?? ''))?.[1] as ShutdownPolicy | undefined
  const crs = String(options.crs ?? '')
  const settings: HaSettings = {
    shutdownPolicy: policy ?? 'conditional',
    rebalanceOnStart: /ha-rebalance-on-start=1/.test(crs),
  }
  if (options.max_workers) settings.maxWorkers = Number(options.max_workers)
  if (!/(?:^|,)ha=(?:static|dynamic)/.test(crs)) return settings

  // Proxmox weighs CPU and memory. The configured memory is enough to choose otherwise than `basic` does.
  const loadOf = (node: string): number =>
    [...guests.values()]
      .filter((guest) => guest.node === node)
      .reduce((sum, { keys }) => sum + (Number(keys.memory) || 512), 0)
  return { ...settings, loadOf }
}

/** Resolves with whether the task succeeded. */
function runTask(sim: SimCluster, node: SimNode, vmid: number, action: GuestAction): Promise<boolean> {
  const guest = getVisibleConfig(node).guests.get(vmid)
  if (!guest) return Promise.resolve(false)

  const makeTask = guest.type === 'lxc' ? containerTask : vmTask
  const [type, run] = makeTask({ sim, node }, vmid, action)
  return new Promise((resolve) => {
    startTask(sim, node, { type, id: String(vmid), user: 'root@pam', tag: 'pve-ha-lrm' }, async (task) => {
      try {
        await run(task)
        resolve(true)
      } catch (error) {
        resolve(false)
        throw error
      }
    })
  })
}

function vmTask(place: NodeContext, vmid: number, action: GuestAction): [type: string, run: TaskRun] {
  if (action.do === 'start') return ['qmstart', startWorker(place, vmid)]
  if (action.do === 'migrate') {
    return ['qmigrate', migrateWorker(place, vmid, nodeByName(place.sim, action.target)!, { withLocalDisks: true })]
  }
  const { timeoutSeconds } = action
  if (timeoutSeconds === 0) return ['qmstop', stopWorker(place, vmid)]
  return ['qmshutdown', shutdownWorker(place, vmid, { timeoutSeconds, force: true })]
}

/** HA first stops a container that it migrates. */
function containerTask(place: NodeContext, vmid: number, action: GuestAction): [type: string, run: TaskRun] {
  if (action.do === 'start') return ['vzstart', containerStart(place, vmid)]
  if (action.do === 'migrate') {
    return ['vzmigrate', containerMigration(place, vmid, nodeByName(place.sim, action.target)!)]
  }
  const { timeoutSeconds } = action
  if (timeoutSeconds === 0) return ['vzstop', containerStop(place, vmid)]
  return ['vzshutdown', containerShutdown(place, vmid, { timeoutSeconds, force: true })]
}
