/**
 * The job steps that create or restore a guest exactly once.
 *
 * Proxmox only suggests a free VMID and cannot reserve it. Jobs avoid each other by claiming the VMID in Redis, and
 * choose again if another client takes it first. Each choice is a stored step: `choose`, then `choose#2`.
 *
 * The new guest gets `Quorum job ID` as its description. After a crash the job keeps its stored VMID and finds its task
 * again. If Redis has lost the steps too, the job finds its guest by that description instead of creating a second one.
 * Proxmox writes the description last, so a guest that is still being created is recognized by its lock and its running
 * task.
 */

import { UserError } from '../../../core/errors.ts'
import { requestEach } from '../../../core/parallel.ts'
import { defineStep, type StoredSteps } from '../../../core/steps.ts'
import type { RunContext } from '../../../core/worker.ts'
import { firstJobOf } from '../../../engine/jobs/runs.ts'
import type { TaskFilter } from '../../../proxmox/calls/task.ts'
import { PveError } from '../../../proxmox/errors/errors.ts'
import { explainLine } from '../../../proxmox/explain.ts'
import type { Params } from '../../../proxmox/http/params.ts'
import type { GuestConfig, GuestRef, Proxmox, Task } from '../../../proxmox/port.ts'
import { computeExpiry, withExpiry } from '../expiry/expiry.ts'
import { isUnnamed, nameKey } from '../guest.ts'
import { taskType, type WithSteps } from '../guest-job.ts'

/** It has one iteration for each VMID that the job tries. */
export const chooseGuest = defineStep('choose').returning<NewGuest>()
/** A retry stores what the failed run has left as the iteration before those. */
const findEarlierGuest = defineStep('choose', 0).returning<GuestRef | null>()

/** The description that a job gives to the VM that it creates. After a crash it proves whose VM that is. */
export const jobMarker = (job: string): string => `Quorum job ${job}`

type Context = Pick<RunContext<unknown, never>, 'proxmox' | 'job' | 'claim'>

/** In a shell command: the lowest free VMID. */
export const nextVmid = '$(pvesh get /cluster/nextid)'

/** A guest that a job creates. */
interface NewGuest {
  vmid: number
  node: string
}

/** @throws UserError `vmid-taken` */
export async function refuseTakenVmid(proxmox: Proxmox, vmid: number | undefined, signal?: AbortSignal): Promise<void> {
  if (vmid === undefined) return
  const { free } = await proxmox.nextId(vmid, signal ? { signal } : {})
  if (!free) throw new UserError('vmid-taken', { vmid })
}

/**
 * Chooses a VMID and claims it, so that no other job uses it.
 * @param iteration counts the attempts of this job to create its VM, from 1
 * @throws UserError `vmid-taken` if `wantedVmid` belongs to another guest or job
 */
export async function chooseVmid(
  { proxmox, job, claim }: Pick<Context, 'proxmox' | 'job' | 'claim'>,
  wantedVmid: number | undefined,
  iteration: number,
): Promise<number> {
  if (wantedVmid !== undefined) {
    await refuseTakenVmid(proxmox, wantedVmid)
    if (await claim(`vmid:${wantedVmid}`)) return wantedVmid
    throw new UserError('vmid-taken', { vmid: wantedVmid })
  }
  const { vmid: lowest } = await proxmox.nextId()
  for (let candidate = lowest + computeVmidOffset(job.id, iteration); ; candidate++) {
    if (!(await claim(`vmid:${candidate}`))) continue
    if (candidate === lowest || (await proxmox.nextId(candidate)).free) return candidate
  }
}

/** How far above the lowest free VMID to search: 0 at first, and after a lost race a hash of the job id, so that jobs spread out. */
const computeVmidOffset = (job: string, iteration: number): number =>
  iteration === 1
    ? 0
    : [...job].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 9973, iteration) % (iteration * 8)

const maxAttempts = 20

/**
 * Whether this message of Proxmox says that another client has taken a new VMID, or is taking it. That client holds the VMID's
 * lock while it works on the same node.
 */
export function isLostRace(message: string, vmid: number): boolean {
  const { code, values } = explainLine(message) ?? {}
  if (code === 'guest-busy') return Number(values?.vmid) === vmid
  return code === 'vmid-taken' || /unable to (?:create|restore) \w+ \d+ - \w+ is locked/.test(message)
}

/**
 * Proxmox cannot reserve a VMID, so another client may take it after it was chosen: then both functions are
 * called again, unless a person gave the VMID. The card shows a chosen VMID only once it is the job's.
 */
