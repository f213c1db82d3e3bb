/**
 * The state machine for a simulated HA service, which is a guest that HA manages, identified by a `sid` such as
 * `vm:100`. The states are those of Proxmox's `PVE::HA::Manager`:
 *
 *     (new) → request_start → started ⇄ migrate, relocate        started → error → (disabled) → stopped
 *     (new) → request_stop → stopped → request_start             any, if its node is lost → fence → recovery → started
 *     started, stopped, request_stop ⇄ freeze (its node restarts, or HA is disarmed)
 *
 * The HA master runs these transitions in every round, and repeats them until no state changes. Each state acts as a
 * request, with a new `uid`, to the agent on the service's node (the local resource manager, LRM). The master then
 * waits for the LRM to report an exit code under that `uid`. To "fence" a node is to make sure that it is dead before
 * its guests start elsewhere.
 */
import type { HaConfig, HaResource, HaService } from '../model/ha.ts'
import { type HaEnvironment, type HaSettings, RESULT } from './environment.ts'
import type { NodeStatus } from './node-status.ts'
import type { Rules } from './rules.ts'
import { countGuests, type Preference, type Services, selectNode } from './selection.ts'

/** Everything that the master reads and changes during one round. */
export interface Round {
  env: HaEnvironment
  config: HaConfig
  settings: HaSettings
  nodes: NodeStatus
  rules: Rules
  services: Services
  /** The mode that each node's LRM last reported. */
  modes: Map<string, string>
  /** The exit codes of finished requests to LRMs, by `uid`. */
  results: Map<string, number>
}

/** Handles a service in one particular state. `resource` is the user's HA configuration for that guest. */
type Transition = (round: Round, sid: string, service: HaService, resource: HaResource | undefined) => void

/**
 * Returns the state that the user has configured. It defaults to `started`, and is `disabled` if there is no resource.
 */
export const requestedState = (resource: HaResource | undefined) => {
  const state = String(resource?.keys.state ?? (resource ? 'started' : 'disabled'))
  return state === 'enabled' ? 'started' : state
}

/**
 * Puts a service into a new state with a new `uid`, so that exit codes for the previous state no longer apply. Only its
 * node, `failed_nodes` and `maintenance_node` carry over.
 */
export function enterState(round: Round, sid: string, state: string, extra: Partial<HaService> = {}) {
  const previous = round.services[sid]
  const service: HaService = { state, node: previous?.node ?? '', uid: round.env.uid() }
  if (previous?.failed_nodes !== undefined) service.failed_nodes = previous.failed_nodes
  if (previous?.maintenance_node !== undefined) service.maintenance_node = previous.maintenance_node
  Object.assign(service, extra)
  round.services[sid] = service

  const move = service.target === undefined ? '' : ` (node = ${service.node}, target = ${service.target})`
  round.env.log('info', `service '${sid}': state changed from '${previous?.state ?? 'none'}' to '${state}'${move}`)
}

/** Returns the exit code of the service's current request, or `undefined` until the LRM has finished it. */
const findExitCode = (round: Round, service: HaService) => round.results.get(service.uid)

/** Returns a service to the state that the user has configured, after a move, a recovery or a freeze. */
const resume = (round: Round, sid: string, resource: HaResource | undefined, extra: Partial<HaService> = {}) =>
  enterState(round, sid, requestedState(resource) === 'started' ? 'started' : 'request_stop', extra)

function findNode(round: Round, sid: string, service: HaService, preference: Preference): string | undefined {
  const { services, rules } = round
  const online = round.nodes.online()
  const failback = isFailbackEnabled(round, round.config.resources.get(sid))
  const placement = { services, rules, online, measureLoad: () => measureLoad(round) }
  return selectNode(placement, { sid, service, preference, failback })
}

function measureLoad({ env, nodes, services, settings: { loadOf } }: Round): Map<string, number> {
  if (!loadOf) return countGuests(services, env.runningGuests())
  return new Map(nodes.online().map((node) => [node, loadOf(node)]))
}

/** Returns whether the service moves back to a higher-priority node. If it has a group, the group's setting applies. */
function isFailbackEnabled({ config }: Round, resource: HaResource | undefined) {
  const group = config.groups.get(String(resource?.keys.group ?? ''))
  if (group) return Number(group.nofailback ?? 0) === 0
  return Number(resource?.keys.failback ?? 1) !== 0
}

/** Returns whether the service must wait because its node is offline. Enters `fence` if that has lasted too long. */
function waitForOfflineNode(round: Round, sid: string, service: HaService): boolean {
  const { nodes } = round
  const state = nodes.state(service.node)
  if (state === 'online' || state === 'maintenance') return false
  if (nodes.isLost(service.node)) enterState(round, sid, 'fence')
  return true
}

