/**
 * The phase of a drill that brings the broken node back, and asks a person for help if it cannot.
 * workers/drills/drill.ts calls it after the measuring, also if the drill was aborted.
 *
 * It first waits until the node is really down, because a node that is still shutting down ignores a request to power
 * on. It then reconnects or powers on the node, and repeats that until the node is back. A person is asked after five
 * minutes, or at once if nothing else can power it on. After 30 minutes (3 for a storage) an incident may open, and
 * after two hours the drill gives up.
 *
 * A crash repeats the unfinished wait, with its timers from zero.
 */
import type { PowerControl } from '../../../cluster/nodes/power-device.ts'
import { bestEffort } from '../../../core/observed.ts'
import { defineStep } from '../../../core/steps.ts'
import type { InjectedFault } from './inject-fault.ts'
import type { Measurements } from './measure.ts'
import { maxBlindMs, type Snapshot, snapshotIntervalMs } from './observe.ts'
import type { Drill, DrillContext } from './prepare.ts'
import { choosePowerOn, retryUndo, type UndoResult, undoFault } from './undo-fault.ts'

/** How a drill has left its node. */
export interface Restored {
  /** Seconds on Proxmox's clock. */
  at: number
  /** `back`: online, or connected to its storage again. `never-down`: it ignored the command to shut down. */
  node: 'back' | 'still-down' | 'never-down'
  /** The person who said that the node is handled, which ended the waiting. */
  by?: string
}

// All seconds in this file are counted on Proxmox's clock.
const maxShutdownSeconds = 20 * 60
/** If a crash hid whether the node was told to shut down, it may never do so. */
const maxUncertainShutdownSeconds = 60
const askAgainSeconds = 10 * 60
const maxWaitSeconds = 2 * 3600

/**
 * How often the fault is undone again, when a person is asked for help, and when the people on call are told. Until a node
 * votes, nothing shows whether it boots or is still off.
 */
const nodeLimits = { retryMs: 30_000, askAfterSeconds: 5 * 60, incidentAfterSeconds: 30 * 60 }
const storageLimits = { retryMs: 10_000, askAfterSeconds: 3 * 60, incidentAfterSeconds: 3 * 60 }

/** The first iteration of `restore` stores whether the node went down, and the second undoes the fault. */
export const returnStep = defineStep('restore', 3).returning<Restored>()

export async function restore(drill: Drill, fault: InjectedFault, measurements: Measurements): Promise<Restored> {
  const { context, observer } = drill
  const { runStep } = context

  // The answer is stored: after a crash the node may be back, and nobody must wait for it to go down again.
  const wentDown = await runStep('restore', async () => (await waitUntilDown(drill, fault, measurements)) === 'down')
  if (!wentDown) return { at: observer.clock.now(), node: 'never-down' }

  // A node that reboots comes back by itself.
  const firstUndo = context.payload.kind === 'reboot' ? 'undone' : await undoFault(context)
  return runStep(returnStep, () => waitUntilBack(drill, firstUndo, measurements))
}

/** If the cluster cannot be read for `maxBlindMs`, the node counts as down, so that it is not left without power. */
async function waitUntilDown(
  { context, observer }: Drill,
  fault: InjectedFault,
  measurements: Measurements,
): Promise<'down' | 'still-up'> {
  const { node, storage } = context.payload
  // There is nothing to wait for if the measuring saw the node go, or if it has only lost a storage and stays online.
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

/** A fast reboot can fall between two snapshots. Then only the boot time shows that the node was down. */
export const hasBootedSinceFault = ({ bootedAt = 0 }: Snapshot, fault: InjectedFault): boolean => bootedAt > fault.from

/** Polls until the node is back, and retries the undo: a node that was still shutting down has ignored the first one. */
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

    // Somebody has typed `drill done` to take the node over.
    const handledBy = await drills.handledBy(job.id)
    if (handledBy !== undefined) return { at: now, node: 'still-down', by: handledBy }

    // `now` stands still while the cluster cannot be read. Without the local clock, nobody would be asked for help then.
    const waitedSeconds = Math.max(now - (waitingSince ?? now), (performance.now() - startedAtMs) / 1000)
    if (waitedSeconds > maxWaitSeconds) return { at: now, node: 'still-down' }

    // `too-early` has sent nothing, so it needs no pause before the next try.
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

/** Returns a function to call while the node is down. It asks for help when that is due, and later lets an incident open. */
function createEscalation(context: DrillContext, { askAfterSeconds, incidentAfterSeconds }: typeof nodeLimits) {
  let timesAsked = 0
  let isIncidentAllowed = false

  function countDueRequests(waitedSeconds: number, lastUndo: UndoResult): number {
    // A node that reboots comes back by itself, even if only a person could power it on.
    const cannotComeBack = lastUndo === 'needs-person' && context.payload.kind !== 'reboot'
    const isHelpNeeded = cannotComeBack || waitedSeconds > askAfterSeconds
    return isHelpNeeded ? Math.floor(waitedSeconds / askAgainSeconds) + 1 : 0
  }

  return async (waitedSeconds: number, lastUndo: UndoResult): Promise<void> => {
    const timesDue = countDueRequests(waitedSeconds, lastUndo)
    if (timesDue > timesAsked) {
      await askForHelp(context, { iteration: timesDue, lastUndo, isReminder: timesAsked > 0 })
      timesAsked = timesDue
    }

    // An outage that the drill expects alerts nobody. Ending the expectation opens the incident.
    if (!isIncidentAllowed && waitedSeconds > incidentAfterSeconds) {
      await context.endExpectation({ succeeded: false })
      isIncidentAllowed = true
    }
  }
}

/** A storage's status from before `since` is stale: it may still say `active` from before the cut. */
function isBack({ node, storage }: DrillContext['payload'], snapshot: Snapshot, since: number): boolean {
  if (storage === undefined) return snapshot.online.includes(node)
  return snapshot.storage?.active === true && snapshot.storage.at >= since
}

interface HelpRequest {
  /** Counts from 1. Each iteration posts a new message; after a crash the message of the same one is edited. */
  iteration: number
  lastUndo: UndoResult
  isReminder: boolean
}

async function askForHelp(context: DrillContext, { iteration, lastUndo, isReminder }: HelpRequest): Promise<void> {
  const { payload, job, postInThread, translate, drills } = context
  const { node, storage } = payload
  // This comes before the message, because `drill done` is refused until help was asked for.
  await drills.noteHelpAsked(job.id)

  const values = { node, minutes: ((iteration - 1) * askAgainSeconds) / 60 }
  let title: string
  let instructions: string
  if (storage === undefined) {
    title = translate(iteration === 1 ? 'person' : 'personAgain', values)
    instructions = translate(`how-${chooseInstructions(context, lastUndo)}`, values)
  } else {
    title = translate('giveBack', { ...values, storage })
    instructions = translate('giveBackText', { ...values, storage })
  }

  const text = `${instructions} ${translate('personText')}`
  await postInThread(`person.${iteration}`, { title, state: 'waiting', text }, { isReminder })
}

/** People are told that a webhook was asked only if it has accepted a request. */
function chooseInstructions(context: DrillContext, lastUndo: UndoResult): PowerControl['restore'] | 'refused' {
  const { restore: method } = context.powerDevices.powerControl(context.payload.node)
  if (method === 'webhook') return choosePowerOn(context) === 'webhook' && lastUndo === 'undone' ? method : 'person'
  return method === 'wake' && lastUndo === 'needs-person' ? 'refused' : method
}
