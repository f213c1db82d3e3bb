/**
 * Creates or restores a guest exactly once. Used by the workers for `vm create`, `ct create` and `backup restore`.
 *
 * 1. The `choose` step picks a free VMID. Proxmox can't reserve VMIDs, so our jobs claim them in Redis.
 * 2. The `create` step starts the Proxmox task, waits for it, and checks that the resulting guest belongs to this job.
 * 3. If another client, such as the web interface, took the VMID first, both steps repeat as `choose#2` and `create#2`.
 *
 * After a crash, the job reuses its stored VMID and finds its task again. If Redis has lost the steps too, `choose`
 * finds the guest by the job ID in its description (see own-guest.ts), so that we don't create a second guest.
 */
import { UserError } from '../../../core/errors.ts'
import { defineStep, type StoredSteps } from '../../../core/steps.ts'
import { explainLine } from '../../../proxmox/explain.ts'
import type { Params } from '../../../proxmox/http/params.ts'
import type { GuestRef, Proxmox } from '../../../proxmox/port.ts'
import { computeExpiry, withExpiry } from '../expiry/expiry.ts'
import { taskType, type WithSteps } from '../guest-job.ts'
import { findCreatedGuest, jobMarker, mayBeOwnTask, type NewGuestPayload, verifyOwnGuest } from './own-guest.ts'

export type ChosenGuest = Pick<GuestRef, 'vmid' | 'node'>
type ChooseContext = WithSteps<'choose', NewGuestPayload>

/** The `choose` step, which stores the chosen VMID and node. Each attempt is stored as its own iteration. */
const chooseGuest = defineStep('choose').returning<ChosenGuest>()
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
  const { proxmox, job, runStep, startTaskOnce, waitForTask } = context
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
    await waitForTask('create', await startTaskOnce('create', createTask, attempt))
    await runStep('create', () => verifyOwnGuest(context, guest), attempt)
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
  const { payload, proxmox, job, runStep, hasFinishedStep, addCardFields } = context

  for (let attempt = 1; ; attempt++) {
    // Skip an attempt that was abandoned before a crash. Its VMID may be free again, and we would create a second
    // guest.
    if (job.mayHaveActed && hasFinishedStep('choose', attempt + 1)) continue

    const choose = async () => (await findExisting()) ?? { vmid: await claimVmid(context, attempt), node: payload.node }
    const chosen = await runStep(chooseGuest.forIteration(attempt), choose)
    try {
      const guest = await create(chosen, attempt)
      // Only show the VMID on the card now. Until `create` succeeds, it could turn out to belong to someone else's
      // guest.
      await addCardFields([{ name: 'VMID', value: String(chosen.vmid) }])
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
 * - `vmid-taken`: another guest has the VMID.
 * - `vmid-contested`: Proxmox's message suggests that another client is using the VMID (see `isLostRace`).
 * - `unrelated`: any other failure, for which a different VMID wouldn't help.
 */
export function classifyCreateError(error: unknown, vmid: number): 'vmid-taken' | 'vmid-contested' | 'unrelated' {
  if (!(error instanceof UserError)) return 'unrelated'
  // A restore task only starts after Proxmox has assigned it the VMID, so it can't have lost a race for it.
  if (String(error.values.type).endsWith('restore')) return 'unrelated'
  if (error.code === 'vmid-taken') return 'vmid-taken'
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

/**
 * Claims the VMID that the user specified, or else a free one, and returns it.
 * @throws UserError `vmid-taken` if the specified VMID belongs to an existing guest or another job
 */
async function claimVmid({ payload, proxmox, job, claim }: ChooseContext, attempt: number): Promise<number> {
  if (payload.vmid !== undefined) {
    await refuseTakenVmid(proxmox, payload.vmid)
    if (await claim(`vmid:${payload.vmid}`)) return payload.vmid
    throw new UserError('vmid-taken', { vmid: payload.vmid })
  }

  const { vmid: lowestFree } = await proxmox.nextId()
  for (let candidate = lowestFree + computeJitter(job.id, attempt); ; candidate++) {
    // Proxmox reports a VMID as free until its guest exists, so only the claim stops two concurrent jobs from picking
    // it.
    if (!(await claim(`vmid:${candidate}`))) continue
    // We only know that the lowest VMID is free. Check any higher one, because it may belong to an existing guest.
    if (candidate === lowestFree || (await proxmox.nextId(candidate)).free) return candidate
  }
}

/**
 * Returns how far above the lowest free VMID to start searching. Other clients take the lowest one, so after losing a
 * race each job starts at an offset derived from its ID. The range grows with each attempt.
 */
function computeJitter(jobId: string, attempt: number): number {
  if (attempt === 1) return 0
  // A simple string hash. The result is 0 to 15 on the second attempt, 0 to 23 on the third, and so on.
  const hash = [...jobId].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 9973, attempt)
  return hash % (attempt * 8)
}

/**
 * Checks that the VMID that the user specified is free. Does nothing if `vmid` is undefined.
 * @throws UserError `vmid-taken`
 */
export async function refuseTakenVmid(proxmox: Proxmox, vmid: number | undefined, signal?: AbortSignal): Promise<void> {
  if (vmid === undefined) return
  const { free } = await proxmox.nextId(vmid, signal ? { signal } : {})
  if (!free) throw new UserError('vmid-taken', { vmid })
}

/** A shell expression for the lowest free VMID, used in the equivalent commands that `--explain` shows. */
export const shellNextVmid = '$(pvesh get /cluster/nextid)'

/**
 * Returns the guest chosen in the job's last attempt, or `undefined` if there is none. Used to report leftovers. The
 * VMIDs of earlier attempts are ignored because they belong to someone else.
 */
export function findChosenGuest(results: StoredSteps): ChosenGuest | undefined {
  const attempts = results.listIterations('choose')
  return attempts.flatMap((attempt) => results.get(chooseGuest.forIteration(attempt)) ?? []).at(-1)
}
