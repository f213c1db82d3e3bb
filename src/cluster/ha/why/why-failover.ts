/**
 * Explains, for the `why` command, what would prevent HA from starting a guest on another node, and writes the commands
 * that repair it. `why.ts` explains the guest's present state.
 */
import { vmidOfSid } from '../../guests/ha-state.ts'
import { findBlocker, type StartBlocker } from '../../guests/start-blockers.ts'
import { allowedNodes } from '../affinity.ts'
import { listFitNodes, restrictToNodesLine } from '../failover/restricted-group.ts'
import { hasNoTarget } from '../prediction/codes.ts'
import { reason, type WhyReason } from './reason.ts'
import type { WhyFacts } from './why-facts.ts'

const reasonByBlocker: Record<StartBlocker['code'], WhyReason['code']> = {
  'ha-template': 'is-template',
  'ha-local-disk': 'storage-lacking',
  'ha-cdrom': 'storage-lacking',
  'ha-storage': 'storage-lacking',
  'ha-no-replica': 'replica-lacking',
  'ha-snippet': 'snippet-lacking',
  'ha-host-file': 'device-lacking',
  'ha-passthrough': 'device-lacking',
  'ha-bridge': 'bridge-lacking',
  'ha-mapping': 'mapping-lacking',
  'ha-content': 'content-lacking',
  'ha-threads': 'threads-lacking',
  'ha-machine': 'machine-lacking',
  'ha-start-unknown': 'start-unknown',
}

/** Explains what would prevent HA from starting the guest on another node, with a fix where we know one. */
export function explainFailover(facts: WhyFacts): WhyReason[] {
  const { sid, guest, affinities, nodes, prediction, startBlockers = [] } = facts
  const nodeNames = nodes.map(({ name }) => name)
  const allowed = allowedNodes(affinities, sid, nodeNames)

  // A blocker is no fault if the rules keep HA away from its nodes, unless they leave it no other node either.
  const affectsAllowedNode = (blocker: StartBlocker): boolean => allowed.some((node) => findBlocker([blocker], node))
  const relevantBlockers = allowed.length > 1 ? startBlockers.filter(affectsAllowedNode) : startBlockers
  const reasons = relevantBlockers.map((blocker): WhyReason => {
    const blocked = { code: reasonByBlocker[blocker.code], values: blocker.values }
    // Only suggest a fix if the blocker affects a node that the HA rules allow.
    const repair = affectsAllowedNode(blocker) ? findRepair(facts, blocker) : undefined
    return repair === undefined ? blocked : { ...blocked, repair }
  })

  // Next, report rules that leave no node to fail over to. Skip this in maintenance mode, where the main reason covers
  // it.
  const isRunningNormally = guest?.status === 'running' && facts.manager?.nodes[guest.node] !== 'maintenance'
  const isBlockedByRule = prediction !== undefined && hasNoTarget(prediction) && prediction.values.rule !== undefined
  if (!isRunningNormally || !isBlockedByRule) return reasons
  if (allowed.length > 1) return [...reasons, { ...reason('no-failover', { node: guest.node }), prediction }]

  // The rule allows only one node. Don't suggest relaxing it if the guest couldn't start elsewhere anyway.
  const rule = prediction.values.rule!
  const pinned = reason('pinned', { rule, node: allowed[0]! })
  return [...reasons, reasons.length > 0 ? pinned : { ...pinned, repair: `ha group set ${rule} restricted:false` }]
}

/**
 * Returns the commands that remove the blocker, or that keep HA away from the nodes that it blocks. A disk that could
 * be replicated needn't be moved.
 */
function findRepair(facts: WhyFacts, { code, isReplicable, isOutage, values }: StartBlocker): WhyReason['repair'] {
  const { sid, affinities, nodes, startBlockers = [] } = facts
  if (code === 'ha-cdrom') return `${commandFor(facts, 'cdrom')} eject drive:${values.key}`
  // After a failed read, a guest that is off may be stranded, and then its disk can't be moved from here.
  const mayBeStranded = facts.guest?.status === 'stopped' && facts.unread !== undefined
  if (code === 'ha-local-disk') return isReplicable || mayBeStranded ? undefined : listDiskMoves(facts)
  if (isOutage) return undefined

  // Keep to the nodes that its present group allows. A group of one node would end its failover.
  const fitNodes = listFitNodes(
    startBlockers,
    allowedNodes(
      affinities,
      sid,
      nodes.map(({ name }) => name),
    ),
  )
  return fitNodes.length > 1 ? restrictToNodesLine(affinities, vmidOfSid(sid), fitNodes) : undefined
}

/** Lists the commands that move all local disks to shared storage. A container has to be off for that. */
function listDiskMoves(facts: WhyFacts): string[] | undefined {
  const { sid, guest, diskTargets = new Map<string, string>() } = facts
  const moves = [...diskTargets].map(([key, storage]) => `${commandFor(facts, 'disk move')} ${key} storage:${storage}`)
  if (moves.length === 0) return undefined

  const mustStopFirst = sid.startsWith('ct:') && guest?.status === 'running'
  return mustStopFirst ? [commandFor(facts, 'shutdown'), ...moves, commandFor(facts, 'start')] : moves
}

/** Builds the start of a command for the guest. For `vm:100` and `unlock`, it returns `vm unlock 100`. */
export function commandFor({ sid }: WhyFacts, verb: string): string {
  const [type, vmid] = sid.split(':')
  return `${type} ${verb} ${vmid}`
}
