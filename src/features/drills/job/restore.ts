/**
 * The phase of a drill that brings the node back after we have made it fail on purpose. `workers/drills/drill.ts` calls
 * it after measuring, even if the drill was aborted.
 *
 * 1. Wait until the node is really down, because a node that is still shutting down ignores a power-on request.
 * 2. Reconnect it or power it on, and repeat that until it is back.
 * 3. Ask for help in the chat after 5 minutes, or immediately if only a person can power it on.
 * 4. Let an incident open after 30 minutes, and give up after two hours.
 *
 * If the node has only lost a storage, we ask for help and let an incident open after 3 minutes. After a crash, the
 * unfinished wait is repeated with its timers reset.
 */
import type { PowerControl } from '../../../cluster/nodes/power-device.ts'
import { bestEffort } from '../../../core/observed.ts'
import { defineStep } from '../../../core/steps.ts'
import type { InjectedFault } from './inject-fault.ts'
import type { Measurements } from './measure.ts'
import { maxBlindMs, type Snapshot, snapshotIntervalMs } from './observe.ts'
import type { Drill, DrillContext } from './prepare.ts'
import { choosePowerOn, retryUndo, type UndoResult, undoFault } from './undo-fault.ts'

/** The state in which a drill has left its node. */
export interface Restored {
  /** When the phase ended, in seconds on Proxmox's clock. */
  at: number
  /** `back` means online or reconnected to its storage. `never-down` means that it ignored the shutdown command. */
  node: 'back' | 'still-down' | 'never-down'
  /** The user who ended the wait with `drill done`, if any. */
  by?: string
}

// All durations in seconds in this file are measured on Proxmox's clock.
const maxShutdownSeconds = 20 * 60
/** A shorter limit for when a crash leaves us unsure whether the shutdown command was sent, so it may never happen. */
const maxUncertainShutdownSeconds = 60
const askAgainSeconds = 10 * 60
const maxWaitSeconds = 2 * 3600

/**
 * How often we retry the undo, when we ask for help, and when the people on call are alerted. We have to rely on time,
 * because until a node rejoins the cluster, nothing shows whether it is booting or still off.
 */
const nodeLimits = { retryMs: 30_000, askAfterSeconds: 5 * 60, incidentAfterSeconds: 30 * 60 }
const storageLimits = { retryMs: 10_000, askAfterSeconds: 3 * 60, incidentAfterSeconds: 3 * 60 }

/**
 * Stores the result of this phase. Under the key 1, `restore` stores whether the node went down, and 2 is the undo.
 * This step repeats the undo, so it keeps the key that running jobs have stored.
 */
export const returnStep = defineStep('restore', 3).returning<Restored>()

export async function restore(drill: Drill, fault: InjectedFault, measurements: Measurements): Promise<Restored> {
  const { context, observer, guard } = drill
  const { step } = context

  // Store the result, so that after a crash we don't wait for a node to go down that is already back.
  const wentDown = await step.run('restore', async () => (await waitUntilDown(drill, fault, measurements)) === 'down')
  await guard.release()
  if (!wentDown) return { at: observer.clock.now(), node: 'never-down' }

  // A rebooting node comes back on its own.
  const firstUndo = context.payload.kind === 'reboot' ? 'undone' : await undoFault(context)
  return step.run(returnStep, () => waitUntilBack(drill, firstUndo, measurements))
}

/**
 * Waits for the node to go offline. If the cluster can't be read for `maxBlindMs`, we assume that it has, so that it
 * isn't left without power.
 */
async function waitUntilDown(
  { context, observer }: Drill,
  fault: InjectedFault,
  measurements: Measurements,
): Promise<'down' | 'still-up'> {
  const { node, storage } = context.payload
  // There's nothing to wait for if we have already seen the node go down, or if it only lost a storage and stays
  // online.
  if (measurements.lostAt !== undefined || storage !== undefined) return 'down'
  if (measurements.stop?.code === 'not-gone') return 'still-up'

  const maxSeconds = fault.isCertain ? maxShutdownSeconds : maxUncertainShutdownSeconds
  let waitingSince: number | undefined
  let sawClusterAt = performance.now()

  async function checkNode(): Promise<'down' | 'still-up' | undefined> {
    const snapshot = await bestEffort(observer.takeSnapshot(), 'the next poll reads the cluster again')
    if (!snapshot) return performance.now() - sawClusterAt > maxBlindMs ? 'down' : undefined

    sawClusterAt = performance.now()
    waitingSince ??= snapshot.now
    if (!snapshot.online.includes(node) || hasBootedSinceFault(snapshot, fault)) return 'down'
    return snapshot.now - waitingSince > maxSeconds ? 'still-up' : undefined
  }

  const result = await context.pollUntil(checkNode, {
    intervalMs: snapshotIntervalMs,
    timeoutMs: maxShutdownSeconds * 1000,
  })
  return result ?? 'still-up'
}

/** Returns whether the node has booted since the fault, which is the only sign of a reboot between two snapshots. */
export const hasBootedSinceFault = ({ bootedAt = 0 }: Snapshot, fault: InjectedFault): boolean => bootedAt > fault.from

/**
 * Polls until the node is back. Keeps retrying the undo, because a node that was still shutting down has ignored it.
 */
