/**
 * Starts, stops, shuts down, reboots, resets, pauses or resumes a guest, and reads the result back.
 *
 * A successful task does not prove that result. For a guest that HA (Proxmox's high-availability manager) controls, the
 * task only passes on the request. A VM's reboot leaves the start to a second task, and a VM that was frozen by a disk
 * error can freeze again right after it is resumed. The step `check` waits for each of these. If HA takes too long, the
 * job ends with a warning, because HA may still act.
 *
 * After a crash the task is found again by its type and VMID, so a guest is not rebooted twice. An unfinished `check`
 * starts over.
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

const actions = Object.keys(stateAfter) as [PowerAction, ...PowerAction[]]

/** Proxmox's task types. HA takes over a start or stop of a guest that it manages. */
function listTaskTypes(kind: 'qemu' | 'lxc', action: PowerAction): string[] {
  if (action === 'suspend') return ['qmpause']

  const directType = taskType({ kind }, action)
  if (action === 'start') return [directType, 'hastart']
  if (action === 'stop' || action === 'shutdown') return [directType, 'hastop']
  return [directType]
}

/** The HA manager works in rounds of 10 s, and so does the HA service of the node. */
const haTimeoutMs = 180_000
/** When a reboot task has ended, the node still has to start the guest again. */
const rebootTimeoutMs = 60_000
/** A resumed VM repeats the write that failed, and freezes again within this time if that still fails. */
const freezesAgainMs = 4000
const forcedStopMs = 10_000

const asksSystem = (action: PowerAction): boolean => action === 'shutdown' || action === 'reboot'

/** A guest in one of these conditions has a process that does not work, so a start cannot help. */
const unstartableConditions: readonly GuestCondition[] = ['halted', 'frozen', 'start-failed', 'unfamiliar']

type PowerOutcome = OutcomeWith<'guest' | 'now'>

