import { UserError } from '../../../core/errors.ts'
import { interpolate } from '../../../core/language.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Leftover, Results, RunContext } from '../../../core/worker.ts'
import { firstJobOf } from '../../../engine/jobs/runs.ts'
import type { TaskFilter } from '../../../proxmox/calls/task.ts'
import { PveError } from '../../../proxmox/errors/errors.ts'
import type { Params } from '../../../proxmox/http/params.ts'
import type { GuestConfig, GuestRef, Proxmox, Task } from '../../../proxmox/port.ts'
import { describeLeftDisks } from '../disks/left-disks.ts'
import { expiryOf, withExpiry } from '../expiry/expiry.ts'
import { guestTitle, isUnnamed, nameKey } from '../guest.ts'
import { taskType, type WithSteps } from '../guest-job.ts'

/** The description that a job gives to the VM that it creates. After a crash it proves whose VM that is. */
export const jobMarker = (job: string): string => `Quorum job ${job}`

type Context = Pick<RunContext<unknown, never>, 'proxmox' | 'job' | 'claim' | 'addCardFields'>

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
 * @throws UserError `vmid-taken` if `wanted` belongs to another guest or job
 */
export async function chooseVmid(
  { proxmox, job, claim }: Pick<Context, 'proxmox' | 'job' | 'claim'>,
  wanted: number | undefined,
  iteration: number,
): Promise<number> {
  if (wanted !== undefined) {
    await refuseTakenVmid(proxmox, wanted)
    if (await claim(`vmid:${wanted}`)) return wanted
    throw new UserError('vmid-taken', { vmid: wanted })
  }
  const { vmid: lowest } = await proxmox.nextId()
  for (let candidate = lowest + offsetFor(job.id, iteration); ; candidate++) {
    if (!(await claim(`vmid:${candidate}`))) continue
    if (candidate === lowest || (await proxmox.nextId(candidate)).free) return candidate
  }
}

/** 0 in the first round. After a lost race a different number for each job, so that they do not collide again. */
const offsetFor = (job: string, iteration: number): number =>
  iteration === 1
    ? 0
    : [...job].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 9973, iteration) % (iteration * 8)

const maxRounds = 20

/**
 * Proxmox cannot reserve a VMID, so another client may take it after it was chosen: then both functions are
 * called again, unless a person gave the VMID.
 */
