/**
 * Recognizes the guest that a job has created, so that neither a crash nor `job retry` creates a second one.
 *
 * Names are not unique, and another client may take a VMID, so a job writes a marker into its guest's description. Proxmox
 * writes the description last: a guest that is still being created has only a lock and a running task.
 */
import { UserError } from '../../../core/errors.ts'
import { requestEach } from '../../../core/parallel.ts'
import { defineStep } from '../../../core/steps.ts'
import { firstJobOf } from '../../../engine/jobs/runs.ts'
import type { TaskFilter } from '../../../proxmox/calls/task.ts'
import { PveError } from '../../../proxmox/errors/errors.ts'
import type { GuestConfig, GuestRef, Proxmox, Task } from '../../../proxmox/port.ts'
import { isUnnamed, nameKey } from '../guest.ts'
import type { WithSteps } from '../guest-job.ts'

export interface NewGuestPayload {
  name: string
  node: string
  /** By default the guest gets the next free VMID. */
  vmid?: number | undefined
  lifetime?: number | undefined
}

type Context = Pick<WithSteps<never, NewGuestPayload>, 'payload' | 'proxmox' | 'job'>

/** Iteration 0 comes before the attempts to create a guest, which count from 1. */
const findEarlierGuest = defineStep('choose', 0).returning<GuestRef | null>()
const maxListedTasks = 500

export const jobMarker = (job: string): string => `Quorum job ${job}`

/** Removes the markers of all jobs from a description, wherever an edit has moved them. */
export const withoutMarkers = (description: string): string =>
  description.replace(new RegExp(`${jobMarker('j-\\S+')}\\n?`, 'g'), '')

export const hasMarker = (config: GuestConfig | undefined, job: string): boolean =>
  config?.description?.includes(jobMarker(job)) ?? false

export const isCreatedBy = async (proxmox: Proxmox, guest: GuestRef, job: string): Promise<boolean> =>
  hasMarker(await readConfig(proxmox, guest), job)

/** @throws UserError `vmid-taken` if the new guest is somebody else's. The job then tries another VMID, unless it was typed. */
export async function verifyOwnGuest({ payload, proxmox, job }: Context, guest: GuestRef): Promise<void> {
  const config = await proxmox.guestConfig(guest)
  if (hasMarker(config, job.id)) return

  // Somebody may have edited the description already, so the right name is enough unless another job has marked the guest.
  const hasOtherMarker = hasMarker(config, '')
  const hasOtherName = config[nameKey(guest.kind)] !== payload.name
  if (hasOtherMarker || hasOtherName) throw new UserError('vmid-taken', { vmid: guest.vmid })
}

/**
 * Whether a job that resumes after a crash waits for this task instead of sending its request again. A task that still
 * runs, or has failed and left an empty guest, has written no marker, so it counts as the job's.
 */
export async function mayBeOwnTask({ proxmox, job }: Context, guest: GuestRef, task: { running: boolean }) {
  const config = await readConfig(proxmox, guest)
  return config?.description === undefined ? task.running || isEmpty(config) : hasMarker(config, job.id)
}

/** The guest with this job's marker, or else one that a task of this type and of our token is still creating. */
export async function findCreatedGuest(context: WithSteps<never, NewGuestPayload>, taskType: string) {
  const { payload, proxmox, job, claim } = context
  const candidates = await readCandidates(context)
  const marked = candidates.find(({ config }) => hasMarker(config, job.id))
  if (marked) return { vmid: marked.vmid, node: marked.node }

  for (const { vmid, node, config } of candidates) {
    const isUnfinished = config?.lock === 'create' && config.description === undefined
    const isWantedVmid = payload.vmid === undefined || payload.vmid === vmid
    if (!isUnfinished || !isWantedVmid) continue
    const tasks = await listOwnTasks(proxmox, node, { vmid, typefilter: taskType, source: 'active' })
    // If another job has claimed the VMID, the task is that job's.
    if (tasks.length > 0 && (await claim(`vmid:${vmid}`))) return { vmid, node }
  }
  return undefined
}

/** Asked after Redis has lost a job's steps. True keeps its plan, since a new one would take the guest for a namesake. */
export const hasCreatedGuest = async (context: Context): Promise<boolean> =>
  (await readCandidates(context)).some(({ config }) => hasMarker(config, context.job.id))

/** Asked on `job retry`. True keeps the failed job's plan, so that `resumeOrCreate` can finish its guest. */
export const hasGuestOfEarlierRun = async (context: Context): Promise<boolean> =>
  (await findGuestOfEarlierRun(context)) !== null

/** `job retry` continues with the guest that the failed job has left. `create` is called only if there is none. */
export async function resumeOrCreate(context: WithSteps<'choose', NewGuestPayload>, create: () => Promise<GuestRef>) {
  const { job, runStep } = context
  const isRetry = job.id !== firstJobOf(job.id)
  if (!isRetry) return create()
  return (await runStep(findEarlierGuest, () => findGuestOfEarlierRun(context))) ?? create()
}

/** The id of a retry begins with that of the first job, so the first job's marker matches every run of the order. */
async function findGuestOfEarlierRun(context: Context): Promise<GuestRef | null> {
  const firstJob = firstJobOf(context.job.id)
  const candidates = await readCandidates(context)
  const guest = candidates.find(({ config }) => hasMarker(config, firstJob) && config?.lock !== 'create')
  return guest ? { node: guest.node, kind: guest.kind, vmid: guest.vmid } : null
}

/** The guests on any node that have the ordered name, or no name yet, with their configuration. */
async function readCandidates({ payload, proxmox, job }: Context) {
  // Without a crash, a retry or a loss in Redis, the job cannot have a guest yet. This only saves the requests.
  if (!job.mayHaveActed) return []
  const guests = (await proxmox.resources()).guests.filter((guest) => guest.name === payload.name || isUnnamed(guest))
  const found = await requestEach(guests, async (guest) => ({ ...guest, config: await readConfig(proxmox, guest) }))
  // Somebody else's clone of the job's guest inherits the marker, and is listed without a name at first.
  return found.filter(({ kind, config }) => (config?.[nameKey(kind)] ?? payload.name) === payload.name)
}

/** Running and ended tasks that were started with our own token. */
export async function listOwnTasks(proxmox: Proxmox, node: string, filter: TaskFilter): Promise<Task[]> {
  const { user, tokenid } = proxmox.identity
  const tasks = await proxmox.tasks(node, { source: 'all', limit: maxListedTasks, ...filter })
  return tasks.filter((task) => task.user === user && (tokenid === undefined || task.tokenid === tokenid))
}

/** A failed restore leaves a configuration without any setting. */
export const isEmpty = (config: GuestConfig | undefined): boolean =>
  config !== undefined && Object.keys(config).every((key) => key === 'digest' || key === 'lock')

/** Undefined if the node has no such guest: lists may still have one that was deleted a second ago. */
export async function readConfig(proxmox: Proxmox, guest: GuestRef): Promise<GuestConfig | undefined> {
  try {
    return await proxmox.guestConfig(guest)
  } catch (error) {
    if (error instanceof PveError && /^Configuration file .* does not exist/.test(error.text)) return undefined
    throw error
  }
}
