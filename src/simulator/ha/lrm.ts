/**
 * The local resource manager (pve-ha-lrm) of one node: starts, stops and moves the node's services as the CRM's status
 * requests it, while it has the node's agent lock.
 *
 * The CRM is the cluster-wide manager of high availability, and a service is a guest that it manages. The lock and the
 * watchdog together keep a guest from running twice. An LRM that loses quorum can renew neither, so its node is reset
 * after 60 s, before the CRM can take the lock at 120 s. An idle LRM holds neither, so its node is not reset.
 *
 * `state` says whether the daemon has the lock. `mode` tells the CRM what the node intends: for example, `restart`
 * makes it freeze the services instead of recovering them elsewhere.
 */
import type { HaLrmStatus, HaService } from '../model/ha.ts'
import { isMaintenanceRequested } from './commands.ts'
import { isDisarmed } from './disarm.ts'
import type { HaEnvironment, ShutdownPolicy } from './environment.ts'
import { createWork } from './work.ts'

type LrmState = 'wait_for_agent_lock' | 'active' | 'lost_agent_lock' | 'maintenance'
type LrmMode = 'active' | 'restart' | 'shutdown' | 'maintenance' | 'disarm'
/** Why the daemon ends. `restart`: only the daemon, such as after an update of its package. */
export type ExitReason = 'shutdown' | 'reboot' | 'restart'

/** An LRM without services releases its lock after this many rounds (10 minutes). */
const IDLE_ROUNDS = 60

export interface Lrm {
  readonly state: LrmState
  readonly mode: LrmMode
  /** Runs one round, and returns whether the daemon still runs. It ends some rounds after `leave`. */
  round(): boolean
  leave(how: ExitReason): void
}

export function createLrm(env: HaEnvironment): Lrm {
  let state: LrmState = 'wait_for_agent_lock'
  let mode: LrmMode = 'active'
  let leaving: ExitReason | undefined
  let idleRounds = 0
  const work = createWork(env, () => writeStatus())

  const allServices = () => Object.entries(env.config().manager.service_status ?? {})
  const ownServices = () => allServices().filter(([, service]) => service.node === env.node)
  const hasServices = () => allServices().some(([, service]) => needsAgent(service, env.node))
  const isIdle = () => !hasServices() && work.open() === 0
  const mayWork = () => env.quorate() && env.config().manager.node_status[env.node] !== 'fence'

  function enter(next: LrmState) {
    if (next === state) return
    if (next === 'lost_agent_lock' && !env.quorate()) {
      // The quote is not closed in Proxmox either.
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
    else if (leaving === undefined) mode = isDisarmed(manager) ? 'disarm' : 'active'
  }

  function updateState() {
    if (state === 'wait_for_agent_lock' || state === 'lost_agent_lock') {
      const wantsLock = mayWork() && mode !== 'disarm' && hasServices()
      if (!wantsLock || !env.takeAgentLock(env.node)) return
      enter(mode === 'maintenance' ? 'maintenance' : 'active')
    }

    if (state === 'active' && mode === 'maintenance') enter('maintenance')
    if (state === 'maintenance' && isIdle() && mode !== 'active') {
      return mode === 'maintenance' ? releaseLock() : releaseAndWait()
    }

    if (!mayWork() || !env.takeAgentLock(env.node)) return enter('lost_agent_lock')
    if (state === 'maintenance' && mode !== 'maintenance') enter('active')
    processServices()
  }

  function processServices() {
    env.touchWatchdog('lrm')

    const isEnding = leaving !== undefined && mode !== 'maintenance'
    if (isEnding || mode === 'disarm') work.proceed()
    else work.round(ownServices())

    // A stopped service also keeps the LRM active, and with it the watchdog.
    idleRounds = isIdle() && ownServices().length === 0 ? idleRounds + 1 : 0
    if (idleRounds >= IDLE_ROUNDS || (mode === 'disarm' && work.open() === 0)) releaseAndWait()
  }

  /** Whether all services are stopped, frozen or moved, so that the daemon can end. */
  function canEnd() {
    if (leaving === undefined) return false
    // Without the lock it stops nothing. So guests that are frozen run until their node goes off.
    if (state === 'wait_for_agent_lock') return true
    // With active services it keeps its watchdog, which then resets the node.
    if (state === 'lost_agent_lock') return !hasServices()

    if (work.open() > 0) return false
    if (mode === 'restart' || mode === 'maintenance') return !hasServices()
    return ownServices().every(([sid]) => !env.isRunning(sid))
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
      if (!canEnd()) return true

      releaseLock()
      env.log('info', 'server stopped')
      return false
    },
    leave(how) {
      leaving = how
      const { shutdownPolicy } = env.settings()
      if (how !== 'restart') env.log('info', `got shutdown request with shutdown policy '${shutdownPolicy}'`)
      if (!isMaintenanceRequested(env.config().manager, env.node)) mode = chooseShutdownMode(how, shutdownPolicy)

      const stopsServices = how !== 'restart' && mode !== 'maintenance'
      if (stopsServices) for (const [sid] of ownServices()) work.stop(sid)

      const status = env.config().lrm.get(env.node)
      if (env.quorate() && status) env.config().lrm.set(env.node, { ...status, mode })
    },
  }
}

function chooseShutdownMode(how: ExitReason, policy: ShutdownPolicy): LrmMode {
  if (how === 'restart') return 'restart'
  if (policy === 'migrate') return 'maintenance'
  if (policy === 'freeze') return 'restart'
  if (policy === 'failover') return 'shutdown'
  return how === 'reboot' ? 'restart' : 'shutdown'
}

const INACTIVE_STATES = new Set(['stopped', 'freeze', 'error'])

/** Whether the LRM of the node has work with a service, which is on the node or moves to it. */
export const needsAgent = ({ state, node, target }: HaService, here: string) =>
  !INACTIVE_STATES.has(state) && (node === here || target === here)
