import { Refused } from '../core/errors.ts'
import type { Results, RunContext } from '../core/worker.ts'
import { PveError } from '../proxmox/errors.ts'
import type { Proxmox, Task, TaskFilter } from '../proxmox/port.ts'

/** The description that a job gives to the VM that it creates. After a crash it proves whose VM that is. */
export const markOf = (job: string): string => `Quorum job ${job}`

type Context = Pick<RunContext<unknown, never>, 'proxmox' | 'job' | 'claim' | 'shows'>

/** A VM that a job creates. */
export interface NewVm {
  vmid: number
  node: string
}

/** @throws Refused `vmid-taken` */
export async function refuseTakenVmid(proxmox: Proxmox, vmid: number | undefined, signal?: AbortSignal): Promise<void> {
  if (vmid === undefined) return
  const { free } = await proxmox.nextId(vmid, signal ? { signal } : {})
  if (!free) throw new Refused('vmid-taken', { vmid })
}

/**
 * Chooses a VMID and claims it, so that no other job uses it.
 * @param round counts the attempts of this job to create its VM, from 1
 * @throws Refused `vmid-taken` if `wanted` belongs to another guest or job
 */
export async function chooseVmid(
  { proxmox, job, claim }: Pick<Context, 'proxmox' | 'job' | 'claim'>,
  wanted: number | undefined,
  round: number,
): Promise<number> {
  if (wanted !== undefined) {
    await refuseTakenVmid(proxmox, wanted)
    if (await claim(`vmid:${wanted}`)) return wanted
    throw new Refused('vmid-taken', { vmid: wanted })
  }
  const { vmid: lowest } = await proxmox.nextId()
  for (let candidate = lowest + offsetFor(job.id, round); ; candidate++) {
    if (!(await claim(`vmid:${candidate}`))) continue
    if (candidate === lowest || (await proxmox.nextId(candidate)).free) return candidate
  }
}

/** 0 in the first round. After a lost race a different number for each job, so that they do not collide again. */
const offsetFor = (job: string, round: number): number =>
  round === 1 ? 0 : [...job].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 9973, round) % (round * 8)

const mostRounds = 20

/**
 * Creates a VM. Proxmox cannot reserve a VMID, so another client may take it after it was chosen: then both functions are
 * called again, unless a person gave the VMID.
 */
export async function createVm<T>(
  { payload, shows }: { payload: { vmid?: number | undefined } } & Pick<Context, 'shows'>,
  choose: (round: number) => Promise<NewVm>,
  create: (vm: NewVm, round: number) => Promise<T>,
): Promise<T> {
  for (let round = 1; ; round++) {
    const vm = await choose(round)
    await shows([{ name: 'VMID', value: String(vm.vmid) }])
    try {
      return await create(vm, round)
    } catch (error) {
      const isTaken = error instanceof Refused && error.code === 'vmid-taken' && payload.vmid === undefined
      if (!isTaken || round >= mostRounds) throw error
    }
  }
}

/**
 * Reads a new VM back. Somebody may have changed its description already, so its name proves enough if no other job is named.
 * @throws Refused `vmid-taken` if the VM belongs to another job or client
 */
export async function checkNewVm(
  { proxmox, job }: Pick<Context, 'proxmox' | 'job'>,
  { node, vmid, name }: { node: string; vmid: number; name: string },
): Promise<void> {
  const { description = '', name: found } = await proxmox.guestConfig({ node, kind: 'qemu', vmid })
  const isOurs = description.includes(markOf(job.id)) || (found === name && !description.includes(markOf('')))
  if (!isOurs) throw new Refused('vmid-taken', { vmid })
}

/** The VM that this job has created before Redis lost its state, on whichever node that was. */
export async function findCreatedVm(
  { proxmox, job }: Pick<Context, 'proxmox' | 'job'>,
  name: string,
): Promise<NewVm | undefined> {
  if (!job.mayHaveActed) return undefined
  const { guests } = await proxmox.resources()
  // For up to 10 s Proxmox lists a new VM without its name; `resources` then calls it by its VMID.
  const candidates = guests.filter((guest) => guest.kind === 'qemu' && [name, `VM ${guest.vmid}`].includes(guest.name))
  for (const { vmid, node } of candidates) {
    if (await isCreatedBy(proxmox, { node, vmid }, job.id)) return { vmid, node }
  }
  return undefined
}

/** A new plan would take the job's own VM for another one of the same name. */
export const hasCreatedVm = async (context: Pick<Context, 'proxmox' | 'job'> & { payload: { name: string } }) =>
  (await findCreatedVm(context, context.payload.name)) !== undefined

/** Running and ended tasks that were started with our own token. */
export async function listOwnTasks(proxmox: Proxmox, node: string, filter: TaskFilter): Promise<Task[]> {
  const { user, tokenid } = proxmox.identity
  const tasks = await proxmox.tasks(node, { source: 'all', limit: 500, ...filter })
  return tasks.filter((task) => task.user === user && (tokenid === undefined || task.tokenid === tokenid))
}

export const isCreatedBy = async (proxmox: Proxmox, vm: { node: string; vmid: number }, job: string) =>
  (await readConfig(proxmox, vm))?.description?.includes(markOf(job)) ?? false

/**
 * Whether a task that creates this VM can belong to the job. Proxmox shows the description only after the task has ended, so
 * any running task can.
 */
export const mayBeCreatedBy = async (
  proxmox: Proxmox,
  { isRunning, ...vm }: { node: string; vmid: number; isRunning: boolean },
  job: string,
): Promise<boolean> => (await readConfig(proxmox, vm))?.description?.includes(markOf(job)) ?? isRunning

/** Undefined if there is no such VM on the node: lists may still have a VM that was deleted a second ago. */
async function readConfig(proxmox: Proxmox, { node, vmid }: { node: string; vmid: number }) {
  try {
    return await proxmox.guestConfig({ node, kind: 'qemu', vmid })
  } catch (error) {
    if (error instanceof PveError && /^Configuration file .* does not exist/.test(error.text)) return undefined
    throw error
  }
}

/** The VMIDs that a job has chosen in its step `choose`, the newest last. Steps are stored as `{ result }`. */
function chosenVmids(results: Results): number[] {
  const roundOf = (step: string) => Number(step.split('#')[1] ?? 1)
  const chosen = Object.entries(results).filter(([step]) => /^choose(?:#\d+)?$/.test(step))
  return chosen
    .sort(([a], [b]) => roundOf(a) - roundOf(b))
    .map(([, stored]) => (stored as { result: NewVm }).result.vmid)
}

/** The button on the card of a new VM. */
export const offerStart = (_: unknown, results: Results): { line: string; label: 'start' }[] =>
  chosenVmids(results)
    .slice(-1)
    .map((vmid) => ({ line: `vm start ${vmid}`, label: 'start' }))

/** The VMs that a job has left when it failed or was cancelled. A clone that was interrupted has no description, but a lock. */
export async function findLeftVms({ proxmox, job, results }: Pick<Context, 'proxmox' | 'job'> & { results: Results }) {
  const chosen = chosenVmids(results)
  const guests = (await proxmox.resources()).guests.filter(({ vmid }) => chosen.includes(vmid))
  const configs = await Promise.all(guests.map((guest) => readConfig(proxmox, guest)))
  return guests.filter((_, i) => configs[i]?.description?.includes(markOf(job.id)) || configs[i]?.lock === 'clone')
}