/** Begins a requested `migrate` or `relocate`, if any, and returns whether the service is now moving. */
function executeMove(round: Round, sid: string, service: HaService): boolean {
  const [command, target] = service.cmd ?? []
  if ((command !== 'migrate' && command !== 'relocate') || typeof target !== 'string') return false
  delete service.cmd

  if (!round.nodes.isOnline(target)) {
    round.env.log('err', `ignore service '${sid}' ${command} request - node '${target}' not online`)
    return false
  }
  if (target === service.node) return false
  enterState(round, sid, command, { target })
  return true
}

/**
 * Begins a requested stop, if any, and returns whether it did. Also changes the resource's configured state to
 * `stopped`, so that HA doesn't start the guest again.
 */
function executeStop(round: Round, sid: string, service: HaService): boolean {
  const [command, timeout] = service.cmd ?? []
  if (command !== 'stop') return false

  enterState(round, sid, 'request_stop', timeout === undefined ? {} : { timeout })
  const resource = round.config.resources.get(sid)
  if (resource && requestedState(resource) === 'started') resource.keys.state = 'stopped'
  return true
}

const requestStop: Transition = (round, sid, service) => {
  if (fenceIfNodeLost(round, sid, service)) return

  const result = findExitCode(round, service)
  if (result === undefined) return
  if (result === RESULT.success) enterState(round, sid, 'stopped')
  else enterError(round, sid, `service '${sid}' stop failed (exit code ${result})`)
}

/**
 * Enters `fence` if the node has been offline for too long, and returns whether it did. A node that is only briefly
 * offline may still finish the request.
 */
function fenceIfNodeLost(round: Round, sid: string, service: HaService): boolean {
  if (!round.nodes.isLost(service.node)) return false
  enterState(round, sid, 'fence')
  return true
}

function enterError(round: Round, sid: string, text: string) {
  round.env.log('err', text)
  enterState(round, sid, 'error')
}

const requestStart: Transition = (round, sid, service) => {
  if (round.settings.rebalanceOnStart && round.nodes.isOnline(service.node)) {
    const target = findNode(round, sid, service, 'least-used')
    if (target !== undefined && target !== service.node)
      return enterState(round, sid, 'request_start_balance', { target })
  }
  enterState(round, sid, 'started')
}

/** Handles `migrate`, `relocate` and `request_start_balance` (the move to a less used node before a start). */
const handleMoving: Transition = (round, sid, service, resource) => {
  if (fenceIfNodeLost(round, sid, service)) return

  const result = findExitCode(round, service)
  if (result === undefined) return
  if (result === RESULT.wrongNode) {
    return enterError(round, sid, `service '${sid}' - migration failed: service is on wrong node`)
  }

  const hasMoved = result === RESULT.success && service.target !== undefined
  if (!hasMoved) round.env.log('err', `service '${sid}' - migration failed (exit code ${result})`)
  resume(round, sid, resource, hasMoved && service.target ? { node: service.target } : {})
}

const stopped: Transition = (round, sid, service, resource) => {
  // Only in this state does the master accept that somebody has moved the guest's configuration.
  service.node = round.env.guest(sid)?.node ?? service.node

  // A disabled service isn't fenced or recovered when its node fails, but a merely stopped one is.
  if (requestedState(resource) !== 'disabled' && waitForOfflineNode(round, sid, service)) return
  if (executeMove(round, sid, service)) return

  delete service.cmd
  if (requestedState(resource) === 'started') enterState(round, sid, 'request_start')
}

/**
 * Handles a service that should be running. In order, it waits for an offline node, carries out a requested stop or
 * move, evaluates the last start attempt, and moves the service if it belongs on another node.
 */
const started: Transition = (round, sid, service, resource) => {
  if (waitForOfflineNode(round, sid, service)) return
  // Remember a node in maintenance, so that the service can return to it afterwards.
  if (round.nodes.state(service.node) === 'maintenance') service.maintenance_node = service.node
  if (requestedState(resource) !== 'started') return enterState(round, sid, 'request_stop')
  if (executeMove(round, sid, service) || executeStop(round, sid, service)) return

  const result = findExitCode(round, service)
  const outcome = result === undefined ? 'pending' : recordStartResult(round, sid, service, resource, result)
  if (outcome === 'error') return

  const target = findNode(round, sid, service, outcome === 'try-other-node' ? 'try-next' : 'stay')
  if (target !== undefined && target !== service.node) return moveTo(round, sid, service, target)
  if (fenceIfNodeLost(round, sid, service)) return

  const hasMaintenanceEnded = service.maintenance_node === service.node && round.nodes.isOnline(service.node)
  if (hasMaintenanceEnded) delete service.maintenance_node

  if (outcome === 'try-other-node') {
    round.env.log('warning', `service '${sid}': all nodes tried, retry start on current node`)
  }
  // Issue a new request, so that the LRM checks the guest again and starts it if it isn't running.
  if (outcome !== 'pending') service.uid = round.env.uid()
}

