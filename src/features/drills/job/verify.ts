/**
 * The phase of a drill that checks whether the cluster is as it was before we made the node fail. It runs after the
 * attempt to restore the node.
 *
 * Proxmox HA restarts the guests that it manages, and moves some of them back to their preferred node (failback). If
 * the node is back, this phase:
 * 1. Waits for it to finish booting, and starts the guests that HA doesn't manage.
 * 2. Shuts down the guests that were off before and have been started by the boot.
 * 3. Waits up to 15 minutes for everything else to recover, and up to 5 more for the guests' services to respond.
 * 4. Reads all these guests once more.
 * 5. Refines the measured downtimes with the node's own task list.
 *
 * A guest that can't be read is reported as unknown, never as fine or missing. These reads use `step.run` and not
 * `step.verify`, because the job must go on to write its report and clear Ceph's `noout` flag. Each wait stores its own
 * result, so after a crash only the unfinished wait is repeated.
 */
import { readConditions } from '../../../cluster/guests/guest-states.ts'
import { sidOf, vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { isInTransition } from '../../../cluster/guests/read-condition.ts'
import { describeBoot, waitForBoot } from '../../../cluster/nodes/boot.ts'
import { stopGuestsStartedByBoot, type UnwantedGuest } from '../../../cluster/nodes/onboot.ts'
import { UserError } from '../../../core/errors.ts'
import {
  bestEffort,
  type Conclusion,
  conclude,
  known,
  type Observed,
  observe,
  type Reason,
  unobserved,
} from '../../../core/observed.ts'
import { correctMeasurement } from '../downtime.ts'
import { nameFaultTarget } from '../order.ts'
import { verifyStorage } from '../storage-fault.ts'
import type { Measurements } from './measure.ts'
import { isStuck, type Snapshot, snapshotIntervalMs } from './observe.ts'
import type { BaselineGuest, Drill } from './prepare.ts'
import { startGuestsWithoutHa } from './restart-guests.ts'
import type { Restored } from './restore.ts'

/** The state of the cluster at the end of a drill. */
export interface Verification {
  /** When the cluster was checked, in seconds on Proxmox's clock. */
  at: number
  /** What isn't as before: guests by their HA ID (such as `vm:100`), the node, or its storage. */
  missing: string[]
  /** Why part of the cluster couldn't be read. If this is set, an empty `missing` doesn't mean that all is well. */
  unread?: Reason | undefined
  /** The names of the guests that the boot started and that we have shut down again. */
  stoppedAgain?: string[]
  /** A sentence for each start that failed, with its reason. @default [] */
  failedStarts?: string[]
  /** The node on which each running guest ended up, and since when it has been running, by HA ID. */
  ends: Record<string, { node: string; since: number }>
}

/** Returns `clear` if everything is confirmed to be as before, and otherwise `problems` or `unknown`. */
export const concludeDrill = ({ missing, unread }: Verification): Conclusion<string> =>
  conclude(known(missing), unread ? { isKnown: false, reason: unread } : known([]))

const timeoutMs = 15 * 60_000
const finalCheckTimeoutMs = 60_000

/**
 * Starts the non-HA guests and waits until everything is as before: each guest is running, and is back on its node if
 * HA fails it back. Then corrects the measurements with the tasks that only the node itself knows about.
 */
export async function verifyRecovery(
  drill: Drill,
  measurements: Measurements,
  restored: Restored,
): Promise<{ verification: Verification; measurements: Measurements }> {
  const { step, payload } = drill.context
  // With the node still down (or never down), there is nothing to start, so just record the cluster's state.
  if (restored.node !== 'back') {
    const verification = await step.run('verify', () => waitUntilAsBefore(drill, restored, []))
    return { verification, measurements }
  }

  const isStorageDrill = payload.storage !== undefined
  if (!isStorageDrill) await requireBoot(drill)

  const failedStarts = await startGuestsWithoutHa(drill)
  const failedHaIds = failedStarts.map(({ sid }) => sid)
  const beforeBoot = { offVmids: drill.onbootVmids ?? [], seenAtSeconds: drill.baseline.at }
  const startedByBoot = await stopGuestsStartedByBoot(drill.context, beforeBoot)
  // Wait for the rest to recover. Each step refines the result of the one before, and isn't repeated after a crash.
  const afterGuests = await step.run('verify', () => waitUntilAsBefore(drill, restored, failedHaIds))
  // Give the guests' services time to start. A storage drill waits for them in `verifyStorage` instead.
  if (!isStorageDrill) await drill.probes.waitForAnswers(afterGuests.ends)

  const afterStorage = isStorageDrill
    ? await step.run('verify', () => verifyStorage(drill, afterGuests), 'storage')
    : afterGuests
  const verification = await step.run('verify', () => runFinalCheck(drill, afterStorage, startedByBoot), 'final')

  const corrected = await step.run('verify', () => correctMeasurements(drill, measurements, verification), 'downtimes')
  return { verification, measurements: corrected }
}

/**
 * Waits until the node has finished booting. Being online isn't enough: a node rejoins the cluster long before its API
 * responds, and it starts its guests last.
 *
 * @throws UserError `boot-stalled`
 */
async function requireBoot(drill: Drill): Promise<void> {
  const { context } = drill
  const { node } = context.payload
  const boot = await context.step.run('boot', () => waitForBoot(context, node))
  if (boot.verdict === 'booted') return

  // If the boot got as far as the API, start the non-HA guests before giving up.
  const hasApi = boot.awaits === 'ha' || boot.awaits === 'guests'
  if (hasApi) await startGuestsWithoutHa(drill)
  throw new UserError('boot-stalled', { node, cause: describeBoot(node, boot, context.job.language) })
}

/** Polls until all guests have recovered, or until those that haven't are known to stay down. */
async function waitUntilAsBefore(
  drill: Drill,
  restored: Restored,
  failedHaIds: readonly string[],
): Promise<Verification> {
  // Until the first snapshot arrives, the result is "couldn't be read".
  let findings: Pick<Verification, 'missing' | 'unread'> = { missing: [], unread: unobserved('no-answer').reason }
  let lastSnapshot: Snapshot | undefined

  async function checkCluster(): Promise<'done' | undefined> {
    const reading = await observe(drill.observer.takeSnapshot())
    if (!reading.isKnown) {
      findings = { missing: [], unread: reading.reason }
      return undefined
    }

    const snapshot = reading.value
    const missing = findMissing(drill, snapshot)
    lastSnapshot = snapshot
    // While the node is down, its guests can't be queried, and they count as missing rather than unknown.
    findings = restored.node === 'still-down' ? { missing } : separateUnread(missing, snapshot)
    await drill.failedStarts.announceTasks(snapshot)

    // There's no point in waiting if the node hasn't come back, or for a guest that nothing will restart.
    if (restored.node === 'still-down') return 'done'
    const staysDown = (sid: string): boolean =>
      failedHaIds.includes(sid) || isStuck(snapshot, sid) || snapshot.services[sid]?.state === 'error'

    // Also wait for the node's HA lock. Until it has that, HA doesn't manage the guests that failed back, and another
    // drill would be rejected.
    const isHaReady = !snapshot.awaitingLock?.includes(drill.context.payload.node)
    return missing.every(staysDown) && isHaReady ? 'done' : undefined
  }
  await drill.context.pollUntil(checkCluster, { intervalMs: snapshotIntervalMs, timeoutMs })

  const at = lastSnapshot?.now ?? restored.at
  const running = Object.entries(lastSnapshot?.running ?? {})
  return {
    at,
    ...findings,
    failedStarts: drill.failedStarts.lines,
    ends: Object.fromEntries(running.map(([sid, { node, uptime }]) => [sid, { node, since: at - uptime }])),
  }
}

/** Leaves the guests whose query failed out of `missing`, and reports the failure as `unread` instead. */
function separateUnread(
  unseenHaIds: readonly string[],
  { conditions = {} }: Snapshot,
): Pick<Verification, 'missing' | 'unread'> {
  const failure = unseenHaIds.map((sid) => conditions[sid]).find((condition) => condition?.isKnown === false)
  return { missing: unseenHaIds.filter((sid) => conditions[sid]?.isKnown !== false), unread: failure?.reason }
}

/**
 * Reads the guests once more and compares them with their state before the drill. This is needed because the observer
 * stops querying a guest once it has seen it running, and never queries those that were off.
 */
async function runFinalCheck(
  { context, onbootVmids = [] }: Drill,
  findings: Verification,
  startedByBoot: Observed<UnwantedGuest[]>,
): Promise<Verification> {
  const vmids = [...Object.keys(findings.ends).map(vmidOfSid), ...onbootVmids]
  const read = () => readConditions(context.proxmox, vmids)
  // Wait for a definite state for every guest. After the timeout, use whatever we get.
  const readSettled = async () => {
    const guests = await read()
    return [...guests.values()].some((guest) => isInTransition(guest) || guest.condition === 'unknown')
      ? undefined
      : guests
  }
  const settling = context.pollUntil(readSettled, { intervalMs: 1000, timeoutMs: finalCheckTimeoutMs })
  const guests = await observe(settling.then((settled) => settled ?? read()))
  if (!guests.isKnown) return { ...findings, unread: guests.reason }

  // A guest is `missing` if its state differs from before. Those in `onbootVmids` were off, and the others were
  // running.
  const missing = new Set(findings.missing)
  const ends = { ...findings.ends }
  let unread = startedByBoot.isKnown ? findings.unread : startedByBoot.reason
  for (const vmid of vmids) {
    const guest = guests.value.get(vmid)
    const conditionBefore = onbootVmids.includes(vmid) ? 'stopped' : 'works'
    if (!guest || guest.condition === 'unknown') {
      unread ??= unobserved('no-answer').reason
    } else if (guest.condition !== conditionBefore) {
      missing.add(sidOf(guest))
      delete ends[sidOf(guest)]
    }
  }

  // Report the guests that we asked to shut down, if they really have stopped.
  const shutdownRequested = startedByBoot.isKnown ? startedByBoot.value : []
  const stopped = shutdownRequested.filter(({ vmid }) => guests.value.get(vmid)?.condition === 'stopped')
  return { ...findings, missing: [...missing], ends, unread, stoppedAgain: stopped.map(({ name }) => name) }
}

/**
 * Returns what hasn't recovered: guests that aren't running, haven't failed back or are in an unsettled HA state, and
 * the node or storage itself.
 */
function findMissing({ baseline: { impact }, guests }: Drill, snapshot: Snapshot): string[] {
  const isMissing = ({ sid }: BaselineGuest) => {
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

/**
 * Refines the downtimes with the node's own task list, the only one that has the tasks from just before it went down.
 */
async function correctMeasurements(
  { context: { payload, proxmox }, baseline }: Drill,
  measurements: Measurements,
  { ends }: Verification,
): Promise<Measurements> {
  const since = Math.floor(baseline.at) - 1
  const tasks = await bestEffort(
    proxmox.tasks(payload.node, { source: 'all', since }),
    'the times keep their uncertainty',
  )
  if (!tasks) return measurements

  const guests = { ...measurements.guests }
  for (const prediction of baseline.impact.predictions) {
    const { sid } = prediction
    guests[sid] = correctMeasurement(prediction, baseline, guests[sid] ?? {}, tasks, ends[sid])
  }
  return { ...measurements, guests }
}
