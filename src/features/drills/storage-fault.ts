/**
 * The parts of a drill that differ when the node loses a storage and stays online.
 *
 * Proxmox HA reacts to a failed node, not to a failed storage: the guests stay where they are, and those with disks on
 * it hang. So such a drill waits until the node reports the storage as inactive, keeps it cut for longer than HA would
 * need to react, and finally checks that the storage and the guests' probes answer again.
 */
import { holdSeconds } from '../../cluster/ha/prediction/storage-cut.ts'
import { observe } from '../../core/observed.ts'
import type { InjectedFault } from './job/inject-fault.ts'
import type { Judge, Measurements } from './job/measure.ts'
import { snapshotIntervalMs } from './job/observe.ts'
import type { Drill, DrillContext } from './job/prepare.ts'
import type { Verification } from './job/verify.ts'
import { nameFaultTarget } from './order.ts'

/** A node notices within this time that a storage is lost; seconds on Proxmox's clock. */
const reactionSeconds = 90
/** If this process did not look for so long, the dead-man switch may have connected the storage again. */
const maxGapMs = 5000
/** The guests notice only some time after the node that the storage is back. */
const recoveryTimeoutMs = 60_000

export function waitForStorageLoss({ payload }: DrillContext, fault: InjectedFault, measurements: Measurements): Judge {
  const about = nameFaultTarget(payload)
  let hasSeenEverything = fault.isCertain && !fault.isResumed
  let lastSnapshotAt = performance.now()

  return async ({ storage }) => {
    if (performance.now() - lastSnapshotAt > maxGapMs) hasSeenEverything = false
    lastSnapshotAt = performance.now()

    if (!storage || storage.at < fault.from) return undefined
    if (!storage.active) {
      measurements.lostAt = fault.isCertain ? fault.to : storage.at
      measurements.timeline.push({ at: storage.at, what: `${about} inactive` })
      return 'done'
    }

    if (storage.at - fault.to < reactionSeconds) return undefined
    return { code: hasSeenEverything ? 'not-gone' : 'control-lost', about }
  }
}

/** Keeps the storage away for longer than HA needs to react to a failed node: it must not react to this. */
export function waitForStorageHold({ payload }: DrillContext, { lostAt = 0 }: Measurements): Judge {
  return async ({ storage, now }) => {
    if (storage?.active) return { code: 'back-early', about: nameFaultTarget(payload) }
    return now - lostAt >= holdSeconds ? 'done' : undefined
  }
}

export async function verifyStorage(
  { context, baseline, probes }: Drill,
  verification: Verification,
): Promise<Verification> {
  const { payload, proxmox, drills, pollUntil } = context
  const { node, storage } = payload
  const hanging = baseline.impact.predictions.filter(
    ({ outcome, sid }) => outcome === 'stalls' && probes.answering.includes(sid),
  )

  let missing: string[] = []
  async function checkStorage(): Promise<'done' | undefined> {
    const [storages, answers] = await Promise.all([
      proxmox.storageActivity(node, { avoid: [node] }),
      drills.probe(hanging.map(({ sid }) => sid)),
    ])
    const isAvailable = storages.some((entry) => entry.storage === storage && entry.active)
    const notAnswering = Object.keys(answers).filter((sid) => !answers[sid])

    missing = isAvailable ? notAnswering : [nameFaultTarget(payload), ...notAnswering]
    return missing.length === 0 ? 'done' : undefined
  }
  const result = await observe(
    pollUntil(checkStorage, { intervalMs: 4 * snapshotIntervalMs, timeoutMs: recoveryTimeoutMs }),
  )
  if (!result.isKnown) return { ...verification, unread: result.reason }

  return { ...verification, missing: [...new Set([...verification.missing, ...missing])] }
}
