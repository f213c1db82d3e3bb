/**
 * Simulates a node losing power, booting, shutting down, or losing and regaining its network, and how the rest of the
 * Proxmox cluster reacts. The durations were measured in `test/recordings/trace-*.json.gz`.
 *
 * A node's real state (`power`, `network`) changes immediately, but the cluster's view of it (`member`) only follows
 * after the timeouts of corosync, the membership service. So the other nodes still list a node as online for seven
 * seconds after a power cut, whereas they notice a clean shutdown as soon as the node halts.
 *
 * A node that loses its network keeps running, and responds from a frozen copy of the shared `/etc/pve`.
 *
 * Boots and shutdowns run on timers. Since the power may be cut in the meantime, these check that the node is still in
 * the same boot (`bootedAt`) before they continue.
 *
 * The parameter `cause` is the request that switches a node, to which any harm is attributed. Injected faults omit it.
 */

import { noteAddressesAtStop } from '../../harm/addresses.ts'
import {
  findPowerCause,
  isBreakable,
  listDependentTasks,
  noteKilledTasks,
  notePowerChange,
  noteWatchdogReset,
  trackQuorum,
} from '../../harm/nodes.ts'
import { noteReplicasAtHalt } from '../../harm/replicas.ts'
import { logMembershipChange } from '../../logs/corosync-messages.ts'
import { updateJournal, writeLog } from '../../logs/journal.ts'
import { LINK_DOWN, LINK_UP } from '../../logs/kernel-messages.ts'
import {
  logHalt,
  logKernelStart,
  logServicesStart,
  logShutdownRequest,
  logWatchdogExpiry,
  type ShutdownCommand,
  type ShutdownOrigin,
} from '../../logs/system-messages.ts'
import { type BootGaps, DEFAULT_BOOT_GAPS } from '../../model/boot.ts'
import { guestsOn } from '../../model/guests.ts'
import type { Cause } from '../../model/harm.ts'
import { clusterNodes, emit, isQuorate, isRunning, type SimCluster, type SimNode } from '../../model/model.ts'
import { bootNewestKernel, endAbandonedDpkg } from '../../model/packages.ts'
import { rememberGuests, rememberNode, rememberTasks } from '../../model/stats.ts'
import { isUpsEmpty } from '../../model/ups.ts'
import { killTasks, stopTask } from '../../system/tasks.ts'
import { startGuestsAtBoot, stopGuestsAtShutdown } from '../guests/node-guests.ts'

const SECONDS = {
  /** Until the other nodes show a lost node as offline: corosync's token timeout plus its consensus timeout. */
  token: 7,
  /** From when corosync starts, or its network returns, until the node has joined the cluster. */
  join: 2,
  /** From the API request until the node is off, for a shutdown without guests. */
  halt: 14,
  /** During a reboot, from the halt until the next boot begins. */
  reboot: 10,
  /**
   * How long a boot without quorum delays the API. The `pveproxy` unit waits for up to 80 seconds, and we measured this
   * value once, on a node that stayed alone.
   */
  proxyWithoutQuorum: 84,
}

/** Simulates a power loss. Guests and tasks end immediately, but the other nodes only notice after a timeout. */
export function cutPower(sim: SimCluster, node: SimNode, cause?: Cause) {
  if (node.power === 'off') return
  notePowerChange(node, cause)
  switchOff(sim, node, 'cut')
  scheduleMembershipUpdate(sim, node)
}

