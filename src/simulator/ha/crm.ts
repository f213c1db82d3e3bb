/**
 * Simulates `pve-ha-crm`, the cluster resource manager (CRM) daemon that runs on every node. The CRM that holds the
 * cluster-wide manager lock is the master, and decides where HA guests run (see `manager.ts`). The others wait in the
 * state `slave`.
 *
 * In each round, a CRM that has quorum and something to manage tries to acquire or renew the lock. If the master's node
 * dies, its lock expires after two minutes and another CRM takes over. In this simulation, a master that loses quorum
 * steps down and closes its watchdog.
 */
import { isDisarmed } from './disarm.ts'
import type { HaEnvironment } from './environment.ts'
import { createManager, type Manager } from './manager.ts'

/** A master with nothing to manage releases its lock after this many rounds (15 minutes). */
const IDLE_ROUNDS = 90

export interface Crm {
  /** The state is also `wait_for_quorum` while the node has quorum but there is nothing to manage. */
  readonly state: 'wait_for_quorum' | 'slave' | 'master'
  round(): void
  /** Stops the daemon and releases its lock, so that another CRM can become master. */
  stop(): void
}

export function createCrm(env: HaEnvironment): Crm {
  let state: Crm['state'] = 'wait_for_quorum'
  let manager: Manager | undefined
  let idleRounds = 0

  function enter(next: Crm['state']) {
    if (next === state) return
    env.log('info', `status change ${state} => ${next}`)

    state = next
    idleRounds = 0
    manager = next === 'master' ? createManager(env) : undefined
    if (!manager) env.closeWatchdog('crm')
  }

  function hasWork() {
    const { resources, manager: status, commands } = env.config()
    const hasServices = resources.size > 0 || Object.keys(status.service_status ?? {}).length > 0
    const hasNodeInMaintenance = Object.values(status.node_status).includes('maintenance')
    return hasServices || commands.length > 0 || hasNodeInMaintenance || isDisarmed(status)
  }

  /** Runs one round as master, and steps down if there has been nothing to do for `IDLE_ROUNDS`. */
  function manage() {
    // Once HA is fully disarmed, even the master closes its watchdog, so that losing quorum doesn't reset its node.
    if (env.config().manager.disarm?.state === 'disarmed') env.closeWatchdog('crm')
    else env.touchWatchdog('crm')

    idleRounds = hasWork() ? 0 : idleRounds + 1
    manager?.round()

    if (idleRounds < IDLE_ROUNDS) return
    env.releaseManagerLock()
    enter('wait_for_quorum')
  }

  return {
    get state() {
      return state
    },
    round() {
      if (!env.quorate()) return enter('wait_for_quorum')
      if (state !== 'master' && !hasWork()) return enter('wait_for_quorum')
      if (!env.takeManagerLock()) return enter('slave')

      enter('master')
      manage()
    },
    stop() {
      if (state === 'master') env.releaseManagerLock()
      env.closeWatchdog('crm')
      state = 'wait_for_quorum'
      manager = undefined
    },
  }
}
