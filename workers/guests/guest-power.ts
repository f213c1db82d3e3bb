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
 * After a crash, the job finds its task again by type and VMID, so a guest isn't rebooted twice. An unfinished `check`
 * step starts over.
 */
import { z } from 'zod'
import { findSameGuest, guestTitle } from '../../src/cluster/guests/guest.ts'
import { describeGuestNow, GuestId, guestButton, listGuestLocks, taskType } from '../../src/cluster/guests/guest-job.ts'
import { type PowerAction, stateAfter } from '../../src/cluster/guests/power-command.ts'
import {
  type ConditionReading,
  isInTransition,
  judgeState,
  readCondition,
  warnOfCondition,
} from '../../src/cluster/guests/read-condition.ts'
import { UserError } from '../../src/core/errors.ts'
import { type GuestCondition, judgeGuest } from '../../src/core/evidence/guest-condition.ts'
import { known } from '../../src/core/observed.ts'
import { defineWorker, type OutcomeWith } from '../../src/core/worker.ts'
import { readStartError } from '../../src/proxmox/tasks/task-error.ts'

const powerActions = Object.keys(stateAfter) as [PowerAction, ...PowerAction[]]

/** Returns the task types that Proxmox may use for an action. HA has its own for starting and stopping guests. */
function listTaskTypes(kind: 'qemu' | 'lxc', action: PowerAction): string[] {
  if (action === 'suspend') return ['qmpause']

  const directType = taskType({ kind }, action)
  if (action === 'start') return [directType, 'hastart']
  if (action === 'stop' || action === 'shutdown') return [directType, 'hastop']
  return [directType]
}

/** How long to wait for HA to act. The HA manager and the node's HA service each work in 10-second rounds. */
const haTimeoutMs = 180_000
/** How long to wait for the node to start the guest again after the reboot task has finished. */
const rebootTimeoutMs = 60_000
/** How long to watch a resumed VM. It retries the failed write, and freezes within this time if that fails again. */
const refreezeTimeoutMs = 4000
/** How long to wait for the guest to stop after its shutdown or reboot task was interrupted. */
const forcedStopTimeoutMs = 10_000

/** Returns whether the action asks the guest's operating system to shut down, and waits for it. */
const isGracefulAction = (action: PowerAction): boolean => action === 'shutdown' || action === 'reboot'

/** The conditions in which a guest already has a process that isn't working, so starting it wouldn't help. */
const unstartableConditions: readonly GuestCondition[] = ['halted', 'frozen', 'start-failed', 'unfamiliar']

type PowerOutcome = OutcomeWith<'guest' | 'now'>