export async function retryTakenVmid<T>(
  { payload, proxmox, job, hasFinishedStep, addCardFields }: WithSteps<'choose', { vmid?: number | undefined }>,
  choose: (iteration: number) => Promise<NewGuest>,
  create: (vm: NewGuest, iteration: number) => Promise<T>,
): Promise<T> {
  for (let iteration = 1; ; iteration++) {
    // A VMID that was given up before a crash may be free again, and would get a second guest.
    if (job.mayHaveActed && hasFinishedStep('choose', iteration + 1)) continue

    const vm = await choose(iteration)
    try {
      const guest = await create(vm, iteration)
      await addCardFields([{ name: 'VMID', value: String(vm.vmid) }])
      return guest
    } catch (error) {
      // The task of a restore begins only after Proxmox has given it the VMID.
      if (!(error instanceof UserError) || String(error.values.type).endsWith('restore')) throw error
      if (error.code !== 'vmid-taken' && !isLostRace(error.raw ?? '', vm.vmid)) throw error

      if (error.code !== 'vmid-taken') await refuseTakenVmid(proxmox, payload.vmid)
      if (payload.vmid !== undefined || iteration >= maxAttempts) throw error
    }
  }
}

/**
 * Reads a new VM back. Somebody may have changed its description already, so its name proves enough if no other job is named.
 * @throws UserError `vmid-taken` if the VM belongs to another job or client
 */
export async function checkNewGuest(
  { proxmox, job }: Pick<Context, 'proxmox' | 'job'>,
  { node, kind, vmid, name }: GuestRef & { name: string },
): Promise<void> {
  const { description = '', [nameKey(kind)]: currentName } = await proxmox.guestConfig({ node, kind, vmid })
  const isOurs =
    description.includes(jobMarker(job.id)) || (currentName === name && !description.includes(jobMarker('')))
  if (!isOurs) throw new UserError('vmid-taken', { vmid })
}

interface NewGuestOrder {
  name: string
  node: string
  /** By default the guest gets the next free VMID. */
  vmid?: number | undefined
  lifetime?: number | undefined
}

/**
 * Creates or restores a new guest, in the steps `choose` and `create`.
 * @throws UserError `vmid-taken`, or why Proxmox could not create it
 */
export function createGuest(
  context: WithSteps<'choose' | 'create', NewGuestOrder>,
  { kind, action, params }: { kind: GuestRef['kind']; action: 'create' | 'restore'; params: Params },
): Promise<GuestRef> {
  const { payload, proxmox, job, runStep, startTaskOnce, waitForTask } = context
  const type = taskType({ kind }, action)
  const description = withExpiry(jobMarker(job.id), computeExpiry(context))
  const choose = async (iteration: number) =>
    (await findCreatedGuest(context, type)) ?? {
      vmid: await chooseVmid(context, payload.vmid, iteration),
      node: payload.node,
    }
  const create = () =>
    retryTakenVmid(
      context,
      (iteration) => runStep(chooseGuest.forIteration(iteration), () => choose(iteration)),
      async ({ vmid, node }, iteration) => {
        const guest = { node, kind, vmid }
        const createTask = {
          node,
          types: [type],
          id: String(vmid),
          isOurs: ({ running }: { running: boolean }) =>
            mayBeCreatedBy(proxmox, { ...guest, isRunning: running }, job.id),
          send: () => proxmox.createGuest(node, kind, { vmid, ...params, description }),
        }
        await waitForTask('create', await startTaskOnce('create', createTask, iteration))
        await runStep('create', () => checkNewGuest(context, { ...guest, name: payload.name }), iteration)
        return guest
      },
    )

  const hasEmptyDisks = type === 'qmcreate' && !String(params.scsi0).includes('import-from=')
  return context.inStorageTurn({ step: 'create', load: hasEmptyDisks ? 'allocates' : 'copies' }, create)
}

type SearchContext = Pick<WithSteps<never, NewGuestOrder>, 'payload' | 'proxmox' | 'job'>

/** The guests that this job may have created before Redis lost its state, on whichever node, with their configuration. */
async function readCandidates({ payload, proxmox, job }: SearchContext) {
  if (!job.mayHaveActed) return []
  const guests = (await proxmox.resources()).guests.filter((guest) => guest.name === payload.name || isUnnamed(guest))
  const candidates = await requestEach(guests, async (guest) => {
    const config = await readConfig(proxmox, guest)
    return { ...guest, config, hasMark: config?.description?.includes(jobMarker(job.id)) === true }
  })
  // Somebody else's clone of the job's guest inherits the description, and is listed without a name at first.
  return candidates.filter(({ kind, config }) => (config?.[nameKey(kind)] ?? payload.name) === payload.name)
}

