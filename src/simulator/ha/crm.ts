/**
 * The cluster resource manager (pve-ha-crm) of one node. Only the one with the manager lock is master.
 *
 * Every node runs one, which tries each round to take or renew the lock if it has quorum and something to manage. The
 * master decides where the guests under high availability run (manager.ts); the others wait as `slave`. If the master's
 * node dies, its lock expires after two minutes and another takes over.
 *
 * A master that loses quorum steps down here and closes its watchdog.
 */
import { isDisarmed } from './disarm.ts'
import type { HaEnvironment } from './environment.ts'
import { createManager, type Manager } from './manager.ts'

/** A master without resources gives up its lock after this many rounds (15 minutes). */
const IDLE_ROUNDS = 90

export interface Crm {
  /** `wait_for_quorum` also while there is nothing to manage. */
  readonly state: 'wait_for_quorum' | 'slave' | 'master'
  round(): void
  /** Ends the daemon and releases its lock, so that another CRM can become master. */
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

  function manage() {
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
