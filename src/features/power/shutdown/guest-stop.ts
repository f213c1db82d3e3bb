/**
 * Sends the requests that stop one guest during a cluster shutdown. stop-guests.ts decides when each is due.
 *
 * A guest gets a graceful shutdown first, and perhaps a forced stop later. Proxmox refuses to shut down a paused VM, so
 * that is resumed first. It also refuses while a guest is locked, for example by a backup. For a guest that HA manages,
 * the request becomes a task `hastop`.
 *
 * Each request has its own iteration of the step `guests`, computed from the VMID. For VM 100 in the first pass, the
 * resume is 1000, the shutdown 1002 and the forced stop 1003. After a crash the task of each is found again, and not
 * sent twice.
 */
import { taskType } from '../../../cluster/guests/guest-job.ts'
import { UserError } from '../../../core/errors.ts'
import { bestEffort, observe } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Params } from '../../../proxmox/http/params.ts'
import { parseUpid } from '../../../proxmox/replies/upid.ts'
import type { GuestObservation, RunningGuest } from './read-guests.ts'
import { isFailedCall, type ShutdownContext } from './shutdown-job.ts'

/** Times are on the clock of Proxmox. */
export interface GuestStop {
  guest: RunningGuest
  /** The iteration of its shutdown in the step `guests`. The next one is its forced stop. */
  iteration: number
  isThroughHa: boolean
  sighting: GuestObservation
  /** When the groups before it were done. */
  turnAtSeconds?: number
  request?: { atSeconds: number; timeoutSeconds: number }
  failedRequestCount: number
  /** Why Proxmox has refused its shutdown, in Proxmox's words. */
  refusal?: string | undefined
  /** QEMU's word for a VM that does not run and was not resumed, such as `io-error`. */
  haltedAs?: string | undefined
  forcedAtSeconds?: number
}

/** A request that has failed this often is not sent again. */
export const maxFailedRequests = 3

const resumePolling = { intervalMs: 400, timeoutMs: 15_000 }
const resumableStates = ['paused', 'suspended']
/** A VM in one of these states would not notice a request to shut down. */
const haltedStates = [...resumableStates, 'io-error', 'internal-error', 'guest-panicked', 'prelaunch']

/** Each guest has ten iterations of the step `guests`: the first for its resume, and two for each pass. */
export const findStopIteration = (vmid: number, pass: number): number => 10 * vmid + 2 * pass

/** Whether the guest is halted or Proxmox keeps refusing its shutdown, so that waiting will not help. */
export const isRefused = ({ request, haltedAs, refusal, failedRequestCount }: GuestStop): boolean =>
  !request && failedRequestCount >= maxFailedRequests && (haltedAs ?? refusal) !== undefined

/** A request that fails is noted and does not hold up the other guests. */
export async function requestShutdown(
  context: ShutdownContext,
  stop: GuestStop,
  timeoutSeconds: number,
): Promise<void> {
  try {
    // The list of the cluster shows a pause up to 10 s late, so a refusal is a reason to look too.
    if (stop.guest.mayBeHalted || stop.refusal !== undefined) stop.haltedAs = await resumeIfPaused(context, stop.guest)
    if (stop.haltedAs !== undefined) {
      stop.failedRequestCount = maxFailedRequests
      return
    }

    const upid = await sendStopRequest(context, stop, 'shutdown', { timeout: timeoutSeconds })
    // After a crash the task has the time of the real request, which may be later than the one in the record.
    stop.request = { atSeconds: parseUpid(upid).starttime, timeoutSeconds }
  } catch (error) {
    if (!isFailedCall(error)) throw error
    stop.failedRequestCount++
    if (error instanceof UserError) stop.refusal = error.raw
  }
}

/** A VM that is resumed can write its data. @returns QEMU's word for the VM if it is still halted */
async function resumeIfPaused(
  { proxmox, startTaskOnce, pollUntil }: ShutdownContext,
  guest: RunningGuest,
): Promise<string | undefined> {
  const readStatus = async (): Promise<string> => (await proxmox.guestState(guest, { wait: 'usual' })).status
  let status = await readStatus()

  if (guest.kind === 'qemu' && resumableStates.includes(status)) {
    const resume = () => proxmox.guestPower(guest, 'resume', {}, { wait: 'usual' })
    const task = { node: guest.node, types: ['qmresume'], id: String(guest.vmid), send: resume }
    await startTaskOnce('guests', task, findStopIteration(guest.vmid, 0))

    const check = async (): Promise<'resumed' | undefined> => {
      status = await readStatus()
      return resumableStates.includes(status) ? undefined : 'resumed'
    }
    await pollUntil(check, resumePolling)
  }
  return haltedStates.includes(status) ? status : undefined
}

/** The guests with a lock that will not end, because no task of their node works on them. */
export async function findStaleLocks({ proxmox }: ShutdownContext, stops: readonly GuestStop[]): Promise<GuestStop[]> {
  const locked = stops.filter(({ sighting }) => sighting.lock !== undefined)
  const lists = await requestEach([...new Set(locked.map(({ guest }) => guest.node))], async (node) => {
    const tasks = await observe(proxmox.tasks(node, { source: 'active' }, { wait: 'usual' }))
    if (!tasks.isKnown) return []

    // A backup of several guests has no VMID.
    const running = tasks.value.filter(({ endtime }) => endtime === undefined)
    const hasTask = ({ guest, sighting }: GuestStop): boolean =>
      running.some(({ id, type }) => id === String(guest.vmid) || (type === 'vzdump' && sighting.lock === 'backup'))
    return locked.filter((stop) => stop.guest.node === node && !hasTask(stop))
  })
  return lists.flat()
}

/** Stops the guest by force. A failed call is ignored, because the next poll reads whether the guest is off. */
export async function requestForce(context: ShutdownContext, stop: GuestStop): Promise<void> {
  try {
    // A shutdown that still waits holds the lock of the guest. Proxmox can overrule it since 8.2, except for HA.
    const { major, minor } = (await context.proxmox.capabilities()).version
    const canOverrule = !stop.isThroughHa && (major > 8 || (major === 8 && minor >= 2))
    await sendStopRequest(context, stop, 'stop', canOverrule ? { 'overrule-shutdown': true } : {})
  } catch (error) {
    if (!isFailedCall(error)) throw error
  }
}

function sendStopRequest(
  { startTaskOnce, proxmox }: ShutdownContext,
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
  return startTaskOnce('guests', task, action === 'shutdown' ? iteration : iteration + 1)
}

/** Asks the tasks whether a guest that took long was stopped by force: by a person, or by HA when its timeout ended. */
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

/** Only root may stop a guest that a backup has locked. The shutdown of a node ends its backups too. */
export async function abortBackups(
  { proxmox, applyOnce }: ShutdownContext,
  node: string,
  iteration: number,
): Promise<void> {
  const listBackups = () => proxmox.tasks(node, { source: 'active', typefilter: 'vzdump' }, { wait: 'usual' })
  const listRunning = async () => (await listBackups()).filter(({ endtime }) => endtime === undefined)
  const abort = {
    call: `DELETE /nodes/${node}/tasks`,
    id: 'vzdump',
    isDone: async () => (await listRunning()).length === 0,
    send: async () => Promise.all((await listRunning()).map(({ upid }) => proxmox.stopTask(upid))),
  }

  await applyOnce('guests', abort, iteration).catch((error: unknown) => {
    if (!isFailedCall(error)) throw error
  })
}