/** The `hasActed` of workers that create a guest: a new plan would take it for another guest of the same name. */
export const hasCreatedGuest = async (context: SearchContext): Promise<boolean> =>
  (await readCandidates(context)).some(({ hasMark }) => hasMark)

/** The guest that an earlier run of the same order has created. The ids of retries begin with the id of the first run. */
async function findGuestOfEarlierRun(context: SearchContext): Promise<GuestRef | null> {
  const marker = jobMarker(firstJobOf(context.job.id))
  const guest = (await readCandidates(context)).find(
    ({ config }) => config?.description?.includes(marker) && config.lock !== 'create',
  )
  return guest ? { node: guest.node, kind: guest.kind, vmid: guest.vmid } : null
}

/** The `canResume` of workers that have more steps after creating a guest. */
export const hasGuestOfEarlierRun = async (context: SearchContext): Promise<boolean> =>
  (await findGuestOfEarlierRun(context)) !== null

/** A retry goes on with the guest that the failed run has left. Only if there is none, `create` is called. */
export async function resumeOrCreate(
  context: WithSteps<'choose', NewGuestOrder>,
  create: () => Promise<GuestRef>,
): Promise<GuestRef> {
  const { job, runStep } = context
  const isRetry = job.id !== firstJobOf(job.id)
  if (!isRetry) return create()
  return (await runStep(findEarlierGuest, () => findGuestOfEarlierRun(context))) ?? create()
}

/** The guest with the mark of this job, or else one that a task of this type is still restoring: the description comes last. */
async function findCreatedGuest(context: WithSteps<never, NewGuestOrder>, type: string): Promise<NewGuest | undefined> {
  const { payload, proxmox, claim } = context
  const candidates = await readCandidates(context)
  const marked = candidates.find(({ hasMark }) => hasMark)
  if (marked) return { vmid: marked.vmid, node: marked.node }
  for (const { vmid, node, config } of candidates) {
    const isUnfinished = config?.lock === 'create' && config.description === undefined
    const isWantedVmid = payload.vmid === undefined || payload.vmid === vmid
    if (!isUnfinished || !isWantedVmid) continue
    const tasks = await listOwnTasks(proxmox, node, { vmid, typefilter: type, source: 'active' })
    // If another job has claimed the VMID, the task is that job's.
    if (tasks.length > 0 && (await claim(`vmid:${vmid}`))) return { vmid, node }
  }
  return undefined
}

const maxListedTasks = 500

/** Running and ended tasks that were started with our own token. */
export async function listOwnTasks(proxmox: Proxmox, node: string, filter: TaskFilter): Promise<Task[]> {
  const { user, tokenid } = proxmox.identity
  const tasks = await proxmox.tasks(node, { source: 'all', limit: maxListedTasks, ...filter })
  return tasks.filter((task) => task.user === user && (tokenid === undefined || task.tokenid === tokenid))
}

export const isCreatedBy = async (proxmox: Proxmox, vm: GuestRef, job: string) =>
  (await readConfig(proxmox, vm))?.description?.includes(jobMarker(job)) ?? false

/**
 * Whether a task that creates this guest can belong to the job. Proxmox shows the description only after the task has ended
 * well, so any running task can, and so can one that has left an empty guest.
 */
async function mayBeCreatedBy(
  proxmox: Proxmox,
  { isRunning, ...guest }: GuestRef & { isRunning: boolean },
  job: string,
): Promise<boolean> {
  const config = await readConfig(proxmox, guest)
  return config?.description?.includes(jobMarker(job)) ?? (isRunning || isEmpty(config))
}

/** What a failed restore leaves of a new VM. */
export const isEmpty = (config: GuestConfig | undefined): boolean =>
  config !== undefined && Object.keys(config).every((key) => key === 'digest' || key === 'lock')

/** Undefined if there is no such VM on the node: lists may still have a VM that was deleted a second ago. */
export async function readConfig(proxmox: Proxmox, guest: GuestRef): Promise<GuestConfig | undefined> {
  try {
    return await proxmox.guestConfig(guest)
  } catch (error) {
    if (error instanceof PveError && /^Configuration file .* does not exist/.test(error.text)) return undefined
    throw error
  }
}

/** The guests that a job has chosen, the newest last. */
export function listChosenGuests(results: StoredSteps): NewGuest[] {
  return results.listIterations('choose').flatMap((iteration) => results.get(chooseGuest.forIteration(iteration)) ?? [])
}

export const chosenVmids = (results: StoredSteps): number[] => listChosenGuests(results).map(({ vmid }) => vmid)
