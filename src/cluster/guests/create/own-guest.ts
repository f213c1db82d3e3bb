/**
 * Recognizes the guest that a job has already created, so that the job doesn't create a second one when it resumes
 * after a crash or when the user runs `job retry`.
 *
 * Names aren't unique, and another client may have taken the VMID, so neither identifies the guest. Instead, the job
 * writes a marker (`Quorum job <job ID>`) into the guest's description. Proxmox writes the description last, so a guest
 * that is still being created has no marker yet and can only be recognized by its lock and its running task.
 */

import { UserError } from '../../../core/errors.ts'
import { requestEach } from '../../../core/parallel.ts'
import { findEarlierGuest } from '../../../core/work/chosen-guest.ts'
import { firstJobOf } from '../../../engine/jobs/job-store.ts'
import type { TaskFilter } from '../../../proxmox/calls/task.ts'
import { isMissingGuestConfig } from '../../../proxmox/errors/faults.ts'
import type { GuestConfig, GuestRef, Proxmox, Task } from '../../../proxmox/port.ts'
import { isUnnamed, nameKey } from '../guest.ts'
import type { WithSteps } from '../guest-job.ts'

export interface NewGuestPayload {
  name: string
  node: string
  /** If omitted, the guest gets the next free VMID that has no backups. */
  vmid?: number | undefined
  lifetime?: number | undefined
}

type Context = Pick<WithSteps<never, NewGuestPayload>, 'payload' | 'proxmox' | 'job'>

export const jobMarker = (job: string): string => `Quorum job ${job}`

/** Removes the markers of all jobs from a description, wherever in the text they are. */
export const withoutMarkers = (description: string): string =>
  description.replace(new RegExp(`${jobMarker('j-\\S+')}\\n?`, 'g'), '')

export const hasMarker = (config: GuestConfig | undefined, job: string): boolean =>
  config?.description?.includes(jobMarker(job)) ?? false

export const isCreatedBy = async (proxmox: Proxmox, guest: GuestRef, job: string): Promise<boolean> =>
  hasMarker(await readConfig(proxmox, guest), job)

/**
 * Checks that the guest was created by this job.
 * @throws UserError `vmid-taken` if it is someone else's. The job then tries another VMID, unless the user specified
 *   it.
 */
export async function requireOwnGuest({ payload, proxmox, job }: Context, guest: GuestRef): Promise<void> {
  const config = await proxmox.guestConfig(guest)
  if (hasMarker(config, job.id)) return

  // A user may already have edited the marker out, so accept a matching name unless another job's marker is there. An
  // empty job ID matches any marker.
  const hasOtherMarker = hasMarker(config, '')
  const hasOtherName = config[nameKey(guest.kind)] !== payload.name
  if (hasOtherMarker || hasOtherName) throw new UserError('vmid-taken', { vmid: guest.vmid })
}

/**
 * Returns whether a job that resumes after a crash should wait for this task instead of resending its request. A task
 * that is still running, or that failed and left an empty guest, has written no marker, so we assume that it is ours.
 */
export async function mayBeOwnTask({ proxmox, job }: Context, guest: GuestRef, task: { running: boolean }) {
  const config = await readConfig(proxmox, guest)
  return config?.description === undefined ? task.running || isEmpty(config) : hasMarker(config, job.id)
}

/**
 * Finds the guest with this job's marker, or else one that Quorum's API token is still creating in a `taskType` task.
 */
export async function findCreatedGuest(context: WithSteps<never, NewGuestPayload>, taskType: string) {
  const { payload, proxmox, job, reserve } = context
  const candidates = await readCandidates(context)
  const marked = candidates.find(({ config }) => hasMarker(config, job.id))
  if (marked) return { vmid: marked.vmid, node: marked.node }

  for (const { vmid, node, config } of candidates) {
    const isUnfinished = config?.lock === 'create' && config.description === undefined
    const isWantedVmid = payload.vmid === undefined || payload.vmid === vmid
    if (!isUnfinished || !isWantedVmid) continue
    const tasks = await listOwnTasks(proxmox, node, { vmid, typefilter: taskType, source: 'active' })
    // Try to reserve the VMID. If another job has already reserved it, the task belongs to that job.
    if (tasks.length > 0 && (await reserve(`vmid:${vmid}`))) return { vmid, node }
  }
  return undefined
}

