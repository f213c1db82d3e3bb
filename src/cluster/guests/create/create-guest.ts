/**
 * Creates or restores a guest exactly once. Used by the workers for `vm create`, `ct create` and `backup restore`.
 *
 * 1. The `choose` step picks a VMID (see choose-vmid.ts). Proxmox can't reserve one, so our jobs claim it in Redis.
 * 2. The `create` step starts the Proxmox task, waits for it, and checks that the resulting guest belongs to this job.
 * 3. If another client, such as the web interface, took the VMID first, both steps repeat as `choose#2` and `create#2`.
 *
 * After a crash, the job reuses its stored VMID and finds its task again. If Redis has lost the steps too, `choose`
 * finds the guest by the job ID in its description (see own-guest.ts), so that we don't create a second guest.
 */
import { UserError } from '../../../core/errors.ts'
import { type ChosenGuest, chooseGuest } from '../../../core/work/chosen-guest.ts'
import { explainLine } from '../../../proxmox/explain.ts'
import type { Params } from '../../../proxmox/http/params.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
import { computeExpiry, withExpiry } from '../expiry/expiry.ts'
import { taskType, type WithSteps } from '../guest-job.ts'
import { claimVmid, describeVmid, refuseTakenVmid } from './choose-vmid.ts'
import { findCreatedGuest, jobMarker, mayBeOwnTask, type NewGuestPayload, verifyOwnGuest } from './own-guest.ts'

type ChooseContext = WithSteps<'choose', NewGuestPayload>

/** How many VMIDs a job tries before it gives up. */
const maxAttempts = 20

/**
 * Creates a guest, or restores one from a backup, under the requested VMID or a free one.
 * @throws UserError `vmid-taken`, or the reason why Proxmox couldn't create the guest
 */
export function createGuest(
  context: WithSteps<'choose' | 'create', NewGuestPayload>,
  { kind, action, params }: { kind: GuestRef['kind']; action: 'create' | 'restore'; params: Params },
): Promise<GuestRef> {
  const { proxmox, job, step } = context
  const type = taskType({ kind }, action)
  const description = withExpiry(jobMarker(job.id), computeExpiry(context))

  async function create({ vmid, node }: ChosenGuest, attempt: number): Promise<GuestRef> {
    const guest = { node, kind, vmid }
    const createTask = {
      node,
      types: [type],
      id: String(vmid),
      // After a crash, only resume a matching task if it can be ours. Another job may have used the same type and VMID.
      isOurs: (task: { running: boolean }) => mayBeOwnTask(context, guest, task),
      send: () => proxmox.createGuest(node, kind, { vmid, ...params, description }),
    }
    await step.waitForTask('create', await step.startTask('create', createTask, attempt))
    await step.run('create', () => verifyOwnGuest(context, guest), attempt)
    return guest
  }

  // Wait for a turn, because only a few jobs may use a storage at the same time. The limit depends on whether the job
  // copies data or only allocates empty disks.
  const hasEmptyDisks = type === 'qmcreate' && !String(params.scsi0).includes('import-from=')
  return context.inStorageTurn({ step: 'create', load: hasEmptyDisks ? 'allocates' : 'copies' }, () =>
    retryTakenVmid(context, () => findCreatedGuest(context, type), create),
  )
}

/**
 * Chooses a VMID and calls `create` with it. If another client takes the VMID first, retries with a different one,
 * unless the user asked for that specific VMID. Also used for cloning.
 * @param findExisting looks for a guest that this job started to create before Redis lost its steps
 */
export async function retryTakenVmid(
  context: ChooseContext,
  findExisting: () => Promise<ChosenGuest | undefined>,
  create: (chosen: ChosenGuest, attempt: number) => Promise<GuestRef>,
): Promise<GuestRef> {
  const { payload, proxmox, job, step, addCardFields } = context

  for (let attempt = 1; ; attempt++) {
    // Skip an attempt that was abandoned before a crash. Its VMID may be free again, and we would create a second
    // guest.
    if (job.mayHaveActed && step.hasFinished('choose', attempt + 1)) continue

    const choose = async (): Promise<ChosenGuest> =>
      (await findExisting()) ?? { ...(await claimVmid(context, attempt)), node: payload.node }
    const chosen = await step.run(chooseGuest.withKey(attempt), choose)
    try {
      const guest = await create(chosen, attempt)
      // Only show the VMID on the card now. Until `create` succeeds, it could turn out to belong to someone else's
      // guest.
      await addCardFields(describeVmid(chosen, job.language))
      return guest
    } catch (error) {
      const failure = classifyCreateError(error, chosen.vmid)
      // If the user specified the VMID and it is taken, report that instead of Proxmox's less helpful message about a
      // lock.
      if (failure === 'vmid-contested') await refuseTakenVmid(proxmox, payload.vmid)

      const mayChooseAgain = payload.vmid === undefined && attempt < maxAttempts
      if (failure === 'unrelated' || !mayChooseAgain) throw error
    }
  }
}

/**
 * Returns whether creating a guest failed because of its VMID:
 * - `vmid-taken`: another guest has the VMID, or has left a volume with the name of a new one.
 * - `vmid-contested`: Proxmox's message suggests that another client is using the VMID (see `isLostRace`).
 * - `unrelated`: any other failure, for which a different VMID wouldn't help.
 */
export function classifyCreateError(error: unknown, vmid: number): 'vmid-taken' | 'vmid-contested' | 'unrelated' {
  if (!(error instanceof UserError)) return 'unrelated'
  // A restore task only starts after Proxmox has assigned it the VMID, so it can't have lost a race for it.
  if (String(error.values.type).endsWith('restore')) return 'unrelated'
  if (error.code === 'vmid-taken' || error.code === 'volume-left-over') return 'vmid-taken'
  return isLostRace(error.raw ?? '', vmid) ? 'vmid-contested' : 'unrelated'
}

/**
 * Returns whether a Proxmox error message says that another client has the VMID, or holds its lock while creating a
 * guest. An example is `unable to create VM 100 - VM is locked`.
 */
export function isLostRace(message: string, vmid: number): boolean {
  const { code, values } = explainLine(message) ?? {}
  if (code === 'guest-busy') return Number(values?.vmid) === vmid
  return code === 'vmid-taken' || /unable to (?:create|restore) \w+ \d+ - \w+ is locked/.test(message)
}
