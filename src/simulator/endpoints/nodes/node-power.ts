/**
 * Power and network of simulated nodes: power loss, boot, shutdown and network cuts, and how corosync and pmxcfs react.
 * Durations are measured in test/recordings/trace-*.json.gz.
 *
 * Corosync decides which nodes are members, and pmxcfs is the shared file system /etc/pve. A node's real state
 * (`power`, `network`) changes at once, but the cluster's view of it (`member`) follows only after corosync's timeouts.
 * So for seven seconds after a power cut, the others still list the node as online. An orderly shutdown is noticed as
 * soon as the node halts.
 *
 * A node that loses its network keeps running, and answers from a frozen copy of /etc/pve. The timers of a boot or
 * shutdown check that the node is still in the same boot, because its power may have been cut meanwhile.
 */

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
import { clusterNodes, emit, isQuorate, isRunning, type SimCluster, type SimNode } from '../../model/model.ts'
import { bootNewestKernel, endAbandonedDpkg } from '../../model/packages.ts'
import { rememberGuests, rememberNode, rememberTasks } from '../../model/stats.ts'
import { isUpsEmpty } from '../../model/ups.ts'
import { killTasks } from '../../system/tasks.ts'
import { startGuestsAtBoot, stopGuestsAtShutdown } from '../guests/node-guests.ts'

const SECONDS = {
  /** Until the other nodes show a lost node as offline: corosync's token and consensus timeouts. */
  token: 7,
  /** From the start of corosync, or the return of its network, until it has joined. */
  join: 2,
  /** A shutdown without guests, from the API call until the node is off. */
  halt: 14,
  /** From the halt of a reboot until the next boot begins. */
  reboot: 10,
  /** pveproxy's unit waits up to 80 seconds for quorum. Measured once, on a node that stayed alone. */
  proxyWithoutQuorum: 84,
}

/** Power loss: guests and tasks end at once, and other nodes notice it only by timeouts. */
export function cutPower(sim: SimCluster, node: SimNode) {
  if (node.power === 'off') return
  switchOff(sim, node, 'cut')
  noticeLater(sim, node)
}

function switchOff(sim: SimCluster, node: SimNode, cause: 'shutdown' | 'cut') {
  updateJournal({ sim, node })
  if (node.network === 'up' && cause === 'cut' && node.power !== 'stopping') rememberGuests(sim, node)
  if (node.network === 'up') rememberTasks(node)

  node.power = 'off'
  node.offBy = cause
  delete node.bootAwaits
  delete node.isProxyStopped
  for (const vmid of node.processes.keys()) emit(sim, { kind: 'guest', node, vmid, change: 'lost-with-node' })
  node.processes.clear()
  if (node.lvmHang) node.lvmHang.until = 0
  endAbandonedDpkg(node)
  killTasks(sim, node)
  emit(sim, { kind: 'power', node })
}

/** A reset by the watchdog: like a power loss, but the node boots again. */
export function resetNode(sim: SimCluster, node: SimNode) {
  logWatchdogExpiry({ sim, node })
  emit(sim, { kind: 'watchdog-reset', node })
  cutPower(sim, node)
  powerOn(sim, node)
}

/** Corosync on all nodes notices the loss only after its timeouts. */
function noticeLater(sim: SimCluster, node: SimNode) {
  sim.clock.after(SECONDS.token, () => updateMembership(sim, node))
}

/** Decides which nodes corosync counts as online: those that run and have a network. */
function updateMembership(sim: SimCluster, node: SimNode) {
  const isMember = isRunning(node) && node.network === 'up'
  const isIsolated = isRunning(node) && node.network === 'cut' && node.config.corosync !== undefined
  if (isMember === node.member && isIsolated === node.isolated) return

  logMembershipChange(sim, node, () => {
    node.member = isMember
    node.isolated = isIsolated
    if (isMember) delete node.frozen
  })
  emit(sim, { kind: 'membership', node })
}