function switchOff(sim: SimCluster, node: SimNode, how: 'shutdown' | 'cut') {
  noteKilledTasks(sim, node, listDependentTasks(sim, node))
  noteReplicasAtHalt(sim, node, how)
  for (const guest of guestsOn(node.config, node)) {
    if (node.processes.has(guest.vmid)) noteAddressesAtStop({ sim, node }, guest)
  }

  updateJournal({ sim, node })
  // Save the last statistics and tasks, which the other nodes keep showing. A shutdown saves the statistics earlier.
  if (node.network === 'up' && how === 'cut' && node.power !== 'stopping') rememberGuests(sim, node)
  if (node.network === 'up') rememberTasks(node)

  node.power = 'off'
  node.offBy = how
  delete node.bootAwaits
  delete node.isProxyStopped
  for (const vmid of node.processes.keys()) emit(sim, { kind: 'guest', node, vmid, change: 'lost-with-node' })
  node.processes.clear()
  // Release anything that is stuck: blocked LVM commands, and an upgrade that is waiting at a question.
  if (node.lvmHang) node.lvmHang.until = 0
  endAbandonedDpkg(node)
  killTasks(sim, node)
  emit(sim, { kind: 'power', node })
}

/** Simulates a reset by the watchdog, which is like a power loss followed by a boot. */
export function resetNode(sim: SimCluster, node: SimNode) {
  logWatchdogExpiry({ sim, node })
  noteWatchdogReset(sim, node)
  emit(sim, { kind: 'watchdog-reset', node })
  cutPower(sim, node)
  powerOn(sim, node)
}

/** Updates the node's membership once corosync's timeouts have passed. */
function scheduleMembershipUpdate(sim: SimCluster, node: SimNode) {
  sim.clock.after(SECONDS.token, () => updateMembership(sim, node))
}

/**
 * Updates corosync's view of the node. It is a member if it is running and connected, and isolated if it is running but
 * cut off from its cluster.
 */
function updateMembership(sim: SimCluster, node: SimNode) {
  const isMember = isRunning(node) && canJoin(node)
  const isIsolated = isRunning(node) && !canJoin(node) && node.config.corosync !== undefined
  if (isMember === node.member && isIsolated === node.isolated) return

  function applyMembership(): void {
    node.member = isMember
    node.isolated = isIsolated
    if (isMember) delete node.frozen
  }
  trackQuorum(sim, node, () => logMembershipChange(sim, node, applyMembership))
  emit(sim, { kind: 'membership', node })
}

const canJoin = (node: SimNode): boolean => node.network === 'up' && !node.lacksCorosync

/** Starts corosync on a node that has booted without it, so that the node joins its cluster again. */
export function startCorosync(sim: SimCluster, node: SimNode) {
  if (!node.lacksCorosync) return
  delete node.lacksCorosync
  sim.clock.after(SECONDS.join, () => updateMembership(sim, node))
}

/** Boots the node. Does nothing unless it is off, able to start (no `staysOff` fault), and its UPS isn't empty. */
export function powerOn(sim: SimCluster, node: SimNode, cause?: Cause) {
  if (node.power !== 'off' || node.staysOff || isUpsEmpty(sim.ups)) return

  notePowerChange(node, cause)
  node.power = 'booting'
  delete node.offBy
  node.bootedAt = sim.clock.now()
  // Reset what a reboot fixes: stopped services, and a QDevice service that has exited.
  node.services.clear()
  if (node.qdeviceFault === 'ended') delete node.qdeviceFault
  // chrony corrects the clock when it starts.
  delete node.clockAhead
  bootNewestKernel(node)
  // A reboot also fixes a hung network card.
  if (node.cardHangsSince !== undefined) reconnect(sim, node)
  logKernelStart({ sim, node })
  emit(sim, { kind: 'power', node })

  runBootSteps(sim, node, listBootSteps(sim, node))
}

interface BootStep {
  /** Returns the seconds to wait after the previous step. While it returns `Infinity`, we ask again every second. */
  delaySeconds(): number
  run?(): void
}

/**
 * Returns the steps of a boot: the system starts, joins the cluster (`vote`), and then starts its API, its HA daemon
 * and its guests. The gaps between these stages can be overridden per node or per cluster.
 *
 * By default, the node joins 12 seconds after power-on, and the next stages follow after 17, 8 and 6 more seconds.
 * Meanwhile, `node.bootAwaits` names the stage that comes next.
 */
