/**
 * The phase of a drill that checks, after the broken node is back, that the cluster is as it was before the fault.
 *
 * Proxmox HA restarts its own guests, and moves some back to their preferred node (failback). Once the node has booted,
 * this phase starts the other guests, shuts down those that only the node's boot has started, and waits up to 15
 * minutes for the rest. A guest that cannot be read is reported as unknown, never as fine or as missing.
 *
 * Each wait stores its result as an iteration of the step `verify`, so a crash repeats only the unfinished one.
 */
import { readConditions } from '../../../cluster/guests/guest-states.ts'
import { sidOf, vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { isInTransition } from '../../../cluster/guests/read-condition.ts'
import { describeBoot, waitForBoot } from '../../../cluster/nodes/boot.ts'
import type { UnwantedGuest } from '../../../cluster/nodes/onboot.ts'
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
import { stopOnbootGuests } from './onboot-guests.ts'
import type { BaselineGuest, Drill } from './prepare.ts'
import { startGuestsWithoutHa } from './restart-guests.ts'
import type { Restored } from './restore.ts'

/** The cluster at the end of a drill. */
export interface Verification {
  /** Seconds on Proxmox's clock. */
  at: number
  /** What is not as before: guests by their HA id, the node, or its storage. */
  missing: string[]
  /** Why a part of the cluster could not be read. An empty `missing` proves nothing then. */
  unread?: Reason | undefined
  /** The names of the guests that the boot has started, and that are off again. */
  stoppedAgain?: string[]
  /** A sentence for each start that failed, with its reason. @default [] */
  failedStarts?: string[]
  /** Where each guest runs, and since when. */
  ends: Record<string, { node: string; since: number }>
}

/** Only `clear` means "as before". */
export const concludeDrill = ({ missing, unread }: Verification): Conclusion<string> =>
  conclude(known(missing), unread ? { isKnown: false, reason: unread } : known([]))

const timeoutMs = 15 * 60_000
const finalCheckTimeoutMs = 60_000
/** More than a node does during a drill, even with a hundred guests. */
const maxTasks = 1000
/** Iterations of the step `verify`, which running jobs have stored. The first one is the wait for the guests. */
const iterations = { correctMeasurements: 2, storage: 3, finalCheck: 4 }

/**
 * Starts the guests without HA and waits until everything is as before: each guest runs, and is back on its node if it fails
 * back by itself. Then corrects the measurements by the tasks that only the node itself knows.
 */
export async function verifyRecovery(
  drill: Drill,
  measurements: Measurements,
  restored: Restored,
): Promise<{ verification: Verification; measurements: Measurements }> {
  const { runStep, payload } = drill.context
  if (restored.node !== 'back') {
    const verification = await runStep('verify', () => waitUntilAsBefore(drill, restored, []))
    return { verification, measurements }
  }

  const isStorageDrill = payload.storage !== undefined
  if (!isStorageDrill) await requireBoot(drill)

  const failedStarts = await startGuestsWithoutHa(drill)
  const failedSids = failedStarts.map(({ sid }) => sid)
  const unwanted = await stopOnbootGuests(drill)
  const afterGuests = await runStep('verify', () => waitUntilAsBefore(drill, restored, failedSids))

  const afterStorage = isStorageDrill
    ? await runStep('verify', () => verifyStorage(drill, afterGuests), iterations.storage)
    : afterGuests
  const verification = await runStep(
    'verify',
    () => runFinalCheck(drill, afterStorage, unwanted),
    iterations.finalCheck,
  )

  const corrected = await runStep(
    'verify',
    () => correctMeasurements(drill, measurements, verification),
    iterations.correctMeasurements,
  )
  return { verification, measurements: corrected }
}

/**
 * A node votes long before its API answers, and starts its own guests last.
 * @throws UserError `boot-stalled`
 */
async function requireBoot(drill: Drill): Promise<void> {
  const { context } = drill
  const { node } = context.payload
  const boot = await context.runStep('boot', () => waitForBoot(context, node))
  if (boot.verdict === 'booted') return

  const hasApi = boot.awaits === 'ha' || boot.awaits === 'guests'
  if (hasApi) await startGuestsWithoutHa(drill)
  throw new UserError('boot-stalled', { node, cause: describeBoot(node, boot, context.job.language) })
}

async function waitUntilAsBefore(
  drill: Drill,
  restored: Restored,
  failedSids: readonly string[],
): Promise<Verification> {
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
    findings = restored.node === 'still-down' ? { missing } : separateUnread(missing, snapshot)
    await drill.failedStarts.announceTasks(snapshot)

    // Waiting helps neither a node that has not come back, nor a guest that nothing will start again.
    if (restored.node === 'still-down') return 'done'
    const staysDown = (sid: string): boolean =>
      failedSids.includes(sid) || isStuck(snapshot, sid) || snapshot.services[sid]?.state === 'error'

    // Until the node has its lock again, HA does not manage the guests that failed back, and another drill is refused.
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

/** A guest that could not be asked about is not known to be missing. */
function separateUnread(
  unseen: readonly string[],
  { conditions = {} }: Snapshot,
): Pick<Verification, 'missing' | 'unread'> {
  const failure = unseen.map((sid) => conditions[sid]).find((condition) => condition?.isKnown === false)
  return { missing: unseen.filter((sid) => conditions[sid]?.isKnown !== false), unread: failure?.reason }
}

/** The observer stops asking about a guest that it has seen working, and never asks about those that were off. */
async function runFinalCheck(
  { context, onbootVmids = [] }: Drill,
  findings: Verification,
  unwanted: Observed<UnwantedGuest[]>,
): Promise<Verification> {
  const vmids = [...Object.keys(findings.ends).map(vmidOfSid), ...onbootVmids]
  const read = () => readConditions(context.proxmox, vmids)
  const readSettled = async () => {
    const guests = await read()
    return [...guests.values()].some((guest) => isInTransition(guest) || guest.condition === 'unknown')
      ? undefined
      : guests
  }
  const settling = context.pollUntil(readSettled, { intervalMs: 1000, timeoutMs: finalCheckTimeoutMs })
  const guests = await observe(settling.then((settled) => settled ?? read()))
  if (!guests.isKnown) return { ...findings, unread: guests.reason }

  const missing = new Set(findings.missing)
  const ends = { ...findings.ends }
  let unread = unwanted.isKnown ? findings.unread : unwanted.reason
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

  const shutdownRequested = unwanted.isKnown ? unwanted.value : []
  const stopped = shutdownRequested.filter(({ vmid }) => guests.value.get(vmid)?.condition === 'stopped')
  return { ...findings, missing: [...missing], ends, unread, stoppedAgain: stopped.map(({ name }) => name) }
}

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

/** A task that ended in the last seconds before the node went down is only in the node's own list. */
async function correctMeasurements(
  { context: { payload, proxmox }, baseline }: Drill,
  measurements: Measurements,
  { ends }: Verification,
): Promise<Measurements> {
  const since = Math.floor(baseline.at) - 1
  const tasks = await bestEffort(
    proxmox.tasks(payload.node, { source: 'all', since, limit: maxTasks }),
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