export function powerOn(sim: SimCluster, node: SimNode) {
  if (node.power !== 'off' || node.staysOff || isUpsEmpty(sim.ups)) return

  node.power = 'booting'
  delete node.offBy
  node.bootedAt = sim.clock.now()
  node.services.clear()
  if (node.qdeviceFault === 'ended') delete node.qdeviceFault
  // chrony sets the clock when it starts.
  delete node.clockAhead
  bootNewestKernel(node)
  if (node.cardHangsSince !== undefined) reconnect(sim, node)
  logKernelStart({ sim, node })
  emit(sim, { kind: 'power', node })

  runBootSteps(sim, node, listBootSteps(sim, node))
}

interface BootStep {
  /** From the step before. While this is `Infinity`, it is asked again every second. */
  delaySeconds(): number
  run?(): void
}

function listBootSteps(sim: SimCluster, node: SimNode): BootStep[] {
  const gap = (stage: keyof BootGaps): number =>
    node.bootGaps?.[stage] ?? sim.bootGaps?.[stage] ?? DEFAULT_BOOT_GAPS[stage]
  const secondsUntilSystem = (): number => Math.max(0, gap('vote') - SECONDS.join)

  function startSystem(): void {
    node.power = 'on'
    node.bootAwaits = 'api'
    logServicesStart({ sim, node }, sim.clock.now())
    if (node.config.corosync && node.network === 'cut') freeze(sim, node)
    node.isolated = node.config.corosync !== undefined
    emit(sim, { kind: 'power', node })
  }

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
    // No task shows the node's delay: systemd sleeps before it calls `startall`.
    { delaySeconds: () => gap('startall') + (node.startallDelaySeconds ?? 0), run: startGuests },
  ]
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

/** Somebody pulls the cable. */
export function cutNetwork(sim: SimCluster, node: SimNode) {
  if (node.network === 'cut') return
  writeLog({ sim, node }, LINK_DOWN)
  disconnect(sim, node)
}

/** What follows from a lost network, whatever its cause. */
export function disconnect(sim: SimCluster, node: SimNode) {
  rememberNode(sim, node)

  node.network = 'cut'
  if (isRunning(node) && node.config.corosync) freeze(sim, node)
  emit(sim, { kind: 'network', node })
  noticeLater(sim, node)
}

/** Without quorum pmxcfs goes on showing its last data. */
function freeze(sim: SimCluster, node: SimNode) {
  if (node.frozen) return

  const frozen = structuredClone(node.config)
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

/** An orderly shutdown or reboot: guests are shut down first, or stopped after their time limit. */
export function shutDown(sim: SimCluster, node: SimNode, command: ShutdownCommand, origin: ShutdownOrigin = 'api') {
  if (node.power !== 'on') return

  logShutdownRequest({ sim, node }, command, origin)
  node.power = 'stopping'
  // pvestatd ends first, so the other nodes keep its last data.
  if (node.network === 'up') rememberGuests(sim, node)
  emit(sim, { kind: 'power', node })

  void stopServices(sim, node, command)
}

/** systemd stops the guests without HA first, and then the LRM, which handles the others. */
async function stopServices(sim: SimCluster, node: SimNode, command: ShutdownCommand) {
  const { bootedAt } = node
  const startedAt = sim.clock.now()
  const isStillStopping = () => node.power === 'stopping' && node.bootedAt === bootedAt

  await stopGuestsAtShutdown({ sim, node })
  if (isStillStopping()) await sim.ha?.leave(node, command)

  sim.clock.at(Math.max(sim.clock.now() + 1, startedAt + SECONDS.halt), () => {
    if (!isStillStopping()) return
    if (!sim.secondsOnWithoutProxy) return halt(sim, node, command)

    node.isProxyStopped = true
    emit(sim, { kind: 'proxy', node })
    sim.clock.after(sim.secondsOnWithoutProxy, () => {
      if (isStillStopping()) halt(sim, node, command)
    })
  })
}

function halt(sim: SimCluster, node: SimNode, command: ShutdownCommand) {
  logHalt({ sim, node }, command)
  switchOff(sim, node, 'shutdown')
  updateMembership(sim, node)
  if (command === 'reboot') sim.clock.after(SECONDS.reboot, () => powerOn(sim, node))
}
