/**
 * The queue `crm_commands`: requests of the API and of ha-manager, which the cluster resource manager reads once a
 * round.
 *
 * A command is a line such as `migrate vm:100 pve2`. The API has answered long before it is read, so the caller never
 * learns of a refusal. A move or stop is only noted in the service's `cmd` here; service-states.ts carries it out. A
 * "service" is a guest that high availability manages, and the LRM is its agent on each node.
 */
import type { HaManagerStatus } from '../model/ha.ts'
import { isDisarmed, startArming, startDisarming } from './disarm.ts'
import type { Round } from './service-states.ts'

/** Empties the queue. Errors are only logged, as in Proxmox. */
export function readCommands(round: Round) {
  for (const command of round.config.commands.splice(0)) execute(round, command)
}

function execute(round: Round, command: string) {
  const [verb = '', first = '', second = ''] = command.trim().split(/\s+/)

  switch (verb) {
    case 'migrate':
    case 'relocate':
      return requestMove(round, verb, first, second)
    case 'stop':
      return requestStop(round, command, first, second)
    case 'node-maintenance':
      return setMaintenance(round, command, { node: second, enable: first === 'enable' })
    case 'enable-node-maintenance':
      return setMaintenance(round, command, { node: first, enable: true })
    case 'disable-node-maintenance':
      return setMaintenance(round, command, { node: first, enable: false })
    case 'disarm-ha':
      return startDisarming(round, first === 'ignore' ? 'ignore' : 'freeze')
    case 'arm-ha':
      return startArming(round)
    default:
      return round.env.log('err', `unable to parse command: ${command}`)
  }
}

/** Also moves the services that a rule keeps together with this one. */
function requestMove({ nodes, services, rules, env }: Round, verb: string, sid: string, target: string) {
  const refuse = (reason: string) => env.log('err', `crm command error - ${reason}: ${verb} ${sid} ${target}`)
  const service = services[sid]
  if (!service) return refuse('no such service')
  if (!nodes.isOnline(target)) return refuse('node not online')
  if (service.node === target) return env.log('info', `ignore crm command - service already on target node: ${sid}`)

  const isOnTarget = (otherSid: string) => services[otherSid]?.node === target || services[otherSid]?.target === target
  const conflictingSid = rules.apart(sid).find(isOnTarget)
  if (conflictingSid !== undefined) {
    return refuse(`service '${conflictingSid}' on node '${target}' in negative affinity with it`)
  }

  for (const movedSid of [sid, ...rules.together(sid)]) {
    const movedService = services[movedSid]
    if (movedService && movedService.node !== target) movedService.cmd = [verb, target]
  }
}

function requestStop({ services, env }: Round, command: string, sid: string, timeout: string) {
  const service = services[sid]
  if (service) service.cmd = ['stop', timeout]
  else env.log('err', `crm command error - no such service: ${command}`)
}

function setMaintenance(round: Round, command: string, { node, enable }: { node: string; enable: boolean }) {
  const { manager } = round.config
  if (enable && isDisarmed(manager)) {
    return round.env.log('warning', `ignoring maintenance command while disarmed: ${command}`)
  }

  const state = round.nodes.state(node)
  if (state !== 'online' && state !== 'maintenance') {
    return round.env.log('err', `crm command error - node not online: ${command}`)
  }

  const request = manager.node_request?.[node] ?? {}
  if (enable) request.maintenance = 1
  else delete request.maintenance
  manager.node_request = { ...manager.node_request, [node]: request }
}

/** Whether the CRM has asked the node's LRM to enter maintenance. */
export const isMaintenanceRequested = (manager: HaManagerStatus, node: string) =>
  manager.node_request?.[node]?.maintenance === 1