export default defineWorker({
  payload: GuestId.extend({
    action: z.enum(actions),
    /** For `shutdown` and `reboot`: how long the guest may take to shut down. */
    timeoutSeconds: z.int().min(1).optional(),
    /** For `shutdown`: stop it hard when the timeout ends. */
    force: z.boolean().optional(),
    /** For one of many guests: a running one is not started, and nothing else is done to a stopped one. */
    maySkip: z.boolean().optional(),
  }),
  permissions: [{ path: '/vms/{vmid}', privileges: ['VM.PowerMgmt'] }],
  interrupts({ vmid, action }) {
    if (action === 'start' || action === 'resume') return []
    return [{ vmid, effect: action === 'reboot' || action === 'reset' ? 'restarts' : 'stops' }]
  },
  locks: listGuestLocks,
  precedence({ action }) {
    if (action === 'stop') return 'overrules'
    return asksSystem(action) ? 'yields' : undefined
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
    // Only a part of a bulk job is skipped, and no card shows the title of a part.
    if (isSkipped) return { verified: known(initial), title: guest, isSkipped }

    // Proxmox would answer that it is already running.
    if (action === 'start' && before && unstartableConditions.includes(before.condition))
      return describeResult(before, node)

    const upid = await startTaskOnce('act', {
      node,
      types: listTaskTypes(kind, action),
      id: String(vmid),
      send: () => proxmox.guestPower({ node, kind, vmid }, action, { timeout: timeoutSeconds, forceStop: force }),
    })
    const taskEnd = await waitForTask('act', upid).catch(requireOverruled)
    if (taskEnd === 'overruled') {
      const values = { guest, now: translate('did-stop') }
      return { verified: known('stopped'), values, warnings: [translate('overruled')] }
    }
    const { starttime } = taskEnd

    // The task type tells whether HA took it over. The HA configuration may have changed since.
    const isDoneByHa = (taskEnd.upid.split(':')[5] ?? '').startsWith('ha')

    return runStep('check', async () => {
      if (isDoneByHa) return waitForHa()

      if (wasFrozen) await checkNotFrozenAgain()
      return action === 'reboot' ? waitForReboot() : describeResult(await checkState(), node)
    })

    /** A forced stop, from Quorum or from Proxmox's web interface, first interrupts the task that waits for the guest. */
    async function requireOverruled(error: unknown): Promise<'overruled'> {
      const isInterrupted = error instanceof UserError && /interrupt/.test(error.raw ?? '')
      if (!isInterrupted || !asksSystem(action)) throw error

      const findStop = async () =>
        judgeState(await proxmox.guestState({ node, kind, vmid })).condition === 'stopped' || undefined
      if (!(await pollUntil(findStop, { intervalMs: 1000, timeoutMs: forcedStopMs }))) throw error
      return 'overruled'
    }

    function describeResult(reading: ConditionReading, finalNode: string): PowerOutcome {
      const warnings = wantedState === 'running' ? warnOfCondition({ job, strings }, payload, reading) : []
      const now = warnings.length > 0 ? translate('notWorking') : translate(`did-${action}`, { node: finalNode })
      const fields = finalNode === node ? [] : [{ name: strings.labels.node, value: finalNode }]

      // Proxmox cannot tell whether a system boots, so people can look.
      const isBooting = kind === 'qemu' && (action === 'start' || action === 'reset')
      const actions = isBooting ? [guestButton('vm screen', vmid, strings)] : []
      return { verified: known(reading), values: { guest, now }, fields, warnings, actions }
    }

    async function waitForHa(): Promise<PowerOutcome> {
      let latest: ConditionReading | undefined
      let startError: string | undefined
      const findResult = async (): Promise<PowerOutcome | 'given-up' | undefined> => {
        // HA may start it on another node.
        const location = (await proxmox.resources()).guests.find((candidate) => candidate.vmid === vmid)
        if (!location) return undefined

        latest =
          wantedState === 'running'
            ? await readCondition(proxmox, location)
            : judgeState(await proxmox.guestState(location))
        if (wantedState === 'running' && latest.condition === 'stopped') {
          startError = (await readStartError(proxmox, location, starttime)) ?? startError
          // Until then HA tries again, also on another node.
          if (startError !== undefined && location.haState === 'error') return 'given-up'
        }

        const hasEnded = wantedState === 'running' ? hasStartEnded(latest) : latest.condition === wantedState
        // Until its manager has learnt of the stop, HA drops any further request for the guest.
        const isStopOpen = wantedState === 'stopped' && location.haState === 'request_stop'
        return hasEnded && !isStopOpen ? describeResult(latest, location.node) : undefined
      }

      const result = await pollUntil(findResult, {
        intervalMs: 2000,
        timeoutMs: haTimeoutMs + (timeoutSeconds ?? 0) * 1000,
      })
      if (result === 'given-up') return failStart(userError('ha-start-failed', { name, vmid }, { raw: startError }))
      if (result) return result

      const warnings = [translate('late', { vmid })]
      if (startError !== undefined) warnings.push(startError)
      return { verified: known(latest), values: { guest, now: translate('waiting') }, warnings }
    }

    async function waitForReboot(): Promise<PowerOutcome> {
      const findRestart = async (): Promise<ConditionReading | 'left-to-ha' | { error: string } | undefined> => {
        const { uptime, haManaged } = await proxmox.guestState({ node, kind, vmid })
        const isOldProcess = uptime > (await proxmox.nodeTime(node)) - starttime
        if (isOldProcess) return undefined

        const reading = await readCondition(proxmox, { node, kind, vmid })
        if (reading.condition !== 'stopped') return hasStartEnded(reading) ? reading : undefined
        if (haManaged) return 'left-to-ha'

        const error = await readStartError(proxmox, { node, vmid }, starttime)
        return error === undefined ? undefined : { error }
      }

      const end = await pollUntil(findRestart, { intervalMs: 1000, timeoutMs: rebootTimeoutMs })
      if (end === 'left-to-ha') return waitForHa()
      if (!end) throw userError('not-back', { name, vmid })
      if ('error' in end) return failStart(userError('not-back', { name, vmid }, { raw: end.error }))
      return describeResult(end, node)
    }

    /** The guest was read as stopped, and the card would keep the state from the plan. */
    async function failStart(error: UserError): Promise<never> {
      await addCardFields([{ name: strings.labels.status, value: strings.guestStates.stopped }])
      throw error
    }

    async function checkNotFrozenAgain(): Promise<void> {
      const findFreeze = async () =>
        judgeGuest(await proxmox.guestState({ node, kind, vmid })) === 'frozen' || undefined
      const isFrozen = await pollUntil(findFreeze, { intervalMs: 1000, timeoutMs: freezesAgainMs })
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

    // The task only waits for the guest's system, which does not learn that the task was stopped.
    if (isCancelled && asksSystem(payload.action) && results.has('find')) lines.push(translate('mayStillStop'))
    return lines
  },
})

/** Whether the action had no effect. A guest that was started and does not work gets a warning instead, which names its state. */
function hasFailed(action: PowerAction, { condition }: ConditionReading): boolean {
  if (action === 'resume') return condition !== 'works'
  if (stateAfter[action] === 'running') return ['stopped', 'unknown', 'frozen'].includes(condition)
  return condition !== stateAfter[action]
}

/** Whether a start has come to a result, good or bad. */
const hasStartEnded = (reading: ConditionReading): boolean =>
  reading.condition !== 'stopped' && reading.condition !== 'unknown' && !isInTransition(reading)
