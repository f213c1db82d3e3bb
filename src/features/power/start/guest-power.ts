/**
 * Starts or shuts down individual guests during `cluster start`, and decides which errors only affect one guest, so
 * that the job can continue with the others.
 *
 * A start also has to shut guests down, because a booting node starts every guest with `onboot`, including those that
 * were off before the cluster shut down. The job stores the list of those guests. It also stores each request under its
 * own number (`iteration`), so that after a crash it finds the existing task instead of sending the request twice.
 */
import { taskType } from '../../../cluster/guests/guest-job.ts'
import {
  type BootUndo,
  findUnwantedGuests,
  stopUnwantedGuests,
  type UnwantedGuest,
} from '../../../cluster/nodes/onboot.ts'
import { Unavailable, UserError } from '../../../core/errors.ts'
import { concernsOneCall, PveError } from '../../../proxmox/errors/errors.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
import { toMessageError } from '../../../syntax/error-message.ts'
import type { ShutdownRecord } from '../shutdown-record.ts'
import { followTask, isOnBattery, requirePower, type StartContext, waitUntil } from './context.ts'

/**
 * Returns the number under which the `guests` step stores a guest's move or start. VMIDs begin at 100, so the low
 * numbers stay free for the step itself.
 */
export const findGuestIteration = (vmid: number, change: 'move' | 'start'): number =>
  2 * vmid + Number(change === 'start')

export async function startGuest(context: StartContext, { node, kind, vmid }: GuestRef): Promise<void> {
  await requirePower(context)

  const send = () => context.proxmox.guestPower({ node, kind, vmid }, 'start')
  const task = { node, types: [taskType({ kind }, 'start'), 'hastart'], id: String(vmid), send }
  await followTask(context, 'guests', await context.step.startTask('guests', task, findGuestIteration(vmid, 'start')))
}

/**
 * Shuts down the guests that were off before but were started at boot, and returns them. The job's last step checks
 * whether they have stopped.
 */
export async function stopGuestsStartedAtBoot(context: StartContext, record: ShutdownRecord): Promise<UnwantedGuest[]> {
  const undo: BootUndo = {
    proxmox: context.proxmox,
    waitUntil: (isMet, timeoutMs) => waitUntil(context, isMet, timeoutMs),
    shutDown: (guest, request) => shutDownGuest(context, guest, request),
    concernsOneGuest,
  }

  const unwanted = await context.step.run('stop', () => findUnwantedGuests(undo, record), 'search')
  await stopUnwantedGuests(undo, unwanted)
  return unwanted
}

async function shutDownGuest(
  context: StartContext,
  { node, kind, vmid }: GuestRef,
  { timeoutSeconds, iteration }: { timeoutSeconds: number; iteration: number },
): Promise<void> {
  await requirePower(context)

  const send = () => context.proxmox.guestPower({ node, kind, vmid }, 'shutdown', { timeout: timeoutSeconds })
  const task = { node, types: [taskType({ kind }, 'shutdown'), 'hastop'], id: String(vmid), send }
  await followTask(context, 'stop', await context.step.startTask('stop', task, iteration))
}

type GuestError = PveError | UserError | Unavailable

/**
 * Returns whether the error only affects one guest. Others, such as a cancellation, a power cut or an unresponsive
 * cluster, end the job or its current attempt.
 */
export function concernsOneGuest(error: unknown): error is GuestError {
  if (error instanceof Unavailable) return concernsOneCall(error)
  return error instanceof PveError || (error instanceof UserError && !isOnBattery(error))
}

/** Returns Proxmox's original error message if there is one, and otherwise ours. */
export function describeGuestError({ strings, job }: StartContext, error: GuestError): string {
  if (error instanceof PveError) return error.text

  const { raw, says } = toMessageError(strings, undefined, error, { job: job.id, command: 'cluster start' })
  return raw ?? says
}