export default defineWorker({
  payload: GuestId.extend({
    action: z.enum(powerActions),
    /** For `shutdown` and `reboot`: how long the guest may take to shut down. */
    timeoutSeconds: z.int().min(1).optional(),
    /** For `shutdown`: whether to force the guest off when the timeout expires. */
    force: z.boolean().optional(),
    /** Set in bulk jobs. Skips `start` if the guest is running, and skips the other actions if it is stopped. */
    maySkip: z.boolean().optional(),
  }),
  permissions: [{ path: '/vms/{vmid}', privileges: ['VM.PowerMgmt'] }],
  interrupts({ vmid, action }) {
    if (action === 'start' || action === 'resume') return []
    return [{ vmid, effect: action === 'reboot' || action === 'reset' ? 'restarts' : 'stops' }]
  },
  locks: listGuestLocks,
  // A forced stop doesn't wait for the guest's lock if a shutdown or reboot is holding it.
  precedence({ action }) {
    if (action === 'stop') return 'overrules'
    return isGracefulAction(action) ? 'yields' : undefined
  },
  text: {
    en: {
      steps: { find: 'Find its node', act: 'Send the request to Proxmox', check: 'Check its state' },
      done: '{guest} {now}',
      strings: {
        'did-start': 'started on {node}',
        'did-stop': 'stopped',
        'did-shutdown': 'shut down',
        'did-reboot': 'rebooted',
        'did-reset': 'reset',
        'did-suspend': 'paused',
        'did-resume': 'resumed',
        waiting: 'is waiting for HA',
        notWorking: 'is not running normally',
        mayStillStop: 'If its system has received the request to shut down, it may still do so.',
        overruled: 'Its task was interrupted, as by a forced stop. It is off, but may not have shut down cleanly.',
        late: 'HA has accepted the request but not carried it out yet. See: why {vmid}',
      },
      errors: {
        'not-back': { says: '{name} ({vmid}) shut down but did not start again.', hint: 'vm start {vmid}' },
        'ha-start-failed': { says: 'HA could not start {name} ({vmid}), and has given up.', hint: 'why {vmid}' },
        'frozen-again': {
          says: '{name} ({vmid}) was resumed and froze again: its disk still fails. Make room on its storage, or bring that back.',
          hint: 'why {vmid}',
        },
      },
    },
    es: {
      steps: { find: 'Buscar su nodo', act: 'Enviar la solicitud a Proxmox', check: 'Comprobar su estado' },
      done: '{guest} {now}',
      strings: {
        'did-start': 'se inició en {node}',
        'did-stop': 'se detuvo',
        'did-shutdown': 'se apagó',
        'did-reboot': 'se reinició',
        'did-reset': 'se reseteó',
        'did-suspend': 'quedó en pausa',
        'did-resume': 'se reanudó',
        waiting: 'espera a HA',
        notWorking: 'no funciona con normalidad',
        mayStillStop: 'Si su sistema recibió la solicitud de apagarse, todavía puede hacerlo.',
        overruled: 'Su tarea se interrumpió, como en una detención forzada. Se detuvo, quizá sin un apagado ordenado.',
        late: 'HA aceptó la solicitud, pero todavía no la cumplió. Mira: why {vmid}',
      },
      errors: {
        'not-back': { says: '{name} ({vmid}) se apagó, pero no volvió a iniciarse.', hint: 'vm start {vmid}' },
        'ha-start-failed': { says: 'HA no pudo iniciar {name} ({vmid}) y dejó de intentarlo.', hint: 'why {vmid}' },
        'frozen-again': {
          says: '{name} ({vmid}) se reanudó y volvió a congelarse: su disco sigue fallando. Libera espacio en su almacenamiento o recupéralo.',
          hint: 'why {vmid}',
        },
      },
    },
  },
  async run(context) {
    const { payload, proxmox, job, runStep, startTaskOnce, waitForTask, pollUntil } = context
    const { addCardFields, translate, strings, userError } = context
    const { vmid, kind, name, action, timeoutSeconds, force } = payload

    const guest = guestTitle(payload)
    const wantedState = stateAfter[action]

    const initial = await runStep('find', async () => {
      const location = await findSameGuest(proxmox, payload, job.cluster)
      const { node } = location
      const needsState = payload.maySkip || action === 'resume'
      if (!needsState) return { node }

      const before =
        action === 'start' ? await readCondition(proxmox, location) : judgeState(await proxmox.guestState(location))
      const hasNothingToDo = before.condition === (action === 'start' ? 'works' : 'stopped')
      return {
        node,
        before,
        isSkipped: payload.maySkip === true && hasNothingToDo,
        wasFrozen: before.condition === 'frozen',
      }
    })
    const { node, before, isSkipped, wasFrozen } = initial
    // Only the children of a bulk job are skipped. Their titles are never shown, so this one is a placeholder.
    if (isSkipped) return { verified: known(initial), title: guest, isSkipped }

    // Report a broken guest's condition instead of starting it, since Proxmox would just say that it's running.
    if (action === 'start' && before && unstartableConditions.includes(before.condition))
      return describeResult(before, node)

    const upid = await startTaskOnce('act', {
      node,
      types: listTaskTypes(kind, action),
      id: String(vmid),
      send: () => proxmox.guestPower({ node, kind, vmid }, action, { timeout: timeoutSeconds, forceStop: force }),
    })
    const taskEnd = await waitForTask('act', upid).catch(rethrowUnlessForcedStop)
    if (taskEnd === 'overruled') {
      const values = { guest, now: translate('did-stop') }
      return { verified: known('stopped'), values, warnings: [translate('overruled')] }
    }
    const { starttime } = taskEnd

    // Use the task type (`hastart` or `hastop`, the sixth field of the task ID) to see whether HA took over. The HA
    // configuration may have changed since the task started.
    const isDoneByHa = (taskEnd.upid.split(':')[5] ?? '').startsWith('ha')

    return runStep('check', async () => {
      if (isDoneByHa) return waitForHa()

      if (wasFrozen) await checkNotFrozenAgain()
      return action === 'reboot' ? waitForReboot() : describeResult(await checkState(), node)
    })

    /**
     * Returns `overruled` if a shutdown or reboot task failed because someone forced the guest off, and rethrows any
     * other error. A forced stop, whether from Quorum or Proxmox's web interface, first interrupts the waiting task.
     */
    async function rethrowUnlessForcedStop(error: unknown): Promise<'overruled'> {
      const isInterrupted = error instanceof UserError && /interrupt/.test(error.raw ?? '')
      if (!isInterrupted || !isGracefulAction(action)) throw error

      const checkStopped = async () =>
        judgeState(await proxmox.guestState({ node, kind, vmid })).condition === 'stopped' || undefined
      if (!(await pollUntil(checkStopped, { intervalMs: 1000, timeoutMs: forcedStopTimeoutMs }))) throw error
      return 'overruled'
    }

    /** Builds the job's result, with a warning if the guest should be running but isn't working normally. */
    function describeResult(reading: ConditionReading, finalNode: string): PowerOutcome {
      const warnings = wantedState === 'running' ? warnOfCondition({ job, strings }, payload, reading) : []
      const now = warnings.length > 0 ? translate('notWorking') : translate(`did-${action}`, { node: finalNode })
      const fields = finalNode === node ? [] : [{ name: strings.labels.node, value: finalNode }]

      // Proxmox can't tell whether the operating system boots, so offer a screenshot.
      const isBooting = kind === 'qemu' && (action === 'start' || action === 'reset')
      const actions = isBooting ? [guestButton('vm screen', vmid, strings)] : []
      return { verified: known(reading), values: { guest, now }, fields, warnings, actions }
    }

    /** Waits for HA to carry out the request. Throws if HA gives up starting the guest, and warns on a timeout. */
    async function waitForHa(): Promise<PowerOutcome> {
      let latestReading: ConditionReading | undefined
      let startError: string | undefined
      const findResult = async (): Promise<PowerOutcome | 'given-up' | undefined> => {
        // Look up the guest's node each time, because HA may start it on a different one.
        const location = (await proxmox.resources()).guests.find((candidate) => candidate.vmid === vmid)
        if (!location) return undefined

        latestReading =
          wantedState === 'running'
            ? await readCondition(proxmox, location)
            : judgeState(await proxmox.guestState(location))
        if (wantedState === 'running' && latestReading.condition === 'stopped') {
          startError = (await readStartError(proxmox, location, starttime)) ?? startError
          // After a failed start, HA keeps retrying, possibly on another node, until it enters the `error` state.
          if (startError !== undefined && location.haState === 'error') return 'given-up'
        }

        const hasSettled =
          wantedState === 'running' ? hasStartEnded(latestReading) : latestReading.condition === wantedState
        // Wait until the HA manager has noticed the stop too, because it drops new requests for the guest until then.
        const isStopPending = wantedState === 'stopped' && location.haState === 'request_stop'
        return hasSettled && !isStopPending ? describeResult(latestReading, location.node) : undefined
      }

      const result = await pollUntil(findResult, {
        intervalMs: 2000,
        timeoutMs: haTimeoutMs + (timeoutSeconds ?? 0) * 1000,
      })
      if (result === 'given-up') return failStart(userError('ha-start-failed', { name, vmid }, { raw: startError }))
      if (result) return result

      const warnings = [translate('late', { vmid })]
      if (startError !== undefined) warnings.push(startError)
      return { verified: known(latestReading), values: { guest, now: translate('waiting') }, warnings }
    }

    /** Waits for the guest to start again after the reboot task. Throws `not-back` if it doesn't. */
    async function waitForReboot(): Promise<PowerOutcome> {
      const findRestart = async (): Promise<ConditionReading | 'left-to-ha' | { error: string } | undefined> => {
        const { uptime, haManaged } = await proxmox.guestState({ node, kind, vmid })
        // An uptime that reaches back to before the task means that the guest hasn't restarted yet.
        const isOldProcess = uptime > (await proxmox.nodeTime(node)) - starttime
        if (isOldProcess) return undefined

        const reading = await readCondition(proxmox, { node, kind, vmid })
        if (reading.condition !== 'stopped') return hasStartEnded(reading) ? reading : undefined
        if (haManaged) return 'left-to-ha'

        const error = await readStartError(proxmox, { node, vmid }, starttime)
        return error === undefined ? undefined : { error }
      }

      const restart = await pollUntil(findRestart, { intervalMs: 1000, timeoutMs: rebootTimeoutMs })
      if (restart === 'left-to-ha') return waitForHa()
      if (!restart) throw userError('not-back', { name, vmid })
      if ('error' in restart) return failStart(userError('not-back', { name, vmid }, { raw: restart.error }))
      return describeResult(restart, node)
    }

    /** Shows the guest as stopped in the chat message, which would otherwise keep its earlier state, then throws. */
    async function failStart(error: UserError): Promise<never> {
      await addCardFields([{ name: strings.labels.status, value: strings.guestStates.stopped }])
      throw error
    }

    async function checkNotFrozenAgain(): Promise<void> {
      const checkFrozen = async () =>
        judgeGuest(await proxmox.guestState({ node, kind, vmid })) === 'frozen' || undefined
      const isFrozen = await pollUntil(checkFrozen, { intervalMs: 1000, timeoutMs: refreezeTimeoutMs })
      if (isFrozen) throw userError('frozen-again', { name, vmid })
    }

    async function checkState(): Promise<ConditionReading> {
      const reading = judgeState(await proxmox.guestState({ node, kind, vmid }))
      if (hasFailed(action, reading))
        throw new UserError('not-there-after', { what: `${guest}: ${strings.guestStates[wantedState]}` })
      return reading
    }
  },
  async leftovers(context) {
    const { payload, results, translate, isCancelled } = context
    const lines = await describeGuestNow(context)

    // Cancelling only stops the task that waits. The guest's operating system may still go on to shut down.
    if (isCancelled && isGracefulAction(payload.action) && results.has('find')) lines.push(translate('mayStillStop'))
    return lines
  },
})

/**
 * Returns whether the action had no effect. A guest that did start but isn't working normally isn't treated as a
 * failure. It gets a warning that describes its state instead.
 */
function hasFailed(action: PowerAction, { condition }: ConditionReading): boolean {
  if (action === 'resume') return condition !== 'works'
  if (stateAfter[action] === 'running') return ['stopped', 'unknown', 'frozen'].includes(condition)
  return condition !== stateAfter[action]
}

/** Returns whether a guest has finished starting, whether or not it now works. */
const hasStartEnded = (reading: ConditionReading): boolean =>
  reading.condition !== 'stopped' && reading.condition !== 'unknown' && !isInTransition(reading)
