/** The phase of a drill that waits until the cluster is as it was before the fault. */
import { correctMeasurement } from '../downtime.ts'
import { nameFaultTarget } from '../order.ts'
import { verifyStorage } from '../storage-fault.ts'
import type { Measurements } from './measure.ts'
import { type Snapshot, snapshotEveryMs } from './observe.ts'
import type { Drill, WatchedGuest } from './prepare.ts'
import { startGuestsWithoutHa } from './restart-guests.ts'
import type { Restored } from './restore.ts'

/** The cluster at the end of a drill. */
export interface Verification {
  /** Seconds on Proxmox's clock. */
  at: number
  /** What is not as before: guests by their HA id, the node, or its storage. */
  missing: string[]
  /** A sentence for each start that failed, with its reason. @default [] */
  failedStarts?: string[]
  /** Where each guest runs, and since when. */
  ends: Record<string, { node: string; since: number }>
}

const timeoutMs = 15 * 60_000
/** More than a node does during a drill, even with a hundred guests. */
const maxTasks = 1000

/**
 * Starts the guests without HA and waits until everything is as before: each guest runs, and is back on its node if it fails
 * back by itself. Then corrects the measurements by the tasks that only the node itself knows.
 */
export async function verify(
  drill: Drill,
  measurements: Measurements,
  restored: Restored,
): Promise<{ verification: Verification; measurements: Measurements }> {
  const { step, payload } = drill.context
  if (restored.node !== 'back') {
    const verification = await step('verify', () => waitUntilAsBefore(drill, restored, []))
    return { verification, measurements }
  }

  const failedStarts = await startGuestsWithoutHa(drill)
  const failedSids = failedStarts.map(({ sid }) => sid)
  const ofGuests = await step('verify', () => waitUntilAsBefore(drill, restored, failedSids))

  const isStorageDrill = payload.storage !== undefined
  const verification = isStorageDrill ? await step('verify', () => verifyStorage(drill, ofGuests), 3) : ofGuests

  const corrected = await step('verify', () => correctMeasurements(drill, measurements, verification), 2)
  return { verification, measurements: corrected }
}

async function waitUntilAsBefore(
  drill: Drill,
  restored: Restored,
  failedSids: readonly string[],
): Promise<Verification> {
  let missing: string[] = []
  let lastSnapshot: Snapshot | undefined

  async function checkCluster(): Promise<'done' | undefined> {
    const snapshot = await drill.observer.takeSnapshot().catch(() => undefined)
    if (!snapshot) return undefined

    lastSnapshot = snapshot
    missing = findMissing(drill, snapshot)
    await drill.failedStarts.announceTasks(snapshot)

    // Waiting helps neither a node that has not come back, nor a guest that nothing will start again.
    if (restored.node === 'still-down') return 'done'
    const staysDown = (sid: string): boolean => failedSids.includes(sid) || snapshot.services[sid]?.state === 'error'

    // Until the node has its lock again, HA does not manage the guests that failed back, and another drill is refused.
    const isHaReady = !snapshot.awaitingLock?.includes(drill.context.payload.node)
    return missing.every(staysDown) && isHaReady ? 'done' : undefined
  }
  await drill.context.until(checkCluster, { everyMs: snapshotEveryMs, withinMs: timeoutMs })

  const at = lastSnapshot?.now ?? restored.at
  const running = Object.entries(lastSnapshot?.running ?? {})
  return {
    at,
    missing,
    failedStarts: drill.failedStarts.lines,
    ends: Object.fromEntries(running.map(([sid, { node, uptime }]) => [sid, { node, since: at - uptime }])),
  }
}

function findMissing({ baseline: { impact }, guests }: Drill, snapshot: Snapshot): string[] {
  const isMissing = ({ sid }: WatchedGuest) => {
    const running = snapshot.running[sid]
    if (!running) return true

    const failbackNode = impact.predictions.find((prediction) => prediction.sid === sid)?.home
    if (failbackNode !== undefined) return running.node !== failbackNode
    return /^(?:migrate|relocate|error|freeze|fence|recovery)$/.test(snapshot.services[sid]?.state ?? '')
  }
  const missing = guests.filter(isMissing).map(({ sid }) => sid)

  const hasStorage = impact.storage === undefined || snapshot.storage?.active === true
  const isTargetBack = snapshot.online.includes(impact.node) && hasStorage
  if (!isTargetBack) missing.push(nameFaultTarget(impact))
  return missing
}

/** A task that ended in the last seconds before the node went down is only in the node's own list. */
async function correctMeasurements(
  { context: { payload, proxmox }, baseline }: Drill,
  measurements: Measurements,
  { ends }: Verification,
): Promise<Measurements> {
  const since = Math.floor(baseline.at) - 1
  const tasks = await proxmox.tasks(payload.node, { source: 'all', since, limit: maxTasks }).catch(() => undefined)
  if (!tasks) return measurements

  const guests = { ...measurements.guests }
  for (const prediction of baseline.impact.predictions) {
    const { sid } = prediction
    guests[sid] = correctMeasurement(prediction, baseline, guests[sid] ?? {}, tasks, ends[sid])
  }
  return { ...measurements, guests }
}
