/**
 * Simulates the HA master, the one daemon in the cluster that decides where HA guests ("services") run. In each round
 * it updates the node states, reads the queued commands, and then processes the services until no state changes any
 * more.
 *
 * The master never starts or stops a guest itself. It writes each service's state and node, and the agent on that node
 * reports an exit code under the request's `uid`.
 *
 * As in Proxmox, a service can go through several transitions in one round. A client that polls therefore sees a guest
 * go from `fence` straight to `started` on another node, and sees `recovery` only while no node can accept the guest.
 */

import type { HaConfig } from '../model/ha.ts'
import { readCommands } from './commands.ts'
import { continueDisarming, isDisarmed, isManaged } from './disarm.ts'
import type { HaEnvironment } from './environment.ts'
import { createGroupMigration } from './group-migration.ts'
import { createNodeStatus, type NodeStatus } from './node-status.ts'
import { readRules } from './rules.ts'
import { enterState, processService, type Round, requestedState } from './service-states.ts'

export interface Manager {
  round(): void
}

/** Creates the manager for a node that has just become master. */
export function createManager(env: HaEnvironment): Manager {
  const nodes = createNodeStatus(env)
  const tryGroupMigration = createGroupMigration(env)
  return {
    round() {
      const round = startRound(env, nodes)
      const { manager } = round.config
      manager.master_node = env.node
      tryGroupMigration()

      if (!isDisarmed(manager)) updateServices(round)
      readCommands(round)
      continueDisarming(round)
      processServices(round)

      manager.service_status = round.services
      manager.timestamp = env.now()
    },
  }
}

function startRound(env: HaEnvironment, nodes: NodeStatus): Round {
  const config = env.config()
  const modes = new Map([...config.lrm].map(([node, { mode }]) => [node, mode]))
  nodes.update(env.members(), modes)
  return {
    env,
    config,
    settings: env.settings(),
    nodes,
    rules: readRules(config),
    services: config.manager.service_status ?? {},
    modes,
    results: collectExitCodes(config),
  }
}

/** Returns the exit codes that the nodes have reported, keyed by the request's `uid`. */
function collectExitCodes({ lrm }: HaConfig): Map<string, number> {
  const results = [...lrm.values()].flatMap((status) => Object.entries(status.results))
  return new Map(results.map(([uid, result]) => [uid, result.exit_code]))
}

/**
 * Syncs the services with the configured HA resources: adds a service for each new resource, and removes those whose
 * resource has been deleted or set to `ignored`.
 */
function updateServices({ config, services, env }: Round) {
  for (const [sid, resource] of [...config.resources].sort(bySid)) {
    const guest = env.guest(sid)
    const requested = requestedState(resource)
    if (services[sid] || requested === 'ignored' || !guest) continue

    env.log('info', `adding new service '${sid}' on node '${guest.node}'`)
    const state = requested === 'started' ? 'request_start' : 'request_stop'
    services[sid] = { state, node: guest.node, uid: env.uid() }
  }

  for (const sid of Object.keys(services)) {
    const resource = config.resources.get(sid)
    if (resource && requestedState(resource) !== 'ignored') continue
    env.log('info', `removing stale service '${sid}' (${resource ? 'ignored state requested' : 'no config'})`)
    delete services[sid]
  }
}

const bySid = ([a]: [string, unknown], [b]: [string, unknown]) => (a < b ? -1 : 1)

/** Limits the passes per round in case the transitions form a cycle. It is more than the number of service states. */
const MAX_PASSES = 50

function processServices(round: Round) {
  for (let pass = 0; pass < MAX_PASSES; pass += 1) {
    let hasChanged = false
    for (const [sid, service] of Object.entries(round.services).sort(bySid)) {
      if (isManaged(round, service) && processService(round, sid)) hasChanged = true
    }
    if (fenceNodes(round)) hasChanged = true
    if (!hasChanged) return
  }
}

/**
 * Tries to fence (confirm as dead) each node that has services in the `fence` state or is already being fenced. Moves
 * the services of confirmed nodes to `recovery`, and returns whether there were any.
 */
function fenceNodes(round: Round): boolean {
  const { nodes, services, config } = round
  if (config.manager.disarm?.state === 'disarmed') return false

  const servicesByLostNode = new Map<string, string[]>()
  for (const [sid, { state, node }] of Object.entries(services)) {
    if (state === 'fence') servicesByLostNode.set(node, [...(servicesByLostNode.get(node) ?? []), sid])
  }
  for (const node of Object.keys(config.manager.node_status)) {
    if (nodes.state(node) === 'fence' && !servicesByLostNode.has(node)) servicesByLostNode.set(node, [])
  }

  // `nodes.fence` advances the fencing of a node, and returns `true` once it is confirmed dead.
  const recoverableSids = [...servicesByLostNode]
    .filter(([node]) => nodes.fence(node))
    .flatMap(([, sids]) => sids.sort())
  for (const sid of recoverableSids) enterState(round, sid, 'recovery')
  return recoverableSids.length > 0
}