/**
 * Returns whether this job has already created its guest. Called when Redis has lost the job's stored steps. If so, the
 * job keeps its plan, because a new plan would mistake that guest for another one with the same name.
 */
export const hasCreatedGuest = async (context: Context): Promise<boolean> =>
  (await readCandidates(context)).some(({ config }) => hasMarker(config, context.job.id))

/**
 * Returns whether the failed run left a guest. If so, `job retry` keeps the plan, and `resumeOrCreate` reuses the
 * guest.
 */
export const hasGuestOfEarlierRun = async (context: Context): Promise<boolean> =>
  (await findGuestOfEarlierRun(context)) !== null

/** On `job retry`, returns the guest that the failed run left behind, if any. Otherwise calls `create`. */
export async function resumeOrCreate(context: WithSteps<'choose', NewGuestPayload>, create: () => Promise<GuestRef>) {
  const { job, step } = context
  const isRetry = job.id !== firstJobOf(job.id)
  if (!isRetry) return create()
  return (await step.run(findEarlierGuest, () => findGuestOfEarlierRun(context))) ?? create()
}

/**
 * Finds the guest of any earlier run. Retry IDs extend the first ID (`j-1`, `j-1-r2`), so its marker matches them all.
 */
async function findGuestOfEarlierRun(context: Context): Promise<GuestRef | null> {
  const firstJob = firstJobOf(context.job.id)
  const candidates = await readCandidates(context)
  const guest = candidates.find(({ config }) => hasMarker(config, firstJob) && config?.lock !== 'create')
  return guest ? { node: guest.node, kind: guest.kind, vmid: guest.vmid } : null
}

/** Returns the guests on any node that have the requested name or no name yet, along with their configurations. */
async function readCandidates({ payload, proxmox, job }: Context) {
  // Save the requests on a normal first run, when the job can't have created a guest yet.
  if (!job.mayHaveSentWrite) return []
  const guests = (await proxmox.resources()).guests.filter((guest) => guest.name === payload.name || isUnnamed(guest))
  const found = await requestEach(guests, async (guest) => ({ ...guest, config: await readConfig(proxmox, guest) }))
  // Check the name again: someone else's clone of our guest inherits the marker and is listed without a name at first.
  return found.filter(({ kind, config }) => (config?.[nameKey(kind)] ?? payload.name) === payload.name)
}

/**
 * Returns the tasks that were started with Quorum's own API token. Includes both running and finished ones by default.
 */
export async function listOwnTasks(proxmox: Proxmox, node: string, filter: TaskFilter): Promise<Task[]> {
  const { user, tokenid } = proxmox.identity
  const tasks = await proxmox.tasks(node, { source: 'all', ...filter })
  return tasks.filter((task) => task.user === user && (tokenid === undefined || task.tokenid === tokenid))
}

/** Returns whether the configuration exists but has no settings, which is what a failed restore leaves behind. */
export const isEmpty = (config: GuestConfig | undefined): boolean =>
  config !== undefined && Object.keys(config).every((key) => key === 'digest' || key === 'lock')

/**
 * Returns the guest's configuration, or `undefined` if the node has no such guest. Lists can include a just-deleted
 * one.
 */
export async function readConfig(proxmox: Proxmox, guest: GuestRef): Promise<GuestConfig | undefined> {
  try {
    return await proxmox.guestConfig(guest)
  } catch (error) {
    if (isMissingGuestConfig(error)) return undefined
    throw error
  }
}
