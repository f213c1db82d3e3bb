/**
 * Starts or shuts down one guest during `cluster start`, and decides which errors concern only that guest, so that the
 * job can go on with the others.
 *
 * Guests are shut down here too, because a node that boots starts every guest with `onboot`, including those that were
 * off before the cluster's shutdown. The list of those guests is stored as a step. Each start or shutdown has its own
 * iteration, so after a crash its task is found again and not sent twice.
 */
import { taskType } from '../../../cluster/guests/guest-job.ts'
import {
  type BootUndo,
  findUnwantedGuests,
  stopUnwantedGuests,
  type UnwantedGuest,
} from '../../../cluster/nodes/onboot.ts'
import { Unavailable, UserError } from '../../../core/errors.ts'
import { redact } from '../../../core/redact.ts'
import { concernsOneCall, PveError } from '../../../proxmox/errors/errors.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
import { toMessageError } from '../../../syntax/error-message.ts'
import type { ShutdownRecord } from '../shutdown-record.ts'
import { followTask, isOnBattery, requirePower, type StartContext, waitUntil } from './context.ts'

/** The search shares the label of the step `stop`, and needs a stored id of its own. */
const searchIteration = 2

/** Each guest has two iterations of the step `guests`. A VMID is at least 100, so the lowest ones are free for the step itself. */
export const findGuestIteration = (vmid: number, change: 'move' | 'start'): number =>
  2 * vmid + Number(change === 'start')

export async function startGuest(context: StartContext, { node, kind, vmid }: GuestRef): Promise<void> {
  await requirePower(context)

  const send = () => context.proxmox.guestPower({ node, kind, vmid }, 'start')
  const task = { node, types: [taskType({ kind }, 'start'), 'hastart'], id: String(vmid), send }
  await followTask(context, 'guests', await context.startTaskOnce('guests', task, findGuestIteration(vmid, 'start')))
}

/** @returns the guests that were asked to shut down. The last step reads whether they have. */
export async function stopGuestsStartedAtBoot(context: StartContext, record: ShutdownRecord): Promise<UnwantedGuest[]> {
  const undo: BootUndo = {
    proxmox: context.proxmox,
    waitUntil: (isMet, timeoutMs) => waitUntil(context, isMet, timeoutMs),
    shutDown: (guest, request) => shutDownGuest(context, guest, request),
    concernsOneGuest,
  }

  const unwanted = await context.runStep('stop', () => findUnwantedGuests(undo, record), searchIteration)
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
  await followTask(context, 'stop', await context.startTaskOnce('stop', task, iteration))
}

type GuestError = PveError | UserError | Unavailable

/** Any other error ends the job or its attempt: a cancel, the battery, a cluster that does not answer. */
export function concernsOneGuest(error: unknown): error is GuestError {
  if (error instanceof Unavailable) return concernsOneCall(error)
  return error instanceof PveError || (error instanceof UserError && !isOnBattery(error))
}

/** Proxmox's own line, where there is one. */
export function describeGuestError({ strings, job }: StartContext, error: GuestError): string {
  if (error instanceof PveError) return redact(error.text)

  const { raw, says } = toMessageError(strings, undefined, error, { job: job.id, command: 'cluster start' })
  return raw ?? says
}