export async function retryTakenVmid<T>(
  { payload, addCardFields }: { payload: { vmid?: number | undefined } } & Pick<Context, 'addCardFields'>,
  choose: (iteration: number) => Promise<NewGuest>,
  create: (vm: NewGuest, iteration: number) => Promise<T>,
): Promise<T> {
  for (let iteration = 1; ; iteration++) {
    const vm = await choose(iteration)
    await addCardFields([{ name: 'VMID', value: String(vm.vmid) }])
    try {
      return await create(vm, iteration)
    } catch (error) {
      const isTaken = error instanceof UserError && error.code === 'vmid-taken' && payload.vmid === undefined
      if (!isTaken || iteration >= maxRounds) throw error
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
  const { description = '', [nameKey(kind)]: found } = await proxmox.guestConfig({ node, kind, vmid })
  const isOurs = description.includes(jobMarker(job.id)) || (found === name && !description.includes(jobMarker('')))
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
 * Creates or restores a new guest, in the steps `choose` and `create`. Its description carries the job id, so that after a crash
 * the job finds the guest instead of creating a second one.
 * @throws UserError `vmid-taken`, or why Proxmox could not create it
 */
export function createGuest(
  context: WithSteps<'choose' | 'create', NewGuestOrder>,
  { kind, action, params }: { kind: GuestRef['kind']; action: 'create' | 'restore'; params: Params },
): Promise<GuestRef> {
  const { payload, proxmox, job, runStep, startTaskOnce, waitForTask } = context
  const type = taskType({ kind }, action)
  const description = withExpiry(jobMarker(job.id), expiryOf(context))
  const choose = async (iteration: number) =>
    (await findCreatedGuest(context, type)) ?? {
      vmid: await chooseVmid(context, payload.vmid, iteration),
      node: payload.node,
    }
  return retryTakenVmid(
    context,
    (iteration) => runStep('choose', () => choose(iteration), iteration),
    async ({ vmid, node }, iteration) => {
      const guest = { node, kind, vmid }
      const look = {
        node,
        types: [type],
        id: String(vmid),
        isOurs: ({ running }: { running: boolean }) =>
          mayBeCreatedBy(proxmox, { ...guest, isRunning: running }, job.id),
        send: () => proxmox.createGuest(node, kind, { vmid, ...params, description }),
      }
      await waitForTask('create', await startTaskOnce('create', look, iteration))
      await runStep('create', () => checkNewGuest(context, { ...guest, name: payload.name }), iteration)
      return guest
    },
  )
}

type Search = Pick<WithSteps<never, NewGuestOrder>, 'payload' | 'proxmox' | 'job'>

/** The guests that this job may have created before Redis lost its state, on whichever node, with their configuration. */
async function readCandidates({ payload, proxmox, job }: Search) {
  if (!job.mayHaveActed) return []
  const guests = (await proxmox.resources()).guests.filter((guest) => guest.name === payload.name || isUnnamed(guest))
  return requestEach(guests, async (guest) => {
    const config = await readConfig(proxmox, guest)
    return { ...guest, config, hasMark: config?.description?.includes(jobMarker(job.id)) === true }
  })
}

/** The `hasActed` of workers that create a guest: a new plan would take it for another guest of the same name. */
export const hasCreatedGuest = async (context: Search): Promise<boolean> =>
  (await readCandidates(context)).some(({ hasMark }) => hasMark)

/** The guest that an earlier run of the same order has created. The ids of retries begin with the id of the first run. */
async function findGuestOfEarlierRun(context: Search): Promise<GuestRef | null> {
  const mark = jobMarker(firstJobOf(context.job.id))
  const found = (await readCandidates(context)).find(
    ({ config }) => config?.description?.includes(mark) && config.lock !== 'create',
  )
  return found ? { node: found.node, kind: found.kind, vmid: found.vmid } : null
}

/** The `canResume` of workers that have more steps after creating a guest. */
export const hasGuestOfEarlierRun = async (context: Search): Promise<boolean> =>
  (await findGuestOfEarlierRun(context)) !== null

/** A retry goes on with the guest that the failed run has left. Only if there is none, `create` is called. */
export async function resumeOrCreate(
  context: WithSteps<'choose', NewGuestOrder>,
  create: () => Promise<GuestRef>,
): Promise<GuestRef> {
  const { job, runStep } = context
  const isRetry = job.id !== firstJobOf(job.id)
  if (!isRetry) return create()
  return (await runStep('choose', () => findGuestOfEarlierRun(context), 0)) ?? create()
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

/** Running and ended tasks that were started with our own token. */
export async function listOwnTasks(proxmox: Proxmox, node: string, filter: TaskFilter): Promise<Task[]> {
  const { user, tokenid } = proxmox.identity
  const tasks = await proxmox.tasks(node, { source: 'all', limit: 500, ...filter })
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
const isEmpty = (config: GuestConfig | undefined): boolean =>
  config !== undefined && Object.keys(config).every((key) => key === 'digest' || key === 'lock')

/** Undefined if there is no such VM on the node: lists may still have a VM that was deleted a second ago. */
async function readConfig(proxmox: Proxmox, guest: GuestRef) {
  try {
    return await proxmox.guestConfig(guest)
  } catch (error) {
    if (error instanceof PveError && /^Configuration file .* does not exist/.test(error.text)) return undefined
    throw error
  }
}

/** The guests that a job has chosen in its step `choose`, the newest last. Steps are stored as `{ result }`. */
function chosenGuests(results: Results): NewGuest[] {
  const iterationOf = (step: string) => Number(step.split('#')[1] ?? 1)
  const chosen = Object.entries(results).filter(([step]) => /^choose(?:#\d+)?$/.test(step))
  return chosen
    .sort(([a], [b]) => iterationOf(a) - iterationOf(b))
    .flatMap(([, stored]) => (stored as { result: NewGuest | null }).result ?? [])
}

export const chosenVmids = (results: Results): number[] => chosenGuests(results).map(({ vmid }) => vmid)

interface FailedOrder {
  name: string
  /** Default: qemu. */
  kind?: GuestRef['kind'] | undefined
  storage?: string | undefined
  /** The volumes of a restored container that go to other storages. */
  mounts?: object | undefined
}

type FailedJob = Pick<RunContext<FailedOrder, never>, 'payload' | 'proxmox' | 'job' | 'strings'> & { results: Results }

/** The steps that write only to the new guest, so that nothing but its disks can remain of them without it. */
const newGuestSteps = ['create', 'clone', 'configure', 'resize', 'isolate', 'start', 'stop', 'delete']

/** The `leftovers` of a job that creates a guest: the guest, or the disks that have remained without it. */
export async function describeLeftGuests(context: FailedJob): Promise<Leftover[]> {
  const { payload, proxmox, job, results, strings } = context
  // Earlier VMIDs were given up because they belong to somebody else.
  const chosen = chosenGuests(results).at(-1)
  if (!chosen) return []

  // The list lags behind, so it only says where to look for a guest that is not on the chosen node.
  const { vmid } = chosen
  const listed = (await proxmox.resources()).guests.find((guest) => guest.vmid === vmid)
  const { node, kind } = listed ?? { node: chosen.node, kind: payload.kind ?? 'qemu' }
  const config = await readConfig(proxmox, { node, kind, vmid })
  if (config && !isLeftByJob(config, job.id)) return []

  const values = { guest: guestTitle({ kind, vmid, name: payload.name }), node, vmid }
  const guestLines = config
    ? [interpolate(strings.guests.leftGuest, values)]
    : newGuestSteps.map((undone) => ({ undone }))
  const isComplete = config !== undefined && config.lock === undefined && !isEmpty(config)
  if (isComplete) return guestLines

  const isTakenElsewhere = !config && !(await proxmox.nextId(vmid)).free
  if (isTakenElsewhere)
    return [interpolate(strings.common.leftUnknown, { reason: interpolate(strings.common.vmidInUse, { vmid }) })]

  const storage = payload.mounts ? undefined : payload.storage
  const search = { vmid, node, storage, configs: config ? [config] : [] }
  return [...guestLines, ...(await describeLeftDisks(proxmox, search, job.language))]
}

/** An interrupted clone or restore has no description yet. */
function isLeftByJob(config: GuestConfig, job: string): boolean {
  if (config.description?.includes(jobMarker(firstJobOf(job)))) return true
  const isUnfinished = config.lock === 'clone' || (config.lock === 'create' && config.description === undefined)
  return isUnfinished || isEmpty(config)
}
