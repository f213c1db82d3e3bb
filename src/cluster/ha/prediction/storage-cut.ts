/**
 * Predicts which guests hang when a storage becomes unreachable, for one node or for all of them. The `impact` command
 * shows this prediction, and a drill (a deliberate test) that cuts a node off from a storage checks against it.
 */

import { hasSecondNode } from '../../../core/evidence/second-node.ts'
import { vmidOfSid } from '../../guests/ha-state.ts'
import type { ClusterModel, ModelGuest } from '../cluster-model.ts'
import { type Impact, type Prediction, predictNodeLoss } from './impact.ts'

/** How long a drill keeps a node cut off from a storage. This is long enough to see that HA doesn't react. */
export const holdSeconds = 90

interface StorageLoss {
  storage: string
  /** All storages that become unreachable, including `storage` itself. */
  gone: readonly string[]
  /** The one node that loses the storage. If omitted, all nodes do. */
  node?: string
}

/**
 * Predicts what happens to each guest when a storage is lost. HA monitors nodes and guest processes but not disks, so a
 * guest with a disk there hangs, remains `started` and isn't moved.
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

  // Only mention CD drives if no disk is lost.
  const reportedDrives = lostDisks.length > 0 ? lostDisks : lostDrives
  const values = { node, guest: vmidOfSid(sid), keys: reportedDrives.map(({ key }) => key).join(', '), storage }

  function predict(outcome: Prediction['outcome'], code: Prediction['code']): Prediction {
    return { sid, name, from: node, outcome, code, values }
  }

  // A stopped guest with a lost drive couldn't be started (`off-disk`). A running one that only loses an ISO image
  // keeps running, but couldn't restart or migrate (`iso-gone`).
  if (!running) return predict('off', lostDrives.length > 0 ? 'off-disk' : 'is-off')
  if (drives === undefined) return predict('unknown', 'unread')
  if (lostDisks.length > 0) return predict('stalls', hasSecondNode(nodes) ? 'disk-gone' : 'disk-gone-alone')
  return predict('stays', lostDrives.length > 0 ? 'iso-gone' : 'elsewhere')
}

/** Predicts the loss of a storage for one node. Votes and memory don't change. */
export function storageImpact(model: ClusterModel, loss: StorageLoss & { node: string }): Impact {
  const { node, storage } = loss
  // We only need the current votes and the HA manager's location from this prediction.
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