async function waitUntilBack(
  { context, observer }: Drill,
  firstUndo: UndoResult,
  { lostAt }: Measurements,
): Promise<Restored> {
  const { payload, drills, job, pollUntil } = context
  const limits = payload.storage === undefined ? nodeLimits : storageLimits
  const escalate = createEscalation(context, limits)

  const startedAtMs = performance.now()
  let lastUndoAtMs = startedAtMs
  let lastUndo = firstUndo
  let waitingSince: number | undefined
  let now = 0

  async function checkNode(): Promise<Restored | undefined> {
    const snapshot = await bestEffort(observer.takeSnapshot(), 'the next poll reads the cluster again')
    if (snapshot) {
      now = snapshot.now
      waitingSince ??= now
      if (isBack(payload, snapshot, waitingSince)) return { at: now, node: 'back' }
    }

    // Stop waiting if a user has typed `drill done` to take over.
    const handledBy = await drills.handledBy(job.id)
    if (handledBy !== undefined) return { at: now, node: 'still-down', by: handledBy }

    // `now` doesn't advance while the cluster can't be read, so also use the local clock. Otherwise we would never ask
    // for help in that case.
    const waitedSeconds = Math.max(now - (waitingSince ?? now), (performance.now() - startedAtMs) / 1000)
    if (waitedSeconds > maxWaitSeconds) return { at: now, node: 'still-down' }

    // After `too-early` no request has been sent, so we can retry without a pause.
    const isRetryDue = lastUndo === 'too-early' || performance.now() - lastUndoAtMs > limits.retryMs
    if (isRetryDue) {
      const offlineSeconds = Math.max(waitedSeconds, now - (lostAt ?? now))
      lastUndoAtMs = performance.now()
      lastUndo = await retryUndo(context, { offlineMs: offlineSeconds * 1000 })
    }
    await escalate(waitedSeconds, lastUndo)
    return undefined
  }

  const restored = await pollUntil(checkNode, { intervalMs: snapshotIntervalMs, timeoutMs: maxWaitSeconds * 1000 })
  return restored ?? { at: now, node: 'still-down' }
}

/**
 * Returns a function to call on every poll while the node is down. It asks for help when that is due, repeats the
 * request every `askAgainSeconds`, and eventually lets an incident open.
 */
function createEscalation(context: DrillContext, { askAfterSeconds, incidentAfterSeconds }: typeof nodeLimits) {
  let timesAsked = 0
  let isIncidentAllowed = false

  function countDueHelpRequests(waitedSeconds: number, lastUndo: UndoResult): number {
    // A rebooting node comes back on its own, even if only a person could power it on.
    const cannotComeBack = lastUndo === 'needs-person' && context.payload.kind !== 'reboot'
    const isHelpNeeded = cannotComeBack || waitedSeconds > askAfterSeconds
    // One request is due as soon as help is needed, and another at each multiple of `askAgainSeconds`.
    return isHelpNeeded ? Math.floor(waitedSeconds / askAgainSeconds) + 1 : 0
  }

  return async (waitedSeconds: number, lastUndo: UndoResult): Promise<void> => {
    const timesDue = countDueHelpRequests(waitedSeconds, lastUndo)
    if (timesDue > timesAsked) {
      await askForHelp(context, { count: timesDue, lastUndo, isReminder: timesAsked > 0 })
      timesAsked = timesDue
    }

    // The drill has declared this outage as expected, so it alerts no one. Ending the expectation opens the incident.
    if (!isIncidentAllowed && waitedSeconds > incidentAfterSeconds) {
      await context.endExpectation({ succeeded: false })
      isIncidentAllowed = true
    }
  }
}

/**
 * Returns whether the node is online, or in a storage drill whether the storage is active. A storage status from before
 * `since` is ignored, because it may still say `active` from before the cut.
 */
function isBack({ node, storage }: DrillContext['payload'], snapshot: Snapshot, since: number): boolean {
  if (storage === undefined) return snapshot.online.includes(node)
  return snapshot.storage?.active === true && snapshot.storage.at >= since
}

interface HelpRequest {
  /** The number of this request, from 1. Each number posts a new message, and a repeat after a crash edits it. */
  count: number
  lastUndo: UndoResult
  isReminder: boolean
}

async function askForHelp(context: DrillContext, { count, lastUndo, isReminder }: HelpRequest): Promise<void> {
  const { payload, job, postInThread, translate, drills } = context
  const { node, storage } = payload
  // Record this before posting, because `drill done` is rejected until we have asked for help.
  await drills.noteHelpAsked(job.id)

  const values = { node, minutes: ((count - 1) * askAgainSeconds) / 60 }
  let title: string
  let instructions: string
  if (storage === undefined) {
    title = translate(count === 1 ? 'person' : 'personAgain', values)
    instructions = translate(`how-${chooseInstructions(context, lastUndo)}`, values)
  } else {
    title = translate('giveBack', { ...values, storage })
    instructions = translate('giveBackText', { ...values, storage })
  }

  const text = `${instructions} ${translate('personText')}`
  await postInThread(`person.${count}`, { title, state: 'waiting', text }, { isReminder })
}

/**
 * Chooses the `how-…` text that tells users what we have tried. It only mentions a webhook that accepted our request.
 */
function chooseInstructions(context: DrillContext, lastUndo: UndoResult): PowerControl['restore'] | 'refused' {
  const { restore: method } = context.powerDevices.powerControl(context.payload.node)
  if (method === 'webhook') return choosePowerOn(context) === 'webhook' && lastUndo === 'undone' ? method : 'person'
  // With Wake-on-LAN, `needs-person` means that our request failed.
  return method === 'wake' && lastUndo === 'needs-person' ? 'refused' : method
}
