/**
 * Sends the requests that stop one guest during a cluster shutdown. `stop-guests.ts` decides when each is due.
 *
 * A guest first gets a graceful shutdown, and may later be forced off. Proxmox refuses to shut down a paused VM, so we
 * resume it first. It also refuses while a guest is locked, for example by a backup. For a guest managed by HA, the
 * request becomes a `hastop` task.
 *
 * The job stores each request under a number (an "iteration" of its `guests` step), so that after a crash it finds the
 * existing task instead of sending the request twice. The number comes from the VMID. For VM 100 in the first pass, the
 * resume is 1000, the shutdown 1002 and the forced stop 1003.
 */
import { taskType } from '../../../cluster/guests/guest-job.ts'
import { UserError } from '../../../core/errors.ts'
import { bestEffort, observe } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Params } from '../../../proxmox/http/params.ts'
import { parseUpid } from '../../../proxmox/replies/upid.ts'
import type { GuestObservation, RunningGuest } from './read-guests.ts'
import { isFailedCall, type ShutdownContext } from './shutdown-job.ts'

/** The progress of stopping one guest. All times are on Proxmox's clock. */
export interface GuestStop {
  guest: RunningGuest
  /** The iteration under which the shutdown request is stored. The forced stop uses the next number. */
  iteration: number
  isThroughHa: boolean
  /** The guest's state when we last checked. */
  sighting: GuestObservation
  /** When the guest's turn came, that is, when the groups before it had finished. */
  turnAtSeconds?: number
  /** The shutdown request, once Proxmox has accepted it. */
  request?: { atSeconds: number; timeoutSeconds: number }
  failedRequestCount: number
  /** Proxmox's error message, if it refused the shutdown. */
  refusal?: string | undefined
  /** The QEMU status of a VM that is halted and wasn't resumed, such as `io-error`. */
  haltedAs?: string | undefined
  forcedAtSeconds?: number
}

/** How many times a guest's shutdown request may fail before we stop sending it. */
export const maxFailedRequests = 3

const resumePolling = { intervalMs: 400, timeoutMs: 15_000 }
const resumableStates = ['paused', 'suspended']
/** A VM in one of these states wouldn't notice a shutdown request. */
const haltedStates = [...resumableStates, 'io-error', 'internal-error', 'guest-panicked', 'prelaunch']

/**
 * Returns the iteration for a guest's shutdown request. Each guest has a block of ten: the first is for its resume, and
 * each pass over the guests (counted from 1) gets two.
 */
export const findStopIteration = (vmid: number, pass: number): number => 10 * vmid + 2 * pass

/** Returns whether waiting is pointless, because the guest is halted or Proxmox keeps refusing its shutdown. */
export const isRefused = ({ request, haltedAs, refusal, failedRequestCount }: GuestStop): boolean =>
  !request && failedRequestCount >= maxFailedRequests && (haltedAs ?? refusal) !== undefined

/**
 * Requests a graceful shutdown, and updates `stop` with the result. A failed request is recorded there rather than
 * thrown, so that it doesn't hold up the other guests.
 */
export async function requestShutdown(
  context: ShutdownContext,
  stop: GuestStop,
  timeoutSeconds: number,
): Promise<void> {
  try {
    // Also check for a pause after a refusal, because the cluster's guest list can lag by up to 10 seconds.
    if (stop.guest.mayBeHalted || stop.refusal !== undefined) stop.haltedAs = await resumeIfPaused(context, stop.guest)
    if (stop.haltedAs !== undefined) {
      // A halted VM can't react, so don't try again.
      stop.failedRequestCount = maxFailedRequests
      return
    }

    const upid = await sendStopRequest(context, stop, 'shutdown', { timeout: timeoutSeconds })
    // Take the time from the task's ID. After a crash, that is still the time of the real request, which may be later
    // than the time in the shutdown record.
    stop.request = { atSeconds: parseUpid(upid).starttime, timeoutSeconds }
  } catch (error) {
    if (!isFailedCall(error)) throw error
    stop.failedRequestCount++
    if (error instanceof UserError) stop.refusal = error.raw
  }
}

