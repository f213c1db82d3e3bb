/**
 * Checks whether guests really work after a job has started or moved them. A guest's `status` is what Proxmox reports,
 * and its `condition` is our own assessment.
 *
 * HA's `started` state and a node's guest list only show that a process exists, and the cluster-wide list is up to 10 s
 * old. So we query each guest for the state of QEMU, the process that runs a VM. Even that can mislead: a VM that hangs
 * on its disk while starting is reported as running. Only its failed or unfinished start task reveals that, so we read
 * the node's tasks too.
 */
import {
  type ConditionFacts,
  type GuestCondition,
  judgeGuest,
  markOpenStarts,
} from '../../core/evidence/guest-condition.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import { describeReason, type Observed, observe } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { RunContext } from '../../core/worker.ts'
import type { GuestRef, Proxmox } from '../../proxmox/port.ts'
import { readStartError } from '../../proxmox/tasks/task-error.ts'
import { describeStatus } from './describe-guest.ts'
import { taskType } from './guest-job.ts'

export interface ConditionReading {
  /** The status as Proxmox or QEMU reports it. */
  status: string
  condition: GuestCondition
  /** The error of the start task, if the guest is stopped and a start failed during the job. */
  startError?: string | undefined
}

interface NamedGuest {
  vmid: number
  name: string
}

type Context = Pick<RunContext<unknown, never>, 'proxmox' | 'job' | 'pollUntil' | 'strings'>

/** How long to wait for guests to settle. Proxmox gives up on an ordinary start after about 30 s. */
const settlePolling = { intervalMs: 1000, timeoutMs: 60_000 }
const maxReadAttempts = 3
/**
 * Tolerance for computing when a process started. We read the guest's uptime and the node's clock in separate requests,
 * and an unresponsive QEMU delays the first by 3 s.
 */
const clockSlackSeconds = 5

const texts = defineTexts({
  en: {
    state: '{name} ({vmid}) is not running normally. Its state: {status}. See `why {vmid}`',
    'start-failed': '{name} ({vmid}) has a process, but its start task failed. See `why {vmid}`',
    notStarted: '{name} ({vmid}) did not start: {error}\nSee `why {vmid}`',
    starting: '{name} ({vmid}) has not finished starting. See `why {vmid}`',
    unread: 'It is unknown whether {name} ({vmid}) is running: {reason}',
  },
  es: {
    state: '{name} ({vmid}) no funciona con normalidad. Su estado: {status}. Consulta `why {vmid}`',
    'start-failed': '{name} ({vmid}) tiene un proceso, pero su tarea de inicio falló. Consulta `why {vmid}`',
    notStarted: '{name} ({vmid}) no inició: {error}\nConsulta `why {vmid}`',
    starting: '{name} ({vmid}) no ha terminado de iniciar. Consulta `why {vmid}`',
    unread: 'No se sabe si {name} ({vmid}) está en ejecución: {reason}',
  },
})

/**
 * Assesses a guest from its state alone. That is enough right after one of the job's own tasks, such as a start, has
 * shown that QEMU responds.
 */
export const judgeState = ({ status, lock }: Pick<ConditionFacts, 'status' | 'lock'>): ConditionReading => ({
  status,
  condition: judgeGuest({ status, lock }),
})

/** Reads the condition of a guest that something else started, such as HA, a migration or an earlier job. */
export async function readCondition(proxmox: Proxmox, guest: GuestRef): Promise<ConditionReading> {
  const { node, vmid } = guest
  const { status, uptime, counters } = await proxmox.guestState(guest)
  const readingFromState = judgeState({ status })
  if (readingFromState.condition !== 'works') return readingFromState

  // The guest seems to work. Check whether its latest start task has failed or is still running.
  const startTasks = await proxmox.tasks(node, { source: 'all', vmid, typefilter: taskType(guest, 'start') })
  // Assesses the guest given these start tasks. Its `counters` show whether it has booted despite a failed start.
  const judgeWith = (tasks: typeof startTasks): GuestCondition =>
    judgeGuest(markOpenStarts([{ vmid, node, status, counters }], tasks)[0]!)
  if (judgeWith(startTasks) === 'works') return readingFromState

  // Ignore start tasks that finished before the current process began. A rollback starts a VM without a start task, so
  // the latest one may be an old failure.
  const sinceSeconds = (await proxmox.nodeTime(node)) - uptime - clockSlackSeconds
  const startsOfProcess = startTasks.filter(({ endtime }) => endtime === undefined || endtime >= sinceSeconds)
  return { status, condition: judgeWith(startsOfProcess) }
}

/** Returns whether the condition is temporary, so that it's worth checking again shortly. */
export const isInTransition = ({ condition }: ConditionReading): boolean =>
  condition === 'starting' || condition === 'busy'

/** Returns a warning if a guest that should be working isn't, and otherwise an empty list. */
export function warnOfCondition(
  { job, strings }: Pick<Context, 'job' | 'strings'>,
  { name, vmid }: NamedGuest,
  { status, condition, startError }: ConditionReading,
): string[] {
  if (condition === 'works') return []
  if (startError !== undefined) return [interpolate(texts[job.language].notStarted, { name, vmid, error: startError })]

  const key = condition === 'start-failed' || condition === 'starting' ? condition : 'state'
  return [interpolate(texts[job.language][key], { name, vmid, status: describeStatus(status, strings) })]
}

/**
 * Waits up to a minute for the guests to settle, on whichever node they are, and returns a warning for each one that
 * isn't working or couldn't be read.
 */
export async function warnUnlessWorking(context: Context, guests: readonly NamedGuest[]): Promise<string[]> {
  const { proxmox, job, pollUntil } = context
  if (guests.length === 0) return []

  const readings = new Map<number, Observed<ConditionReading>>()
  const failureCounts = new Map<number, number>()

  /** Returns whether to read the guest (again): it is in transition, or it is unread and has attempts left. */
  function isPending({ vmid }: NamedGuest): boolean {
    const reading = readings.get(vmid)
    return reading?.isKnown ? isInTransition(reading.value) : (failureCounts.get(vmid) ?? 0) < maxReadAttempts
  }

  /** Reads the pending guests once. Returns `true` when none are left, or `undefined` to keep polling. */
  async function readPending(): Promise<true | undefined> {
    // Not awaited here: all guests share this one request, and if it fails, that counts as a failed read of each.
    const resources = proxmox.resources()
    const readGuest = async (vmid: number): Promise<ConditionReading> => {
      const guest = (await resources).guests.find((candidate) => candidate.vmid === vmid)
      if (!guest) return judgeState({ status: 'unknown' })

      const reading = await readCondition(proxmox, guest)
      if (reading.condition !== 'stopped') return reading
      // Only count start failures since this job was ordered.
      return { ...reading, startError: await readStartError(proxmox, guest, job.ordered.at) }
    }

    await requestEach(guests.filter(isPending), async ({ vmid }) => {
      const reading = await observe(readGuest(vmid))
      readings.set(vmid, reading)
      if (!reading.isKnown) failureCounts.set(vmid, (failureCounts.get(vmid) ?? 0) + 1)
    })
    return guests.some(isPending) ? undefined : true
  }

  await pollUntil(readPending, settlePolling)

  return guests.flatMap(({ name, vmid }) => {
    const reading = readings.get(vmid)!
    if (reading.isKnown) return warnOfCondition(context, { name, vmid }, reading.value)
    return interpolate(texts[job.language].unread, { name, vmid, reason: describeReason(reading.reason, job.language) })
  })
}