/** The outcome of the last start request to the LRM. `error` means that the service has entered the `error` state. */
type StartOutcome = 'pending' | 'running' | 'try-other-node' | 'error'

/** Records the exit code of a start request. After a failure, up to `max_relocate` more attempts are allowed. */
function recordStartResult(
  round: Round,
  sid: string,
  service: HaService,
  resource: HaResource | undefined,
  result: number,
): StartOutcome {
  if (result === RESULT.success) {
    delete service.failed_nodes
    service.running = 1
    return 'running'
  }
  if (result === RESULT.wrongNode) {
    enterError(round, sid, `service '${sid}' is on the wrong node`)
    return 'error'
  }

  delete service.running
  service.failed_nodes = [...(service.failed_nodes ?? []), service.node]
  const maxRelocations = Number(resource?.keys.max_relocate ?? 1)
  if (service.failed_nodes.length <= maxRelocations) return 'try-other-node'

  enterError(round, sid, `service '${sid}' start failed and exceeded the number of relocations`)
  return 'error'
}

function moveTo(round: Round, sid: string, service: HaService, target: string) {
  // Keep `maintenance_node` only for the move away from that node. Any later move cancels the plan to return there.
  if (service.maintenance_node !== service.node) delete service.maintenance_node

  // Containers can't be migrated live, so they are relocated (stopped, moved and restarted).
  const verb = round.env.guest(sid)?.type === 'lxc' ? 'relocate' : 'migrate'
  round.env.log('info', `${verb} service '${sid}' to node '${target}'`)
  enterState(round, sid, verb, { target })
}

/** Guest locks that a recovery removes, because the tasks that held them died with the node. */
const STALE_LOCKS = new Set([
  'backup',
  'mounted',
  'migrate',
  'clone',
  'rollback',
  'snapshot',
  'snapshot-delete',
  'suspending',
  'suspended',
])

/** Moves a service off its fenced node. If no node can accept it, it stays in `recovery` and is retried next round. */
const recovery: Transition = (round, sid, service, resource) => {
  if (requestedState(resource) === 'disabled') return enterState(round, sid, 'stopped')
  const { env } = round
  const target = findNode(round, sid, service, 'least-used')

  if (target === undefined) {
    env.log('err', `recovering service '${sid}' from fenced node '${service.node}' failed, no recovery node found`)
    return
  }

  env.log('info', `recover service '${sid}' from fenced node '${service.node}' to node '${target}'`)
  if (STALE_LOCKS.has(env.guest(sid)?.lock ?? '')) env.unlock(sid)
  if (target !== service.node) env.steal(sid, target)
  resume(round, sid, resource, { node: target })
}

/** A service leaves the `error` state only when the user sets it to `disabled`. */
const handleError: Transition = (round, sid, service, resource) => {
  if (requestedState(resource) !== 'disabled') return
  delete service.failed_nodes
  enterState(round, sid, 'stopped')
}

/** A frozen service waits until its node's LRM is back in `active` mode. */
const handleFrozen: Transition = (round, sid, service, resource) => {
  if (round.modes.get(service.node) === 'active') resume(round, sid, resource)
}

/** The handler for each state. `fence` has none, because such a service waits until the master has fenced its node. */
const TRANSITIONS: Record<string, Transition> = {
  request_start: requestStart,
  request_start_balance: handleMoving,
  request_stop: requestStop,
  started,
  stopped,
  migrate: handleMoving,
  relocate: handleMoving,
  recovery,
  error: handleError,
  freeze: handleFrozen,
}

/** States that change to `freeze` while the node restarts or HA is disarmed. */
export const FREEZABLE = new Set(['started', 'stopped', 'request_stop', 'request_start'])

/** Runs the transition of the service's state, and returns whether the state has changed. */
export function processService(round: Round, sid: string): boolean {
  const service = round.services[sid]
  if (!service) return false
  const { state } = service
  TRANSITIONS[state]?.(round, sid, service, round.config.resources.get(sid))

  const current = round.services[sid]
  // In `restart` mode the node is expected back, so freeze the service instead of recovering it elsewhere.
  if (current && FREEZABLE.has(current.state) && round.modes.get(current.node) === 'restart') {
    enterState(round, sid, 'freeze')
  }
  return round.services[sid]?.state !== state
}
