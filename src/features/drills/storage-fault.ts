/**
 * The phases of a storage drill, which cuts a node off from a storage on purpose while the node stays online.
 *
 * Proxmox HA reacts to a failed node but not to a failed storage, so the guests stay where they are, and those with
 * disks on the storage hang. The drill has three phases:
 * 1. `judgeStorageLoss` waits until the node reports the storage as inactive.
 * 2. `judgeStorageHold` keeps it disconnected for longer than HA would need to react.
 * 3. `verifyStorage` checks that the storage and the guests' probes (service checks) respond again after reconnecting.
 */
import { holdSeconds } from '../../cluster/ha/prediction/storage-cut.ts'
import { observe } from '../../core/observed.ts'
import type { InjectedFault } from './job/inject-fault.ts'
import type { Judge } from './job/measure.ts'
import { snapshotIntervalMs } from './job/observe.ts'
import type { Drill } from './job/prepare.ts'
import type { Recorder } from './job/recorder.ts'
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

/** Returns a judge that waits until the storage is inactive, and stops the drill if that takes too long. */
export function judgeStorageLoss({ context }: Drill, fault: InjectedFault, recorder: Recorder): Judge {
  const about = nameFaultTarget(context.payload)
  // After a crash, the storage may have been cut off and reconnected while we weren't looking.
  let hasObservedContinuously = fault.isCertain && !fault.isResumed
  let lastSnapshotAt = performance.now()

  return ({ storage }) => {
    if (performance.now() - lastSnapshotAt > maxGapMs) hasObservedContinuously = false
    lastSnapshotAt = performance.now()

    // Ignore a storage status from before the fault.
    if (!storage || storage.at < fault.from) return 'keep-waiting'
    if (!storage.active) {
      // If we know that the cut was made, count from then, because the node only notices the loss later.
      recorder.markLoss(fault.isCertain ? fault.to : storage.at)
      recorder.addToTimeline(storage.at, `${about} inactive`)
      return 'done'
    }

    if (storage.at - fault.to < reactionSeconds) return 'keep-waiting'
    // We can only say that the storage never went away if we have been watching the whole time.
    return { code: hasObservedContinuously ? 'not-gone' : 'control-lost', about }
  }
}

/** Returns a judge that waits for `holdSeconds` after the loss, and stops the drill if the storage is back earlier. */
export function judgeStorageHold({ context }: Drill, recorder: Recorder): Judge {
  const { lostAt = 0 } = recorder.measurements
  return ({ storage, now }) => {
    if (storage?.active) return { code: 'back-early', about: nameFaultTarget(context.payload) }
    return now - lostAt >= holdSeconds ? 'done' : 'keep-waiting'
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
