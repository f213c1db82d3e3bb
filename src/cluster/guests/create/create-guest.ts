/**
 * Creates or restores a guest exactly once, for the workers of `vm create`, `ct create` and `backup restore`.
 *
 * 1. `choose` picks a free VMID. Proxmox cannot reserve one, so jobs keep each other away by a claim in Redis.
 * 2. `create` starts the Proxmox task, waits for it, and checks that the resulting guest is this job's.
 * 3. If another client, such as the web interface, took the VMID first, both steps run again: `choose#2`, `create#2`.
 *
 * After a crash the job keeps its stored VMID and finds its task again. If Redis has lost the steps too, `choose` finds
 * the guest by the job's id in its description (own-guest.ts), so that no second guest is created.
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

const chooseGuest = defineStep('choose').returning<ChosenGuest>()
const maxAttempts = 20

/** @throws UserError `vmid-taken`, or why Proxmox could not create the guest */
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
      // After a crash, a task with this type and VMID may be another job's, and must not be adopted.
      isOurs: (task: { running: boolean }) => mayBeOwnTask(context, guest, task),
      send: () => proxmox.createGuest(node, kind, { vmid, ...params, description }),
    }
    await waitForTask('create', await startTaskOnce('create', createTask, attempt))
    await runStep('create', () => verifyOwnGuest(context, guest), attempt)
    return guest
  }

  // Only a few jobs may use a storage at once. The limit depends on whether a job copies data or only allocates disks.
  const hasEmptyDisks = type === 'qmcreate' && !String(params.scsi0).includes('import-from=')
  return context.inStorageTurn({ step: 'create', load: hasEmptyDisks ? 'allocates' : 'copies' }, () =>
    retryTakenVmid(context, () => findCreatedGuest(context, type), create),
  )
}

/**
 * Calls `create` with a free VMID, and again with another each time that a client wins the race. Cloning uses this too.
 * @param findExisting finds the guest that this job began before Redis lost its steps
 */
export async function retryTakenVmid(
  context: ChooseContext,
  findExisting: () => Promise<ChosenGuest | undefined>,
  create: (chosen: ChosenGuest, attempt: number) => Promise<GuestRef>,
): Promise<GuestRef> {
  const { payload, proxmox, job, runStep, hasFinishedStep, addCardFields } = context

  for (let attempt = 1; ; attempt++) {
    // Skip an attempt that was given up before a crash. Its VMID may be free again, and would get a second guest.
    if (job.mayHaveActed && hasFinishedStep('choose', attempt + 1)) continue

    const choose = async () => (await findExisting()) ?? { vmid: await claimVmid(context, attempt), node: payload.node }
    const chosen = await runStep(chooseGuest.forIteration(attempt), choose)
    try {
      const guest = await create(chosen, attempt)
      // Shown any earlier, the VMID could turn out to be that of somebody else's guest.
      await addCardFields([{ name: 'VMID', value: String(chosen.vmid) }])
      return guest
    } catch (error) {
      const failure = classifyCreateError(error, chosen.vmid)
      // If the requester typed the VMID, "it is taken" helps more than Proxmox's message about a lock.
      if (failure === 'vmid-contested') await refuseTakenVmid(proxmox, payload.vmid)

      const mayChooseAgain = payload.vmid === undefined && attempt < maxAttempts
      if (failure === 'unrelated' || !mayChooseAgain) throw error
    }
  }
}

export function classifyCreateError(error: unknown, vmid: number): 'vmid-taken' | 'vmid-contested' | 'unrelated' {
  if (!(error instanceof UserError)) return 'unrelated'
  // A restore task begins only after Proxmox has given it the VMID, so it cannot have lost the race.
  if (String(error.values.type).endsWith('restore')) return 'unrelated'
  if (error.code === 'vmid-taken') return 'vmid-taken'
  return isLostRace(error.raw ?? '', vmid) ? 'vmid-contested' : 'unrelated'
}

/** Whether this message of Proxmox says that another client has the VMID, or holds its lock while creating a guest. */
export function isLostRace(message: string, vmid: number): boolean {
  const { code, values } = explainLine(message) ?? {}
  if (code === 'guest-busy') return Number(values?.vmid) === vmid
  return code === 'vmid-taken' || /unable to (?:create|restore) \w+ \d+ - \w+ is locked/.test(message)
}

/** Claims the typed VMID, or else a free one. @throws UserError `vmid-taken` if a guest or job has the typed one */
async function claimVmid({ payload, proxmox, job, claim }: ChooseContext, attempt: number): Promise<number> {
  if (payload.vmid !== undefined) {
    await refuseTakenVmid(proxmox, payload.vmid)
    if (await claim(`vmid:${payload.vmid}`)) return payload.vmid
    throw new UserError('vmid-taken', { vmid: payload.vmid })
  }

  const { vmid: lowestFree } = await proxmox.nextId()
  for (let candidate = lowestFree + computeJitter(job.id, attempt); ; candidate++) {
    // Proxmox lists a VMID as free until its guest exists, so only the claim keeps two simultaneous jobs apart.
    if (!(await claim(`vmid:${candidate}`))) continue
    // Only the lowest VMID is known to be free. A higher one may belong to an existing guest.
    if (candidate === lowestFree || (await proxmox.nextId(candidate)).free) return candidate
  }
}

/** Other clients take the lowest free VMID. So after a lost race a job searches higher up, each at its own offset. */
function computeJitter(jobId: string, attempt: number): number {
  if (attempt === 1) return 0
  const hash = [...jobId].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 9973, attempt)
  return hash % (attempt * 8)
}

/** Does nothing if no VMID was typed. @throws UserError `vmid-taken` */
export async function refuseTakenVmid(proxmox: Proxmox, vmid: number | undefined, signal?: AbortSignal): Promise<void> {
  if (vmid === undefined) return
  const { free } = await proxmox.nextId(vmid, signal ? { signal } : {})
  if (!free) throw new UserError('vmid-taken', { vmid })
}

/** Stands for the lowest free VMID in the shell commands that `--explain` shows. */
export const shellNextVmid = '$(pvesh get /cluster/nextid)'

/** The guest of a job's last attempt, for its leftovers. The VMIDs of earlier attempts belong to somebody else. */
export function findChosenGuest(results: StoredSteps): ChosenGuest | undefined {
  const attempts = results.listIterations('choose')
  return attempts.flatMap((attempt) => results.get(chooseGuest.forIteration(attempt)) ?? []).at(-1)
}
