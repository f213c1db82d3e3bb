/**
 * Predicts which guests hang when a storage becomes unreachable, for one node or for all. The command `impact` shows
 * this, and a drill that cuts a node off from a storage expects it.
 */

import { hasSecondNode } from '../../../core/evidence/second-node.ts'
import { vmidOfSid } from '../../guests/ha-state.ts'
import type { ClusterModel, ModelGuest } from '../cluster-model.ts'
import { type Impact, type Prediction, predictNodeLoss } from './impact.ts'

/** How long a drill keeps a storage away from a node, in seconds: long enough to see that HA does not react. */
export const holdSeconds = 90

interface StorageLoss {
  storage: string
  /** All storages that are lost with it, itself included. */
  gone: readonly string[]
  /** The only node that loses it. By default all nodes do. */
  node?: string
}

/**
 * Predicts what happens to guests when a storage is lost. HA monitors nodes and guest processes, not disks: a guest with a
 * disk there is blocked, stays `started` and is not moved.
 */
export function predictStorageLoss(model: ClusterModel, loss: StorageLoss): Prediction[] {
  return model.guests
    .filter(({ node }) => loss.node === undefined || node === loss.node)
    .toSorted((a, b) => (a.sid < b.sid ? -1 : 1))
    .map((guest) => predictGuest(guest, loss, model))
}

function predictGuest(
  { sid, name, node, running, drives }: ModelGuest,
  { storage, gone: lostStorages }: StorageLoss,
  { nodes }: ClusterModel,
): Prediction {
  const lostDrives = (drives ?? []).filter((drive) => lostStorages.includes(drive.storage))
  const lostDisks = lostDrives.filter(({ cdrom }) => !cdrom)

  // CD drives are named only if no disk is lost.
  const namedDrives = lostDisks.length > 0 ? lostDisks : lostDrives
  const values = { node, guest: vmidOfSid(sid), keys: namedDrives.map(({ key }) => key).join(', '), storage }

  function predict(outcome: Prediction['outcome'], code: Prediction['code']): Prediction {
    return { sid, name, from: node, outcome, code, values }
  }

  if (!running) return predict('off', lostDrives.length > 0 ? 'off-disk' : 'is-off')
  if (drives === undefined) return predict('unknown', 'unread')
  if (lostDisks.length > 0) return predict('stalls', hasSecondNode(nodes) ? 'disk-gone' : 'disk-gone-alone')
  return predict('stays', lostDrives.length > 0 ? 'iso-gone' : 'elsewhere')
}

/** Predicts the loss of a storage for one node. Votes and memory do not change. */
export function storageImpact(model: ClusterModel, loss: StorageLoss & { node: string }): Impact {
  const { node, storage } = loss
  const { before: quorum, manager, isMaster } = predictNodeLoss(model, { node, kind: 'network' })

  const impact: Impact = {
    node,
    kind: 'storage',
    storage,
    before: quorum,
    after: quorum,
    isMaster,
    predictions: predictStorageLoss(model, loss),
    memory: [],
    down: { from: holdSeconds, to: holdSeconds },
  }
  if (manager !== undefined) impact.manager = manager
  return impact
}
