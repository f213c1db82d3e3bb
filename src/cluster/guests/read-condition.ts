/**
 * Reads whether guests work after a job has started or moved them. Their "condition" is our verdict; "status" is
 * Proxmox's word.
 *
 * The state `started` of high availability (HA) and a node's list of guests only show that a process exists, and the
 * cluster's list is up to 10 s old. So each guest is asked for the state of QEMU, the process that runs a VM. Even that
 * can mislead: a VM that hangs on its disk while starting is reported as running. Only its failed or unfinished start
 * task shows that, so the node's tasks are read too.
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
  /** The word of Proxmox or QEMU. */
  status: string
  condition: GuestCondition
  /** Why it is stopped, if a start has failed during the job. */
  startError?: string | undefined
}

interface NamedGuest {
  vmid: number
  name: string
}

type Context = Pick<RunContext<unknown, never>, 'proxmox' | 'job' | 'pollUntil' | 'strings'>

/** Proxmox gives up an ordinary start after about 30 s. */
const settlePolling = { intervalMs: 1000, timeoutMs: 60_000 }
const maxReadAttempts = 3
/** A guest's uptime and its node's clock are read one after the other, and a silent QEMU delays the first by 3 s. */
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

/** The state alone is enough right after a task of the job has made QEMU answer, such as its own start. */
export const judgeState = ({ status, lock }: Pick<ConditionFacts, 'status' | 'lock'>): ConditionReading => ({
  status,
  condition: judgeGuest({ status, lock }),
})

/**
 * For a guest that something else has started, such as HA, a migration or an earlier job.
 * @param guest if this is its row of the cluster's list, its counters show whether it has booted after a start that timed out
 */
export async function readCondition(proxmox: Proxmox, guest: GuestRef): Promise<ConditionReading> {
  const { node, vmid } = guest
  const { status, uptime } = await proxmox.guestState(guest)
  const byState = judgeState({ status })
  if (byState.condition !== 'works') return byState

  const starts = await proxmox.tasks(node, { source: 'all', vmid, typefilter: taskType(guest, 'start') })
  const judgeWith = (tasks: typeof starts): GuestCondition =>
    judgeGuest(markOpenStarts([{ ...guest, status, openStart: undefined }], tasks)[0]!)
  if (judgeWith(starts) === 'works') return byState

  // A rollback starts a VM without a start task, so a failed one may be older than the process.
  const sinceSeconds = (await proxmox.nodeTime(node)) - uptime - clockSlackSeconds
  const startsOfProcess = starts.filter(({ endtime }) => endtime === undefined || endtime >= sinceSeconds)
  return { status, condition: judgeWith(startsOfProcess) }
}

/** Whether waiting a moment may give another answer. */
export const isInTransition = ({ condition }: ConditionReading): boolean =>
  condition === 'starting' || condition === 'busy'

/** The warning for a guest that should work, if it does not. */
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

/** Waits until these guests have settled, on whichever node, and gives a warning for each that is broken or unknown. */
export async function warnUnlessWorking(context: Context, guests: readonly NamedGuest[]): Promise<string[]> {
  const { proxmox, job, pollUntil } = context
  if (guests.length === 0) return []

  const readings = new Map<number, Observed<ConditionReading>>()
  const failureCounts = new Map<number, number>()

  function isPending({ vmid }: NamedGuest): boolean {
    const reading = readings.get(vmid)
    return reading?.isKnown ? isInTransition(reading.value) : (failureCounts.get(vmid) ?? 0) < maxReadAttempts
  }

  async function readPending(): Promise<true | undefined> {
    const resources = proxmox.resources()
    const readGuest = async (vmid: number): Promise<ConditionReading> => {
      const guest = (await resources).guests.find((candidate) => candidate.vmid === vmid)
      if (!guest) return judgeState({ status: 'unknown' })

      const reading = await readCondition(proxmox, guest)
      if (reading.condition !== 'stopped') return reading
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