function listBootSteps(sim: SimCluster, node: SimNode): BootStep[] {
  const gap = (stage: keyof BootGaps): number =>
    node.bootGaps?.[stage] ?? sim.bootGaps?.[stage] ?? DEFAULT_BOOT_GAPS[stage]
  const secondsUntilSystem = (): number => Math.max(0, gap('vote') - SECONDS.join)

  function startSystem(): void {
    node.power = 'on'
    node.bootAwaits = 'api'
    logServicesStart({ sim, node }, sim.clock.now())
    if (node.config.corosync && !canJoin(node)) freeze(sim, node)
    // A cluster's node counts as isolated until the next step lets it join.
    node.isolated = node.config.corosync !== undefined
    emit(sim, { kind: 'power', node })
  }

  /** Returns whether the API server (`pveproxy`) is still waiting for quorum. */
  function isProxyHeldBack(): boolean {
    const hasWaitedEnough = sim.clock.now() >= node.bootedAt + secondsUntilSystem() + SECONDS.proxyWithoutQuorum
    return sim.proxyAwaitsQuorum === true && !hasWaitedEnough && !isQuorate(sim, node)
  }

  function startApi(): void {
    node.bootAwaits = 'ha'
    emit(sim, { kind: 'proxy', node })
  }

  function startHa(): void {
    node.bootAwaits = 'startall'
    emit(sim, { kind: 'lrm-start', node })
  }

  function startGuests(): void {
    delete node.bootAwaits
    startGuestsAtBoot({ sim, node })
  }

  return [
    { delaySeconds: secondsUntilSystem, run: startSystem },
    { delaySeconds: () => Math.min(gap('vote'), SECONDS.join), run: () => updateMembership(sim, node) },
    { delaySeconds: () => gap('api') },
    { delaySeconds: () => (isProxyHeldBack() ? Number.POSITIVE_INFINITY : 0), run: startApi },
    { delaySeconds: () => gap('ha'), run: startHa },
    // The node's `startall` delay isn't part of any task, because systemd sleeps before it calls `startall`.
    { delaySeconds: () => gap('startall') + (node.startallDelaySeconds ?? 0), run: startGuests },
  ]
}

/** The index in `listBootSteps` from which a boot continues, by the stage that it is waiting for. */
const firstStepByStage = { api: 1, ha: 4, startall: 5 }

/** Restarts the timers of a node that was saved while it was booting, or before corosync had noticed a change. */
export function resumeNode(sim: SimCluster, node: SimNode): void {
  const steps = listBootSteps(sim, node)
  if (node.power === 'booting') runBootSteps(sim, node, steps)
  else if (node.bootAwaits) runBootSteps(sim, node, steps.slice(firstStepByStage[node.bootAwaits]))

  if (node.member !== (isRunning(node) && node.network === 'up')) scheduleMembershipUpdate(sim, node)
}

function runBootSteps(sim: SimCluster, node: SimNode, steps: readonly BootStep[]): void {
  const [step, ...laterSteps] = steps
  if (!step) return

  const { bootedAt } = node
  const delaySeconds = step.delaySeconds()
  const isHeld = !Number.isFinite(delaySeconds)
  sim.clock.after(isHeld ? 1 : delaySeconds, () => {
    const isInterrupted = node.power === 'off' || node.power === 'stopping' || node.bootedAt !== bootedAt
    if (isInterrupted) return
    if (isHeld) return runBootSteps(sim, node, steps)

    step.run?.()
    runBootSteps(sim, node, laterSteps)
  })
}

/** Simulates pulling the node's network cable. */
export function cutNetwork(sim: SimCluster, node: SimNode) {
  if (node.network === 'cut') return
  writeLog({ sim, node }, LINK_DOWN)
  disconnect(sim, node)
}

