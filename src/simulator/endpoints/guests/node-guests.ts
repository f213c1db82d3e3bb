/**
 * Simulates `startall` and `stopall`, which start or stop the guests of a node in their configured order. A node also
 * runs them when it boots and shuts down. Both tasks succeed even if individual guests fail.
 *
 * A guest's `startup` option, such as `order=2,up=30,down=60`, sets its position, the seconds to wait after starting
 * it, and its shutdown timeout. Guests with the same order form a group and are handled in parallel, each in a child
 * task. `stopall` goes through the groups in reverse. Guests under high availability (HA) are left to HA.
 *
 * The results are based on `test/recordings/operations/all.jsonl.gz`, and the order on
 * `test/recordings/maintenance/shutdown.jsonl.gz`.
 */

import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { noteKilledTasks } from '../../harm/nodes.ts'
import { formatSid, type GuestConfig, guestName, guestsOn } from '../../model/guests.ts'
import { isHaManaged } from '../../model/ha.ts'
import { getVisibleConfig, isQuorate, type NodeContext, type SimNode } from '../../model/model.ts'
import type { TaskRecord } from '../../model/task-record.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { hasFailed, isTaskRunning, startTask, stopTask, type TaskHandle, type TaskRun } from '../../system/tasks.ts'
import { containerShutdown, containerStart } from '../lxc/lxc-power.ts'
import { shutdownWorker, startWorker, stopWorker } from '../qemu/qemu-power.ts'

export const routes: Routes = {
  'POST /nodes/{node}/startall': startAll,
  'POST /nodes/{node}/stopall': stopAll,
}

const DEFAULT_TIMEOUT_SECONDS = 180
/** How long to wait after starting a VM whose `startup` option has no `up`. */
const DEFAULT_VM_DELAY_SECONDS = 3
const MAX_WORKERS = 8

type Owner = Pick<TaskRecord, 'user' | 'tokenid'> & { tag?: string }

const BOOT_OWNER = { user: 'root@pam', tag: 'pve-guests' }

/** The context of a running `startall` or `stopall` task. */
interface Batch {
  place: NodeContext
  task: TaskHandle
  /** The user that the child tasks run as. */
  owner: Owner
  /** The guests to handle. An empty list means all guests on the node. */
  vmids: number[]
}

interface StopOptions {
  timeoutSeconds: number
  force: boolean
}

function startAll(ctx: Context): Json {
  const vmids = readAuthorizedVmids(ctx)
  // Without `force`, only the guests that are set to start at boot are started.
  const scope = ctx.flag('force') ? 'all' : 'onboot'
  return ctx.task('startall', '', (task) => startInOrder({ place: ctx, task, owner: ownerOf(ctx), vmids }, scope))
}

function stopAll(ctx: Context): Json {
  const vmids = readAuthorizedVmids(ctx)
  const options = {
    timeoutSeconds: ctx.optNum('timeout') ?? DEFAULT_TIMEOUT_SECONDS,
    force: ctx.params['force-stop'] === undefined || ctx.flag('force-stop'),
  }
  return ctx.task('stopall', '', (task) => stopInOrder({ place: ctx, task, owner: ownerOf(ctx), vmids }, options))
}

const ownerOf = ({ auth }: Context): Owner => ({ user: auth.userid, tokenid: auth.tokenid })

/** Returns the VMIDs in the request. Throws unless the caller may start and stop those guests (or, if none, all). */
function readAuthorizedVmids(ctx: Context): number[] {
  const vmids = ctx.list('vms').map(Number)
  if (vmids.length === 0) ctx.check('/', 'VM.PowerMgmt')
  for (const vmid of vmids) ctx.check(`/vms/${vmid}`, 'VM.PowerMgmt')
  return vmids
}

export const isBootTask = ({ type, tag }: TaskRecord): boolean => type === 'startall' && tag === BOOT_OWNER.tag

export function startGuestsAtBoot(place: NodeContext): void {
  startTask(place.sim, place.node, { type: 'startall', ...BOOT_OWNER }, (task) =>
    startInOrder({ place, task, owner: BOOT_OWNER, vmids: [] }, 'onboot'),
  )
}

/**
 * Stops the guests because the node is shutting down, killing any that don't shut down in time. Resolves when the task
 * has ended, even if a power loss ended it.
 */
export async function stopGuestsAtShutdown(place: NodeContext): Promise<void> {
  const { sim, node } = place
  const interrupted = node.tasks.filter((task) => isTaskRunning(task) && (isBootTask(task) || task.type === 'vzdump'))
  noteKilledTasks(sim, node, interrupted)
  for (const task of interrupted) stopTask(task)

  await new Promise<void>((resolve) => {
    startTask(sim, node, { type: 'stopall', ...BOOT_OWNER }, async (task) => {
      try {
        // Give an interrupted backup time to unlock its guest.
        if (interrupted.length > 0) await task.sleep(1)
        const options = { timeoutSeconds: DEFAULT_TIMEOUT_SECONDS, force: true }
        await stopInOrder({ place, task, owner: BOOT_OWNER, vmids: [] }, options)
      } finally {
        resolve()
      }
    })
  })
}

async function startInOrder(batch: Batch, scope: 'all' | 'onboot'): Promise<void> {
  const { sim, node } = batch.place
  if (!isQuorate(sim, node)) {
    batch.task.log('waiting for quorum ...')
    while (!isQuorate(sim, node)) await batch.task.sleep(1)
    batch.task.log('got quorum')
  }
  removeBackupLocks(batch)

  const guests = selectGuests(batch).filter(({ keys }) => scope === 'all' || Number(keys.onboot) === 1)
  for (const group of groupByOrder(guests)) await startGroup(batch, group)
}

