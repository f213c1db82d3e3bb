/**
 * The phases of a storage drill, which cuts a node off from a storage on purpose while the node stays online.
 *
 * Proxmox HA reacts to a failed node but not to a failed storage, so the guests stay where they are, and those with
 * disks on the storage hang. The drill has three phases:
 * 1. `waitForStorageLoss` waits until the node reports the storage as inactive.
 * 2. `waitForStorageHold` keeps it disconnected for longer than HA would need to react.
 * 3. `verifyStorage` checks that the storage and the guests' probes (service checks) respond again after reconnecting.
 */
import { holdSeconds } from '../../cluster/ha/prediction/storage-cut.ts'
import { observe } from '../../core/observed.ts'
import type { InjectedFault } from './job/inject-fault.ts'
import type { Judge, Measurements } from './job/measure.ts'
import { snapshotIntervalMs } from './job/observe.ts'
import type { Drill, DrillContext } from './job/prepare.ts'
import type { Verification } from './job/verify.ts'
import { nameFaultTarget } from './order.ts'

/** How long a node may take to notice that a storage is gone, in seconds on Proxmox's clock. */
const reactionSeconds = 90
/**
 * If our snapshots are further apart than this, we may have missed the storage being reconnected by
 * `dead-man-switch.ts`, which undoes the fault when Redis is down.
 */
const maxGapMs = 5000
/** How long we wait for recovery. The guests take longer than the node to notice that the storage is back. */
const recoveryTimeoutMs = 60_000

/**
 * Returns a callback that evaluates each cluster snapshot. It returns `done` once the storage is inactive, a reason to
 * stop the drill if that takes too long, and `undefined` to keep waiting.
 */
export function waitForStorageLoss({ payload }: DrillContext, fault: InjectedFault, measurements: Measurements): Judge {
  const about = nameFaultTarget(payload)
  // After a crash, the storage may have been cut off and reconnected while we weren't looking.
  let hasObservedContinuously = fault.isCertain && !fault.isResumed
  let lastSnapshotAt = performance.now()

  return async ({ storage }) => {
    if (performance.now() - lastSnapshotAt > maxGapMs) hasObservedContinuously = false
    lastSnapshotAt = performance.now()

    // Ignore a storage status from before the fault.
    if (!storage || storage.at < fault.from) return undefined
    if (!storage.active) {
      // If we know that the cut was made, count from then, because the node only notices the loss later.
      measurements.lostAt = fault.isCertain ? fault.to : storage.at
      measurements.timeline.push({ at: storage.at, what: `${about} inactive` })
      return 'done'
    }

    if (storage.at - fault.to < reactionSeconds) return undefined
    // We can only say that the storage never went away if we have been watching the whole time.
    return { code: hasObservedContinuously ? 'not-gone' : 'control-lost', about }
  }
}

/**
 * Returns a callback that waits for `holdSeconds` after the loss, and stops the drill if the storage is back earlier.
 */
export function waitForStorageHold({ payload }: DrillContext, { lostAt = 0 }: Measurements): Judge {
  return async ({ storage, now }) => {
    if (storage?.active) return { code: 'back-early', about: nameFaultTarget(payload) }
    return now - lostAt >= holdSeconds ? 'done' : undefined
  }
}

/**
 * Waits until the storage is active and the probes of the guests that should have hung succeed again. Adds whatever
 * hasn't recovered in time to `missing`, or sets `unread` if the requests failed.
 */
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