/** Applies the effects of losing the network, whatever the cause. */
export function disconnect(sim: SimCluster, node: SimNode) {
  rememberNode(sim, node)

  node.network = 'cut'
  if (isRunning(node) && node.config.corosync) freeze(sim, node)
  emit(sim, { kind: 'network', node })
  scheduleMembershipUpdate(sim, node)
}

/** Gives the node its own copy of `/etc/pve`, since without quorum it keeps seeing the last data that it had. */
function freeze(sim: SimCluster, node: SimNode) {
  if (node.frozen) return

  const frozen = structuredClone(node.config)
  // From this node's point of view, it is the other nodes that go offline, so keep only their last statistics.
  for (const other of clusterNodes(sim, node)) if (other !== node) rememberNode(sim, other, frozen)
  frozen.lastSeen = new Map([...frozen.lastSeen].filter(([, seen]) => seen.node !== node.name))
  node.frozen = frozen
}

export function healNetwork(sim: SimCluster, node: SimNode) {
  if (node.network === 'up') return
  writeLog({ sim, node }, LINK_UP)
  reconnect(sim, node)
  sim.clock.after(SECONDS.join, () => updateMembership(sim, node))
}

function reconnect(sim: SimCluster, node: SimNode) {
  node.network = 'up'
  delete node.cardHangsSince
  delete node.isSplit
  emit(sim, { kind: 'network', node })
}

/** Starts a clean shutdown or reboot. Guests are shut down first, and killed if they exceed their timeout. */
export function shutDown(
  sim: SimCluster,
  node: SimNode,
  command: ShutdownCommand,
  origin: ShutdownOrigin = 'api',
  cause?: Cause,
) {
  if (node.power !== 'on') return

  notePowerChange(node, cause)
  logShutdownRequest({ sim, node }, command, origin)
  node.power = 'stopping'
  // The status daemon `pvestatd` stops first, so the other nodes keep showing its last data.
  if (node.network === 'up') rememberGuests(sim, node)
  emit(sim, { kind: 'power', node })

  void stopServices(sim, node, command)
}

/**
 * Runs the shutdown in systemd's order: first the guests that aren't under HA, then the HA daemons, which take care of
 * the remaining guests. Finally, it interrupts the tasks that are still running, and halts the node.
 */
async function stopServices(sim: SimCluster, node: SimNode, command: ShutdownCommand) {
  const { bootedAt } = node
  const startedAt = sim.clock.now()
  const isStillStopping = () => node.power === 'stopping' && node.bootedAt === bootedAt

  await stopGuestsAtShutdown({ sim, node })
  if (isStillStopping()) await sim.ha?.leave(node, command)

  const haltAt = Math.max(sim.clock.now() + 1, startedAt + SECONDS.halt)
  await sim.clock.sleep(haltAt - 1 - sim.clock.now())
  if (isStillStopping()) interruptTasks(sim, node)

  sim.clock.at(haltAt, () => {
    if (!isStillStopping()) return
    // If this option is set, the node stays on for that long after its API has stopped.
    if (!sim.secondsOnWithoutProxy) return halt(sim, node, command)

    node.isProxyStopped = true
    emit(sim, { kind: 'proxy', node })
    sim.clock.after(sim.secondsOnWithoutProxy, () => {
      if (isStillStopping()) halt(sim, node, command)
    })
  })
}

/** Sends the node's tasks a signal, as systemd does when it stops `pvedaemon`. Each task can still clean up. */
function interruptTasks(sim: SimCluster, node: SimNode): void {
  const tasks = node.tasks.filter(isBreakable)
  noteKilledTasks(sim, node, tasks)
  for (const task of tasks) stopTask(task)
}

function halt(sim: SimCluster, node: SimNode, command: ShutdownCommand) {
  logHalt({ sim, node }, command)
  switchOff(sim, node, 'shutdown')
  updateMembership(sim, node)
  if (command === 'reboot') sim.clock.after(SECONDS.reboot, () => powerOn(sim, node, findPowerCause(node)))
}