/**
 * Removes `backup` locks left behind by a backup that a power loss cut short. Does nothing while a backup is running.
 */
function removeBackupLocks({ place: { node }, task }: Batch): void {
  if (node.tasks.some((other) => other.type === 'vzdump' && isTaskRunning(other))) return

  for (const guest of guestsOn(node.config, node)) {
    if (guest.lock !== 'backup') continue
    delete guest.lock
    task.log(`removed left over backup lock from '${guest.vmid}'!`)
  }
}

async function startGroup(batch: Batch, guests: GuestConfig[]): Promise<void> {
  const { place, task } = batch
  const children = new Map<GuestConfig, TaskRecord>()

  for (const guest of guests) {
    if (!isQuorate(place.sim, place.node)) throw fail('cluster not ready - no quorum?')
    if (place.node.processes.has(guest.vmid)) continue

    task.log(`Starting ${guestName(guest)}`)
    const run = guest.type === 'lxc' ? containerStart(place, guest.vmid) : startWorker(place, guest.vmid)
    children.set(guest, startChild(batch, guest, 'start', run))

    await pauseAfterStart(task, guest)
    await waitUntilFewerRun(task, [...children.values()], countWorkers(place.node))
  }

  await waitUntilFewerRun(task, [...children.values()], 1)
  for (const [guest, child] of children) {
    if (hasFailed(child)) task.log(`Starting ${guestName(guest)} failed: ${child.exitstatus}`)
  }
}

async function pauseAfterStart(task: TaskHandle, guest: GuestConfig): Promise<void> {
  const upSeconds = readStartup(guest, 'up')
  if (upSeconds) task.log(`Waiting for ${upSeconds} seconds (startup delay)`)

  const defaultSeconds = guest.type === 'qemu' ? DEFAULT_VM_DELAY_SECONDS : 0
  await task.sleep(upSeconds ?? defaultSeconds)
}

async function stopInOrder(batch: Batch, { timeoutSeconds: defaultSeconds, force }: StopOptions): Promise<void> {
  const { place, task } = batch
  const isRunning = ({ vmid }: GuestConfig) => place.node.processes.has(vmid)

  for (const group of groupByOrder(selectGuests(batch).filter(isRunning)).reverse()) {
    const children: TaskRecord[] = []
    for (const guest of group.reverse()) {
      if (!isRunning(guest)) continue

      const timeoutSeconds = readStartup(guest, 'down') ?? defaultSeconds
      task.log(`Stopping ${guestName(guest)} (timeout = ${timeoutSeconds} seconds)`)
      children.push(startChild(batch, guest, 'shutdown', chooseShutdown(place, guest, { timeoutSeconds, force })))
      await waitUntilFewerRun(task, children, countWorkers(place.node))
    }
    await waitUntilFewerRun(task, children, 1)
  }
}

function chooseShutdown(place: NodeContext, { type, vmid }: GuestConfig, options: StopOptions): TaskRun {
  if (type === 'lxc') return containerShutdown(place, vmid, options)

  const isPaused = place.node.processes.get(vmid)?.qmpstatus === 'paused'
  // A paused VM can't react to a shutdown request, so stop it immediately if that is allowed.
  return isPaused && options.force ? stopWorker(place, vmid) : shutdownWorker(place, vmid, options)
}

/** Returns the guests that the batch applies to, leaving out templates and guests under HA. */
function selectGuests({ place: { node }, vmids }: Batch): GuestConfig[] {
  const config = getVisibleConfig(node)
  return guestsOn(config, node)
    .filter(({ vmid }) => vmids.length === 0 || vmids.includes(vmid))
    .filter((guest) => !guest.template && !isHaManaged(config, formatSid(guest)))
}

/** Groups the guests by their startup order, each group sorted by VMID. Guests without an order form the last group. */
function groupByOrder(guests: GuestConfig[]): GuestConfig[][] {
  const groupsByOrder = new Map<number, GuestConfig[]>()
  for (const guest of guests.toSorted((a, b) => a.vmid - b.vmid)) {
    const order = readStartup(guest, 'order') ?? Number.MAX_SAFE_INTEGER
    const group = groupsByOrder.get(order) ?? []
    group.push(guest)
    groupsByOrder.set(order, group)
  }
  return [...groupsByOrder].sort(([a], [b]) => a - b).map(([, group]) => group)
}

/** Returns one field of the guest's `startup` option, if set. In `2,up=30`, the number without a name is the order. */
function readStartup({ keys }: GuestConfig, field: 'order' | 'up' | 'down'): number | undefined {
  for (const part of String(keys.startup ?? '').split(',')) {
    const [, name = 'order', digits] = /^(?:(order|up|down)=)?(\d+)$/.exec(part) ?? []
    if (name === field && digits !== undefined) return Number(digits)
  }
  return undefined
}

/** Returns how many child tasks may run at once: the `max_workers` option, or else a limit based on the CPU count. */
function countWorkers(node: SimNode): number {
  const byCpus = Math.min(Math.max(1, node.hardware.cpus - 1), MAX_WORKERS)
  return Number(getVisibleConfig(node).options.max_workers ?? byCpus)
}

function startChild({ place, owner }: Batch, guest: GuestConfig, action: string, run: TaskRun): TaskRecord {
  const type = `${guest.type === 'lxc' ? 'vz' : 'qm'}${action}`
  return startTask(place.sim, place.node, { type, id: String(guest.vmid), ...owner }, run)
}

/** Waits until fewer than `limit` child tasks are running. A limit of 1 waits for all of them to finish. */
async function waitUntilFewerRun(parent: TaskHandle, children: TaskRecord[], limit: number): Promise<void> {
  while (children.filter(isTaskRunning).length >= limit) await parent.sleep(1)
}