/** Resumes a paused VM so that it can write its data. Returns its QEMU status if it is still halted. */
async function resumeIfPaused(
  { proxmox, step, pollUntil }: ShutdownContext,
  guest: RunningGuest,
): Promise<string | undefined> {
  const readStatus = async (): Promise<string> => (await proxmox.guestState(guest, { wait: 'usual' })).status
  let status = await readStatus()

  if (guest.kind === 'qemu' && resumableStates.includes(status)) {
    const resume = () => proxmox.guestPower(guest, 'resume', {}, { wait: 'usual' })
    const task = { node: guest.node, types: ['qmresume'], id: String(guest.vmid), send: resume }
    await step.startTask('guests', task, findStopIteration(guest.vmid, 0))

    const check = async (): Promise<'resumed' | undefined> => {
      status = await readStatus()
      return resumableStates.includes(status) ? undefined : 'resumed'
    }
    await pollUntil(check, resumePolling)
  }
  return haltedStates.includes(status) ? status : undefined
}

/** Returns the guests whose lock will never be released, because no running task on their node is working on them. */
export async function findStaleLocks({ proxmox }: ShutdownContext, stops: readonly GuestStop[]): Promise<GuestStop[]> {
  const locked = stops.filter(({ sighting }) => sighting.lock !== undefined)
  const lists = await requestEach([...new Set(locked.map(({ guest }) => guest.node))], async (node) => {
    const tasks = await observe(proxmox.tasks(node, { source: 'active' }, { wait: 'usual' }))
    if (!tasks.isKnown) return []

    // The task for a backup of several guests has no VMID, so any running backup may explain a `backup` lock.
    const running = tasks.value.filter(({ endtime }) => endtime === undefined)
    const hasTask = ({ guest, sighting }: GuestStop): boolean =>
      running.some(({ id, type }) => id === String(guest.vmid) || (type === 'vzdump' && sighting.lock === 'backup'))
    return locked.filter((stop) => stop.guest.node === node && !hasTask(stop))
  })
  return lists.flat()
}

/** Forces the guest off. Ignores a failed request, because the next poll checks whether the guest is off. */
export async function requestForce(context: ShutdownContext, stop: GuestStop): Promise<void> {
  try {
    // A pending shutdown holds the guest's lock. Since Proxmox 8.2 we can overrule it, except for HA guests.
    const { major, minor } = (await context.proxmox.capabilities()).version
    const canOverrule = !stop.isThroughHa && (major > 8 || (major === 8 && minor >= 2))
    await sendStopRequest(context, stop, 'stop', canOverrule ? { 'overrule-shutdown': true } : {})
  } catch (error) {
    if (!isFailedCall(error)) throw error
  }
}

function sendStopRequest(
  { step, proxmox }: ShutdownContext,
  { guest, iteration }: GuestStop,
  action: 'shutdown' | 'stop',
  params: Params,
) {
  const task = {
    node: guest.node,
    types: [taskType(guest, action), 'hastop'],
    id: String(guest.vmid),
    send: () => proxmox.guestPower(guest, action, params, { wait: 'usual' }),
  }
  return step.startTask('guests', task, action === 'shutdown' ? iteration : iteration + 1)
}

/** Checks in the task history whether a slow guest was forced off, either by a user or by HA after its timeout. */
export async function wasStoppedByForce({ proxmox }: ShutdownContext, stop: GuestStop): Promise<boolean> {
  const { guest, request } = stop
  const filter = { source: 'all', vmid: guest.vmid, since: request?.atSeconds ?? stop.turnAtSeconds ?? 0 } as const
  const tasks =
    (await bestEffort(
      proxmox.tasks(guest.node, filter, { wait: 'usual' }),
      'no card says that a guest was not forced',
    )) ?? []

  return tasks.some(({ type, starttime, endtime = starttime }) => {
    if (type === taskType(guest, 'stop')) return true
    const hasTimedOut = request !== undefined && endtime - starttime >= request.timeoutSeconds
    return stop.isThroughHa && type === taskType(guest, 'shutdown') && hasTimedOut
  })
}

/**
 * Aborts the running backups on a node, because only root can stop a guest that a backup has locked. Shutting down the
 * node would end them anyway.
 */
export async function abortBackups({ proxmox, step }: ShutdownContext, node: string, iteration: number): Promise<void> {
  const listBackups = () => proxmox.tasks(node, { source: 'active', typefilter: 'vzdump' }, { wait: 'usual' })
  const listRunning = async () => (await listBackups()).filter(({ endtime }) => endtime === undefined)
  const abort = {
    call: `DELETE /nodes/${node}/tasks`,
    id: 'vzdump',
    isDone: async () => (await listRunning()).length === 0,
    send: async () => Promise.all((await listRunning()).map(({ upid }) => proxmox.stopTask(upid))),
  }

  await step.change('guests', abort, iteration).catch((error: unknown) => {
    if (!isFailedCall(error)) throw error
  })
}
