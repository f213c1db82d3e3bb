/**
 * Simulates the `disarm-ha` and `arm-ha` commands, which switch HA off and on for the whole cluster.
 *
 * A node whose HA watchdog is open resets itself when it loses quorum, so admins disarm HA before they work on the
 * network. Each node's HA agent (the LRM) then releases its lock and its watchdog. Depending on the mode, the guests
 * that HA manages (its services) are frozen or ignored until `arm-ha`.
 *
 * Disarming has two stages. The state is `disarming` until all moves and recoveries have finished and every online LRM
 * has confirmed, and then becomes `disarmed`.
 */
import type { HaManagerStatus, HaService } from '../model/ha.ts'
import { enterState, FREEZABLE, type Round } from './service-states.ts'

/** Returns whether HA is in either stage, `disarming` or `disarmed`. */
export const isDisarmed = (manager: HaManagerStatus) => manager.disarm !== undefined

export function startDisarming({ config, env }: Round, mode: 'freeze' | 'ignore') {
  if (config.manager.disarm) return env.log('notice', `ignoring disarm-ha: already ${config.manager.disarm.state}`)
  config.manager.disarm = { mode, state: 'disarming' }
}

export function startArming({ config: { manager }, services, env }: Round) {
  if (!manager.disarm) return env.log('notice', 'ignoring arm-ha: not disarmed')
  // In `ignore` mode, users may have moved guests in the meantime, so look up each guest's current node.
  if (manager.disarm.mode === 'ignore') {
    for (const [sid, service] of Object.entries(services)) service.node = env.guest(sid)?.node ?? service.node
  }
  delete manager.disarm
}

/** The states of a service that is being moved or recovered. Disarming waits until no service is in one of them. */
const UNSETTLED = new Set(['fence', 'recovery', 'migrate', 'relocate'])

/** Returns whether the master should process a service. After `disarm-ha`, it only finishes moves and recoveries. */
export const isManaged = ({ config }: Round, { state }: HaService) => !config.manager.disarm || UNSETTLED.has(state)

/**
 * Advances disarming by one round. Once no service is being moved or recovered, it freezes the services, or clears
 * their pending requests in `ignore` mode. Disarming is complete when the LRMs of all online nodes have confirmed.
 */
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

/** Clears the service's pending command and the results of its earlier starts. */
function forgetRequests(service: HaService) {
  delete service.running
  delete service.cmd
  delete service.timeout
  delete service.failed_nodes
}
