import { numberOf } from '../../guests/ha-state.ts'
import type { ClusterModel, ModelGuest } from '../cluster-model.ts'
import { type Impact, impactOf, type Prediction } from './impact.ts'

/** How long a drill keeps a storage away from a node, in seconds: long enough to see that HA does not react. */
export const holdSeconds = 90

interface Cut {
  storage: string
  /** All storages that are lost with it, itself included. */
  gone: readonly string[]
  /** Absent: all nodes lose it. */
  node?: string
}

/**
 * What happens to guests when a storage is lost. HA monitors nodes and guest processes, not disks: a guest with a disk there
 * is blocked, stays `started` and is not moved.
 */
export const predictStorageLoss = ({ guests }: Pick<ClusterModel, 'guests'>, cut: Cut): Prediction[] =>
  guests
    .filter(({ node }) => cut.node === undefined || node === cut.node)
    .toSorted((a, b) => (a.sid < b.sid ? -1 : 1))
    .map((guest) => predictGuest(guest, cut))

function predictGuest({ sid, name, node, running, drives }: ModelGuest, { storage, gone }: Cut): Prediction {
  const on = (drives ?? []).filter((drive) => gone.includes(drive.storage))
  const disks = on.filter(({ cdrom }) => !cdrom)
  const keys = (disks.length > 0 ? disks : on).map(({ key }) => key).join(', ')
  const prediction = (outcome: Prediction['outcome'], code: Prediction['code']): Prediction => ({
    ...{ sid, name, from: node, outcome, code },
    values: { node, guest: numberOf(sid), keys, storage },
  })
  if (!running) return on.length > 0 ? prediction('off', 'off-disk') : prediction('off', 'is-off')
  if (drives === undefined) return prediction('unknown', 'unread')
  if (disks.length > 0) return prediction('stalls', 'disk-gone')
  return prediction('stays', on.length > 0 ? 'iso-gone' : 'elsewhere')
}

/** Predicts the loss of a storage for one node. Votes and memory do not change. */
export function storageImpact(model: ClusterModel, cut: Cut & { node: string }): Impact {
  const { before, manager, isMaster } = impactOf(model, { node: cut.node, kind: 'network' })
  return {
    ...{ node: cut.node, kind: 'storage', storage: cut.storage, before, after: before, isMaster },
    ...(manager === undefined ? {} : { manager }),
    predictions: predictStorageLoss(model, cut),
    memory: [],
    down: { from: holdSeconds, to: holdSeconds },
  }
}
