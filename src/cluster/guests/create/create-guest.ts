/**
 * Creates or restores a guest exactly once. Used by the workers for `vm create`, `ct create` and `backup restore`.
 *
 * 1. The `choose` step picks a VMID (see choose-vmid.ts). Proxmox can't reserve one, so our jobs do so in Redis.
 * 2. The `create` step starts the Proxmox task, waits for it, and checks that the resulting guest belongs to this job.
 * 3. If another client, such as the web interface, took the VMID first, both steps repeat with another VMID.
 *
 * After a crash, the job reuses its stored VMID and finds its task again. If Redis has lost the steps too, `choose`
 * finds the guest by the job ID in its description (see own-guest.ts), so that we don't create a second guest.
 */
import { UserError } from '../../../core/errors.ts'
import type { TaskRequest } from '../../../core/step-runner.ts'
import { type ChosenGuest, chooseGuest } from '../../../core/work/chosen-guest.ts'
import { explainLine } from '../../../proxmox/explain.ts'
import type { Params } from '../../../proxmox/http/params.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
import { computeExpiry, withExpiry } from '../expiry/expiry.ts'
import { taskType, type WithSteps } from '../guest-job.ts'
import { describeVmid, refuseTakenVmid, reserveVmid } from './choose-vmid.ts'
import { findCreatedGuest, jobMarker, mayBeOwnTask, type NewGuestPayload, requireOwnGuest } from './own-guest.ts'

type ChooseContext = WithSteps<'choose', NewGuestPayload>
type Context = WithSteps<'choose' | 'create', NewGuestPayload>

interface CreateRequest {
  kind: GuestRef['kind']
  action: 'create' | 'restore'
  /** The parameters of Proxmox's request, except for the VMID and the description. */
  params: Params
}

/** One way of making a guest, such as restoring or cloning. */
export interface GuestMaker {
  /** Looks for a guest that this job started to create before Redis lost its steps. */
  findStarted(): Promise<ChosenGuest | undefined>
  /** Creates the guest. `attempt` counts from 1, and must be the key of every step that this runs. */
  create(chosen: ChosenGuest, attempt: number): Promise<GuestRef>
}

/** How many VMIDs a job tries before it gives up. */
const maxAttempts = 20

/**
 * Creates a guest, or restores one from a backup, under the requested VMID or a free one.
 * @throws UserError `vmid-taken`, or the reason why Proxmox couldn't create the guest
 */
export function createGuest(context: Context, request: CreateRequest): Promise<GuestRef> {
  const maker: GuestMaker = {
    findStarted: () => findCreatedGuest(context, taskType(request, request.action)),
    create: (chosen, attempt) => runCreateTask(context, request, chosen, attempt),
  }

  // Only a few jobs may use a storage at the same time, and fewer if they copy data.
  const load = hasOnlyEmptyDisks(request) ? 'allocates' : 'copies'
  return context.step.limitStorageLoad('create', load, () => createWithFreeVmid(context, maker))
}

/** Returns false for a restore, a container (which unpacks a template) and a VM that imports a disk image. */
function hasOnlyEmptyDisks({ kind, action, params }: CreateRequest): boolean {
  const importsImage = String(params.scsi0).includes('import-from=')
  return kind === 'qemu' && action === 'create' && !importsImage
}

/** Has Proxmox create the guest, and checks that the guest with the chosen VMID is then this job's. */
async function runCreateTask(
  context: Context,
  request: CreateRequest,
  { vmid, node }: ChosenGuest,
  attempt: number,
): Promise<GuestRef> {
  const { proxmox, job, step } = context
  const { kind, action, params } = request
  const guest = { node, kind, vmid }
  const description = withExpiry(jobMarker(job.id), computeExpiry(context))

  const createTask: TaskRequest = {
    node,
    types: [taskType(guest, action)],
    id: String(vmid),
    // After a crash, only resume a matching task if it can be ours. Another job may have used the same type and VMID.
    isOurs: (task) => mayBeOwnTask(context, guest, task),
    send: () => proxmox.createGuest(node, kind, { vmid, ...params, description }),
  }
  await step.task('create', createTask, attempt)
  await step.run('create', () => requireOwnGuest(context, guest), attempt)
  return guest
}

/**
 * Chooses a VMID and has `maker` create the guest with it. If another client takes the VMID first, tries again with a
 * different one, unless the user asked for that specific VMID.
 */
export async function createWithFreeVmid(context: ChooseContext, maker: GuestMaker): Promise<GuestRef> {
  const { payload, proxmox, job, step, addCardFields } = context

  for (let attempt = findLatestAttempt(context); ; attempt++) {
    const chosen = await step.run(chooseGuest.withKey(attempt), () => chooseVmid(context, maker, attempt))
    try {
      const guest = await maker.create(chosen, attempt)
      // Show the VMID only now. Until `create` succeeds, it could turn out to belong to someone else's guest.
      await addCardFields(describeVmid(chosen, job.language))
      return guest
    } catch (error) {
      const failure = classifyCreateError(error, chosen.vmid)
      if (failure === 'unrelated') throw error

      // If the user's own VMID is taken, say so instead of passing on Proxmox's less helpful message about a lock.
      if (failure === 'vmid-contested') await refuseTakenVmid(proxmox, payload.vmid)

      const mayChooseAgain = payload.vmid === undefined && attempt < maxAttempts
      if (!mayChooseAgain) throw error
    }
  }
}

/**
 * Returns the attempt that a crash interrupted, or 1 for a new job. An abandoned attempt must not run again: its VMID
 * may be free by now, and we would create a second guest.
 */
function findLatestAttempt({ job, step }: ChooseContext): number {
  let attempt = 1
  while (job.mayHaveSentWrite && step.hasFinished('choose', attempt + 1)) attempt++
  return attempt
}

async function chooseVmid(context: ChooseContext, maker: GuestMaker, attempt: number): Promise<ChosenGuest> {
  const started = await maker.findStarted()
  if (started) return started

  const reserved = await reserveVmid(context, attempt)
  return { ...reserved, node: context.payload.node }
}

/**
 * Returns whether creating a guest failed because of its VMID:
 * - `vmid-taken`: another guest has the VMID, or has left a volume with the name of a new one.
 * - `vmid-contested`: Proxmox's message suggests that another client is using the VMID (see `isLostRace`).
 * - `unrelated`: any other failure, for which a different VMID wouldn't help.
 */
export function classifyCreateError(error: unknown, vmid: number): 'vmid-taken' | 'vmid-contested' | 'unrelated' {
  if (!(error instanceof UserError) || isFailedRestoreTask(error)) return 'unrelated'

  if (error.code === 'vmid-taken' || error.code === 'volume-left-over') return 'vmid-taken'
  return isLostRace(error.raw ?? '', vmid) ? 'vmid-contested' : 'unrelated'
}

/** A restore task only starts after Proxmox has assigned it the VMID, so it can't have lost a race for it. */
const isFailedRestoreTask = (error: UserError): boolean => String(error.values.type).endsWith('restore')

/**
 * Returns whether a Proxmox error message says that another client has the VMID, or holds its lock while creating a
 * guest. An example is `unable to create VM 100 - VM is locked`.
 */
export function isLostRace(message: string, vmid: number): boolean {
  const cause = explainLine(message)
  if (cause?.code === 'guest-busy') return Number(cause.values?.vmid) === vmid
  return cause?.code === 'vmid-taken' || /unable to (?:create|restore) \w+ \d+ - \w+ is locked/.test(message)
}
