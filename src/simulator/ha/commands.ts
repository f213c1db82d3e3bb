/**
 * Processes `crm_commands`, the queue of requests that the API and `ha-manager` send to the simulated HA master (the
 * cluster resource manager, CRM). The master reads the queue once per round.
 *
 * A command is a string such as `migrate vm:100 pve2`, where `vm:100` is the ID (`sid`) of a service, meaning a guest
 * that HA manages. The API responds long before the command is read, so the caller never learns that it was rejected. A
 * move or stop is only recorded in the service's `cmd` field here, and `service-states.ts` carries it out.
 */
import type { HaManagerStatus } from '../model/ha.ts'
import { isDisarmed, startArming, startDisarming } from './disarm.ts'
import type { Round } from './service-states.ts'

/** Executes and removes all queued commands. As in Proxmox, errors are only logged. */
export function readCommands(round: Round) {
  for (const command of round.config.commands.splice(0)) execute(round, command)
}

function execute(round: Round, command: string) {
  const [verb = '', firstArg = '', secondArg = ''] = command.trim().split(/\s+/)

  switch (verb) {
    case 'migrate':
    case 'relocate':
      return requestMove(round, verb, firstArg, secondArg)
    case 'stop':
      return requestStop(round, command, firstArg, secondArg)
    case 'node-maintenance':
      return setMaintenance(round, command, { node: secondArg, enable: firstArg === 'enable' })
    case 'enable-node-maintenance':
      return setMaintenance(round, command, { node: firstArg, enable: true })
    case 'disable-node-maintenance':
      return setMaintenance(round, command, { node: firstArg, enable: false })
    case 'disarm-ha':
      return startDisarming(round, firstArg === 'ignore' ? 'ignore' : 'freeze')
    case 'arm-ha':
      return startArming(round)
    default:
      return round.env.log('err', `unable to parse command: ${command}`)
  }
}

/**
 * Requests a move of the service, and of the services that a rule keeps together with it. Logs an error instead if the
 * target is offline, or has a service that must be kept apart from this one.
 */
function requestMove({ nodes, services, rules, env }: Round, verb: string, sid: string, target: string) {
  const logRejection = (reason: string) => env.log('err', `crm command error - ${reason}: ${verb} ${sid} ${target}`)
  const service = services[sid]
  if (!service) return logRejection('no such service')
  if (!nodes.isOnline(target)) return logRejection('node not online')
  if (service.node === target) return env.log('info', `ignore crm command - service already on target node: ${sid}`)

  const isOnTarget = (otherSid: string) => services[otherSid]?.node === target || services[otherSid]?.target === target
  const conflictingSid = rules.apart(sid).find(isOnTarget)
  if (conflictingSid !== undefined) {
    return logRejection(`service '${conflictingSid}' on node '${target}' in negative affinity with it`)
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

/** Returns whether the master has asked the node to enter maintenance mode. */
export const isMaintenanceRequested = (manager: HaManagerStatus, node: string) =>
  manager.node_request?.[node]?.maintenance === 1
