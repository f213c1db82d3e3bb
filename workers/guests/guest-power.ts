/**
 * The worker for the power commands, such as `vm start`. It starts, stops, shuts down, reboots, resets, pauses or
 * resumes a guest, and then verifies the result.
 *
 * A successful Proxmox task doesn't prove that the action worked, so the `check` step handles three special cases:
 * - For a guest managed by HA, the task only passes the request on to HA (`waitForHa`). If HA takes too long, the job
 *   ends with a warning instead of an error, because HA may still act.
 * - A VM that was frozen by a disk error can freeze again right after it is resumed (`checkNotFrozenAgain`).
 * - A VM's reboot task only shuts it down, and a second task starts it again (`waitForReboot`).
 *
 * HA drops a stop that arrives while it is moving the guest, so the `find` step first waits for such a move to end. If
 * the move keeps failing, no stop gets through, and the job's error offers the HA state `stopped` instead.
 *
 * After a crash, the job finds its task again by type and VMID, so a guest isn't rebooted twice. An unfinished `check`
 * step starts over.
 */
import { z } from 'zod'
import { followHaRequest, followReboot, waitForHaMove } from '../../src/cluster/guests/follow-power.ts'
import { findSameGuest, guestTitle } from '../../src/cluster/guests/guest.ts'
import { describeGuestNow, GuestId, guestButton, listGuestLocks, taskType } from '../../src/cluster/guests/guest-job.ts'
import { sidOf } from '../../src/cluster/guests/ha-state.ts'
import { type PowerAction, stateAfter } from '../../src/cluster/guests/power-actions.ts'
import {
  type ConditionReading,
  judgeState,
  readCondition,
  warnOfCondition,
} from '../../src/cluster/guests/read-condition.ts'
import { BulkPayload } from '../../src/cluster/guests/selection.ts'
import { describeFailingMove } from '../../src/cluster/guests/stranded/move-retries.ts'
import { UserError } from '../../src/core/errors.ts'
import { type GuestCondition, judgeGuest } from '../../src/core/evidence/guest-condition.ts'
import { isHaMoving, mayHaStart } from '../../src/core/evidence/ha-protection.ts'
import type { TaskEnd, Verified } from '../../src/core/step-runner.ts'
import { defineWorker, type LaterJob, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { Guest, GuestRef } from '../../src/proxmox/port.ts'
import { text } from './guest-power.text.ts'

const powerActions = Object.keys(stateAfter) as [PowerAction, ...PowerAction[]]

/** Returns the task types that Proxmox may use for an action. HA has its own for starting and stopping guests. */
function listTaskTypes(kind: 'qemu' | 'lxc', action: PowerAction): string[] {
  if (action === 'suspend') return ['qmpause']

  const directType = taskType({ kind }, action)
  if (action === 'start') return [directType, 'hastart']
  if (action === 'stop' || action === 'shutdown') return [directType, 'hastop']
  return [directType]
}

/** How long to watch a resumed VM. It retries the failed write, and freezes within this time if that fails again. */
const refreezeTimeoutMs = 4000
/** How long to wait for the guest to stop after its shutdown or reboot task was interrupted. */
const forcedStopTimeoutMs = 10_000

/** Returns whether the action asks the guest's operating system to shut down, and waits for it. */
const isGracefulAction = (action: PowerAction): boolean => action === 'shutdown' || action === 'reboot'

/** The conditions in which a guest already has a process that isn't working, so starting it wouldn't help. */
const unstartableConditions: readonly GuestCondition[] = ['halted', 'frozen', 'start-failed', 'unfamiliar']

const GuestPowerPayload = GuestId.extend({
  action: z.enum(powerActions),
  /** For `shutdown` and `reboot`: how long the guest may take to shut down. */
  timeoutSeconds: z.int().min(1).optional(),
  /** For `shutdown`: whether to force the guest off when the timeout expires. */
  force: z.boolean().optional(),
  /** Set in bulk jobs. Skips `start` if the guest is running, and skips the other actions if it is stopped. */
  maySkip: z.boolean().optional(),
})

/** Returns whether the job stops one or many guests by force. */
function isForcedStop({ worker, payload }: LaterJob): boolean {
  if (worker === 'guest-power') return GuestPowerPayload.safeParse(payload).data?.action === 'stop'

  const bulk = worker === 'guest-bulk' ? BulkPayload.safeParse(payload).data : undefined
  return bulk?.worker === 'guest-power' && bulk.options.action === 'stop'
}

type Context = RunContext<z.output<typeof GuestPowerPayload>, typeof text.en>
type PowerOutcome = OutcomeWith<'guest' | 'now'>

/** The stored result of the `find` step. It only has `node` unless the job may be skipped or resumes the guest. */
interface InitialState {
  node: string
  /** The guest's status and condition (such as `works`, `stopped` or `frozen`) before the action. */
  before?: ConditionReading
  isSkipped?: boolean
  wasFrozen?: boolean
}

export default defineWorker({
  payload: GuestPowerPayload,
  permissions: [{ path: '/vms/{vmid}', privileges: ['VM.PowerMgmt'] }],
  interrupts({ vmid, action }) {
    if (action === 'start' || action === 'resume') return []
    return [{ vmid, effect: action === 'reboot' || action === 'reset' ? 'restarts' : 'stops' }]
  },
  locks: listGuestLocks,
  // A forced stop doesn't wait for the guest's lock if a shutdown or reboot is holding it.
  yieldsTo: async (later, { action }) => (isGracefulAction(action) && isForcedStop(later) ? 'overrule' : 'wait'),
  text,
  steps: ['find', 'act', 'check'],
  async run(context) {
    const { payload, step } = context
    const { vmid, kind, action } = payload

    // This is a `verify`, because in two cases the job sends nothing and this reading is its result.
    const initial = await step.verify('find', () => readInitialState(context))
    const { node, before, isSkipped } = initial
    // Only the parts of a bulk job are skipped. Their titles are never shown, so this one is a placeholder.
    if (isSkipped) return step.finish(initial, { title: guestTitle(payload), isSkipped })

    // Report a broken guest's condition instead of starting it, since Proxmox would just say that it's running.
    if (action === 'start' && before && unstartableConditions.includes(before.condition))
      return step.finish(initial, describeResult(context, before, node))

    const guest = { node, kind, vmid }
    const end = await runPowerTask(context, guest)
    if (end.kind === 'overruled') return step.finish(end.isStopped, describeForcedStop(context))

    return step.verify('check', () => checkResult(context, guest, end.task, initial))
  },
  async leftovers(context) {
    const { payload, results, translate, isCancelled } = context
    const lines = await describeGuestNow(context)

    // Cancelling only stops the task that waits. The guest's operating system may still go on to shut down.
    if (isCancelled && isGracefulAction(payload.action) && results.has('find')) lines.push(translate('mayStillStop'))
    return lines
  },
})

/** Finds the guest's node, and reads its condition if a later decision depends on it. */
async function readInitialState(context: Context): Promise<InitialState> {
  const { payload, proxmox, job } = context
  const { action, maySkip } = payload
  const isStop = stateAfter[action] === 'stopped'
  const location = isStop ? await findGuestAfterHaMove(context) : await findSameGuest(proxmox, payload, job.cluster)
  const { node } = location
  const needsState = maySkip || action === 'resume'
  if (!needsState) return { node }

  const before =
    action === 'start' ? await readCondition(proxmox, location) : judgeState(await proxmox.guestState(location))
  // Don't skip the stop of a guest that is off if HA is about to start it, as it does right after a relocation. The
  // stop is what tells HA to leave the guest off.
  const needsHaStop = isStop && mayHaStart(location.haState)
  const hasNothingToDo = !needsHaStop && before.condition === (action === 'start' ? 'works' : 'stopped')
  return { node, before, isSkipped: maySkip === true && hasNothingToDo, wasFrozen: before.condition === 'frozen' }
}

/**
 * Returns the guest and its current node. If HA is moving the guest to another node, first waits for that move to end.
 * @throws UserError `ha-moving` if the move hasn't ended when the wait times out, or keeps failing.
 */
async function findGuestAfterHaMove(context: Context): Promise<Guest> {
  const { payload, proxmox, job, userError } = context
  const { vmid, name } = payload

  const before = await findSameGuest(proxmox, payload, job.cluster)
  if (!isHaMoving(before.haState)) return before

  const end = await waitForHaMove(context, vmid)
  const after = await findSameGuest(proxmox, payload, job.cluster)
  if (!isHaMoving(after.haState)) return after
  if (end !== 'fails') throw userError('ha-moving', { name, vmid })

  const failure = await describeFailure(context, after.node)
  throw userError('stop-in-failing-move', { failure, vmid })
}

const describeFailure = ({ payload, proxmox, job }: Context, node: string): Promise<string> =>
  describeFailingMove(proxmox, { sid: sidOf(payload), name: payload.name, node }, job.language)

/** Runs the task. Returns `overruled` if it failed because of a forced stop, and rethrows any other error. */
async function runPowerTask(
  context: Context,
  guest: GuestRef,
): Promise<{ kind: 'finished'; task: TaskEnd } | { kind: 'overruled'; isStopped: Verified<true> }> {
  const { payload, proxmox, step } = context
  const { action, timeoutSeconds, force } = payload

  const upid = await step.startTask('act', {
    node: guest.node,
    types: listTaskTypes(guest.kind, action),
    id: String(guest.vmid),
    send: () => proxmox.guestPower(guest, action, { timeout: timeoutSeconds, forceStop: force }),
  })
  try {
    return { kind: 'finished', task: await step.waitForTask('act', upid) }
  } catch (error) {
    // A forced stop, whether from Quorum or Proxmox's web interface, first interrupts a waiting shutdown or reboot.
    const isInterrupted = error instanceof UserError && /interrupt/.test(error.raw ?? '')
    if (!isInterrupted || !isGracefulAction(action)) throw error

    const isStopped = await step.verify('act', () => waitForForcedStop(context, guest, error), { key: 'forced-stop' })
    return { kind: 'overruled', isStopped }
  }
}

/** Waits for the guest to stop. If it doesn't, nobody has forced it off, so this throws the task's own error. */
async function waitForForcedStop(
  { proxmox, pollUntil }: Context,
  guest: GuestRef,
  taskError: UserError,
): Promise<true> {
  const checkStopped = async () => judgeState(await proxmox.guestState(guest)).condition === 'stopped' || undefined
  const isStopped = await pollUntil(checkStopped, { intervalMs: 1000, timeoutMs: forcedStopTimeoutMs })
  if (!isStopped) throw taskError
  return isStopped
}

/** Finds out whether the action has worked, now that its task has succeeded. */
async function checkResult(
  context: Context,
  guest: GuestRef,
  task: TaskEnd,
  initial: InitialState,
): Promise<PowerOutcome> {
  if (isDoneByHa(task)) return waitForHa(context, guest, task)

  if (initial.wasFrozen) await checkNotFrozenAgain(context, guest)
  if (context.payload.action === 'reboot') return waitForReboot(context, guest, task)
  return describeResult(context, await checkState(context, guest), guest.node)
}

/**
 * Returns whether HA took over, judging by the task type (`hastart` or `hastop`, the sixth field of the task ID). The
 * HA configuration may have changed since the task started.
 */
const isDoneByHa = ({ upid }: TaskEnd): boolean => (upid.split(':')[5] ?? '').startsWith('ha')

/**
 * Waits for HA to start or stop the guest, and returns the job's result. The result has a warning if HA may still act
 * later, because it is disarmed or our wait has timed out.
 * @throws UserError if HA ignored the stop because it was moving the guest, or has given up starting the guest.
 */
async function waitForHa(context: Context, guest: GuestRef, task: TaskEnd): Promise<PowerOutcome> {
  const { payload, translate, userError } = context
  const { vmid, name } = payload

  const end = await followHaRequest(context, payload, task.starttime)
  if (end.kind === 'settled') return describeResult(context, end.reading, guest.node, end.node)
  if (end.kind === 'dropped') throw userError('ha-moving', { name, vmid })
  if (end.kind === 'move-fails')
    return failStart(context, userError('ha-move-fails', { failure: await describeFailure(context, end.node), vmid }))
  if (end.kind === 'given-up')
    return failStart(context, userError('ha-start-failed', { name, vmid }, { raw: end.startError }))

  const values = { guest: guestTitle(payload), now: translate('waiting') }
  if (end.kind === 'disarmed') return { values, warnings: [translate('disarmed')] }

  const warnings = [translate('late', { vmid })]
  if (end.startError !== undefined) warnings.push(end.startError)
  return { values, warnings }
}

/** Waits for the guest to start again after the reboot task. Throws `not-back` if it doesn't. */
async function waitForReboot(context: Context, guest: GuestRef, task: TaskEnd): Promise<PowerOutcome> {
  const { payload, userError } = context
  const { vmid, name } = payload

  const end = await followReboot(context, guest, task.starttime)
  if (end.kind === 'started') return describeResult(context, end.reading, guest.node)
  if (end.kind === 'left-to-ha') return waitForHa(context, guest, task)
  if (end.kind === 'timed-out') throw userError('not-back', { name, vmid })
  return failStart(context, userError('not-back', { name, vmid }, { raw: end.startError }))
}

/** Shows the guest as stopped in the chat message, which would otherwise keep its earlier state, then throws. */
async function failStart({ addCardFields, strings }: Context, error: UserError): Promise<never> {
  await addCardFields([{ name: strings.labels.status, value: strings.guestStates.stopped }])
  throw error
}

/** Watches a resumed VM for a few seconds, and throws `frozen-again` if its disk still fails. */
async function checkNotFrozenAgain(
  { payload, proxmox, pollUntil, userError }: Context,
  guest: GuestRef,
): Promise<void> {
  const checkFrozen = async () => judgeGuest(await proxmox.guestState(guest)) === 'frozen' || undefined
  const isFrozen = await pollUntil(checkFrozen, { intervalMs: 1000, timeoutMs: refreezeTimeoutMs })
  if (isFrozen) throw userError('frozen-again', { name: payload.name, vmid: payload.vmid })
}

/** Returns the guest's condition, and throws if the action had no effect. */
async function checkState({ payload, proxmox, strings }: Context, guest: GuestRef): Promise<ConditionReading> {
  const reading = judgeState(await proxmox.guestState(guest))
  if (!hasFailed(payload.action, reading)) return reading

  const wantedState = strings.guestStates[stateAfter[payload.action]]
  throw new UserError('not-there-after', { what: `${guestTitle(payload)}: ${wantedState}` })
}

/**
 * Returns whether the action had no effect. `stateAfter` holds each action's expected state, such as `running` for
 * `reboot`. A guest that did start but isn't working normally isn't treated as a failure. It gets a warning that
 * describes its state instead.
 */
function hasFailed(action: PowerAction, { condition }: ConditionReading): boolean {
  if (action === 'resume') return condition !== 'works'
  if (stateAfter[action] === 'running') return ['stopped', 'unknown', 'frozen'].includes(condition)
  return condition !== stateAfter[action]
}

/** Builds the job's result, with a warning if the guest should be running but isn't working normally. */
function describeResult(
  context: Context,
  reading: ConditionReading,
  initialNode: string,
  finalNode: string = initialNode,
): PowerOutcome {
  const { payload, translate, strings } = context
  const { vmid, kind, action } = payload

  const warnings = stateAfter[action] === 'running' ? warnOfCondition(context, payload, reading) : []
  const now = warnings.length > 0 ? translate('notWorking') : translate(`did-${action}`, { node: finalNode })
  const fields = finalNode === initialNode ? [] : [{ name: strings.labels.node, value: finalNode }]

  // Proxmox can't tell whether the operating system boots, so offer a screenshot.
  const isBooting = kind === 'qemu' && (action === 'start' || action === 'reset')
  const actions = isBooting ? [guestButton('vm screen', vmid, strings)] : []
  return { values: { guest: guestTitle(payload), now }, fields, warnings, actions }
}

function describeForcedStop({ payload, translate }: Context): PowerOutcome {
  const values = { guest: guestTitle(payload), now: translate('did-stop') }
  return { values, warnings: [translate('overruled')] }
}
