/**
 * Reads what the guard needs to know about quorum and HA before one node goes down. A plan has already sent these
 * requests, so there they are answered from its cache.
 */

import { bestEffort } from '../../../core/observed.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Guest, HaEntry, Proxmox, ShutdownPolicy } from '../../../proxmox/port.ts'
import { judgeIntake } from '../../guests/receiving-nodes.ts'
import type { DrillKind, LossKind } from '../../ha/prediction/impact.ts'
import type { ShutdownAction } from '../../ha/prediction/node-failure.ts'
import { decideShutdownAction } from '../../ha/prediction/predict-guests.ts'
import type { Voters } from '../../hosts/quorum.ts'
import { readVoters } from '../../hosts/voters.ts'

/** How a node is taken down. With the kind `storage`, it stays on and only loses `storage`. */
export interface GuardedStop {
  node: string
  kind: DrillKind
  storage?: string | undefined
}

interface PlannedStop {
  node: string
  kind: LossKind
}

export interface StopSituation extends PlannedStop {
  voters: Voters
  entries: HaEntry[]
  guests: readonly Guest[]
  /** Undefined if datacenter.cfg couldn't be read. */
  policy: ShutdownPolicy | undefined
  /** What HA will do with the node's guests. */
  action: ShutdownAction
}

export async function readStopSituation(
  proxmox: Proxmox,
  stop: PlannedStop,
  options: CallOptions,
): Promise<StopSituation> {
  const [voters, entries, { nodes, guests }, settings] = await Promise.all([
    readVoters(proxmox, options),
    proxmox.haStatus(options),
    proxmox.resources(options),
    bestEffort(proxmox.clusterOptions(options), 'the policy that can lose writes is assumed'),
  ])

  const policy = settings && (settings.shutdownPolicy ?? 'conditional')
  const isInMaintenance = judgeIntake({ nodes }, stop.node) === 'maintenance'
  const action = decideShutdownAction(stop.kind, { policy: policy ?? 'failover', isInMaintenance })
  return { ...stop, voters, entries, guests, policy, action }
}

/** Returns whether the node gets no chance to stop its guests. */
export const isSuddenStop = ({ kind }: Pick<GuardedStop, 'kind'>): boolean => kind === 'power' || kind === 'network'
