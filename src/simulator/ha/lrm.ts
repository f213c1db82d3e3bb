/**
 * Simulates `pve-ha-lrm`, the local resource manager (LRM) daemon that runs on every node. It starts, stops and moves
 * the node's HA guests ("services") as the cluster's HA master requests, but only while it holds the node's agent lock.
 *
 * The lock and the watchdog together prevent a guest from running twice. An LRM that loses quorum can renew neither, so
 * its node is reset after 60 s, before the master can acquire the lock at 120 s. An idle LRM holds neither, so its node
 * isn't reset.
 *
 * `state` says whether the daemon holds the lock. `mode` tells the master what the node intends to do. For example,
 * `restart` makes the master freeze the services instead of recovering them on other nodes.
 */
import type { HaLrmStatus, HaService } from '../model/ha.ts'
import { isMaintenanceRequested } from './commands.ts'
import { isDisarmed } from './disarm.ts'
import type { HaEnvironment, ShutdownPolicy } from './environment.ts'
import { createWork } from './work.ts'

type LrmState = 'wait_for_agent_lock' | 'active' | 'lost_agent_lock' | 'maintenance'
type LrmMode = 'active' | 'restart' | 'shutdown' | 'maintenance' | 'disarm'
/** Why the daemon is exiting. `restart` means that only the daemon restarts, for example after a package update. */
export type ExitReason = 'shutdown' | 'reboot' | 'restart'

/** An LRM without services releases its lock after this many rounds (10 minutes). */
const IDLE_ROUNDS = 60

export interface Lrm {
  readonly state: LrmState
  readonly mode: LrmMode
  /** Runs one round, and returns `false` once the daemon has exited. */
  round(): boolean
  /** Asks the daemon to exit. It may need several more rounds to stop or hand over its services first. */
  leave(reason: ExitReason): void
}

export function createLrm(env: HaEnvironment): Lrm {
  let state: LrmState = 'wait_for_agent_lock'
  let mode: LrmMode = 'active'
  let exitReason: ExitReason | undefined
  let idleRounds = 0
  // The queue of starts, stops and moves. `work.open()` is the number that are waiting or running.
  const work = createWork(env, () => writeStatus())

  const allServices = () => Object.entries(env.config().manager.service_status ?? {})
  const localServices = () => allServices().filter(([, service]) => service.node === env.node)
  const hasServices = () => allServices().some(([, service]) => needsAgent(service, env.node))
  const isIdle = () => !hasServices() && work.open() === 0
  const mayWork = () => env.quorate() && env.config().manager.node_status[env.node] !== 'fence'

  function enter(next: LrmState) {
    if (next === state) return
    if (next === 'lost_agent_lock' && !env.quorate()) {
      // The real message also lacks the closing quote.
      env.log('err', `lost lock 'ha_agent_${env.node}_lock - cfs lock update failed - Permission denied`)
    }
    env.log('info', `status change ${state} => ${next}`)
    state = next
    idleRounds = 0
  }

  function releaseLock() {
    env.releaseAgentLock()
    env.closeWatchdog('lrm')
  }

  function releaseAndWait() {
    releaseLock()
    enter('wait_for_agent_lock')
  }

  function updateMode() {
    const { manager } = env.config()
    if (isMaintenanceRequested(manager, env.node)) mode = 'maintenance'
    else if (exitReason === undefined) mode = isDisarmed(manager) ? 'disarm' : 'active'
  }

  /** Acquires, renews or releases the agent lock, and processes the services if the lock is held. */
  function updateState() {
    // Without the lock, try to acquire it only if there are services to manage.
    if (state === 'wait_for_agent_lock' || state === 'lost_agent_lock') {
      const wantsLock = mayWork() && mode !== 'disarm' && hasServices()
      if (!wantsLock || !env.takeAgentLock(env.node)) return
      enter(mode === 'maintenance' ? 'maintenance' : 'active')
    }

    if (state === 'active' && mode === 'maintenance') enter('maintenance')
    // A node in maintenance releases its lock and watchdog as soon as it has no active services or requests left.
    if (state === 'maintenance' && isIdle() && mode !== 'active') {
      return mode === 'maintenance' ? releaseLock() : releaseAndWait()
    }

    // Renew the lock. That fails without quorum, or once the master has begun to fence this node.
    if (!mayWork() || !env.takeAgentLock(env.node)) return enter('lost_agent_lock')
    if (state === 'maintenance' && mode !== 'maintenance') enter('active')
    processServices()
  }

  function processServices() {
    env.touchWatchdog('lrm')

    // When exiting or disarming, only finish the queued requests. Otherwise, also queue new ones.
    const isExiting = exitReason !== undefined && mode !== 'maintenance'
    if (isExiting || mode === 'disarm') work.proceed()
    else work.round(localServices())

    // Even a stopped service keeps the LRM active, and therefore keeps the watchdog open.
    idleRounds = isIdle() && localServices().length === 0 ? idleRounds + 1 : 0
    if (idleRounds >= IDLE_ROUNDS || (mode === 'disarm' && work.open() === 0)) releaseAndWait()
  }

  /**
   * Returns whether the daemon has been asked to exit and can do so, because its services are stopped, frozen or moved.
   */
  function canExit() {
    if (exitReason === undefined) return false
    // Without the lock, the LRM stops nothing. Frozen guests therefore keep running until their node powers off.
    if (state === 'wait_for_agent_lock') return true
    // If there are active services, keep the watchdog open so that it resets the node.
    if (state === 'lost_agent_lock') return !hasServices()

    if (work.open() > 0) return false
    if (mode === 'restart' || mode === 'maintenance') return !hasServices()
    return localServices().every(([sid]) => !env.isRunning(sid))
  }

  function writeStatus() {
    if (!env.quorate()) return
    const status: HaLrmStatus = { mode, state, timestamp: env.now(), results: work.results() }
    env.config().lrm.set(env.node, status)
  }

  return {
    get state() {
      return state
    },
    get mode() {
      return mode
    },
    round() {
      updateMode()
      updateState()
      writeStatus()
      if (!canExit()) return true

      releaseLock()
      env.log('info', 'server stopped')
      return false
    },
    leave(reason) {
      exitReason = reason
      const { shutdownPolicy } = env.settings()
      if (reason !== 'restart') env.log('info', `got shutdown request with shutdown policy '${shutdownPolicy}'`)
      if (!isMaintenanceRequested(env.config().manager, env.node)) mode = chooseShutdownMode(reason, shutdownPolicy)

      const stopsServices = reason !== 'restart' && mode !== 'maintenance'
      if (stopsServices) for (const [sid] of localServices()) work.stop(sid)

      // Publish the new mode right away instead of in the next round.
      const status = env.config().lrm.get(env.node)
      if (env.quorate() && status) env.config().lrm.set(env.node, { ...status, mode })
    },
  }
}

/**
 * Returns the mode to report while exiting. The default policy, `conditional`, freezes the services only for a reboot.
 */
function chooseShutdownMode(reason: ExitReason, policy: ShutdownPolicy): LrmMode {
  if (reason === 'restart') return 'restart'
  if (policy === 'migrate') return 'maintenance'
  if (policy === 'freeze') return 'restart'
  if (policy === 'failover') return 'shutdown'
  return reason === 'reboot' ? 'restart' : 'shutdown'
}

const INACTIVE_STATES = new Set(['stopped', 'freeze', 'error'])

/** Returns whether the node's LRM has work to do for a service, which must be active and on or moving to that node. */
export const needsAgent = ({ state, node, target }: HaService, lrmNode: string) =>
  !INACTIVE_STATES.has(state) && (node === lrmNode || target === lrmNode)
