/**
 * `disarm-ha`: the LRMs release their locks and watchdogs, and services are frozen or ignored until `arm-ha`.
 *
 * An LRM is the agent of high availability (HA) on a node, and a service is a guest that HA manages. While its watchdog
 * is open, a node that loses quorum resets itself, so disarming makes work on the network safe.
 *
 * It has two stages. `disarming` lasts until all moves and recoveries have ended and every online LRM has confirmed;
 * only then is the state `disarmed`.
 */
import type { HaManagerStatus, HaService } from '../model/ha.ts'
import { enterState, FREEZABLE, type Round } from './service-states.ts'

export const isDisarmed = (manager: HaManagerStatus) => manager.disarm !== undefined

export function startDisarming({ config, env }: Round, mode: 'freeze' | 'ignore') {
  if (config.manager.disarm) return env.log('notice', `ignoring disarm-ha: already ${config.manager.disarm.state}`)
  config.manager.disarm = { mode, state: 'disarming' }
}

export function startArming({ config: { manager }, services, env }: Round) {
  if (!manager.disarm) return env.log('notice', 'ignoring arm-ha: not disarmed')
  // In the mode `ignore`, users may have moved guests.
  if (manager.disarm.mode === 'ignore') {
    for (const [sid, service] of Object.entries(services)) service.node = env.guest(sid)?.node ?? service.node
  }
  delete manager.disarm
}

/** HA is disarmed only when no service is in one of these states. */
const UNSETTLED = new Set(['fence', 'recovery', 'migrate', 'relocate'])

/** Whether the manager still processes a service. */
export const isManaged = ({ config }: Round, { state }: HaService) => !config.manager.disarm || UNSETTLED.has(state)

/** Freezes the services when none is unsettled. HA is disarmed when the LRMs of all online nodes have confirmed it. */
export function continueDisarming(round: Round) {
  const { manager } = round.config
  if (manager.disarm?.state !== 'disarming') return
  if (Object.values(round.services).some(({ state }) => UNSETTLED.has(state))) return
  for (const [sid, service] of Object.entries(round.services)) {
    if (manager.disarm.mode === 'ignore') forgetRequests(service)
    else if (FREEZABLE.has(service.state)) enterState(round, sid, 'freeze')
  }
  if (round.nodes.online().every((node) => round.modes.get(node) === 'disarm')) manager.disarm.state = 'disarmed'
}

function forgetRequests(service: HaService) {
  delete service.running
  delete service.cmd
  delete service.timeout
  delete service.failed_nodes
}
