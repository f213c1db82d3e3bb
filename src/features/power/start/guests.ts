/**
 * Starts the guests that were running before a cluster shutdown, in their start order across all nodes.
 *
 * Proxmox only applies the `startup` option within each node. Here, guests with the same order form a group wherever
 * they are, and the next group waits for their `up` delay. Booting nodes start their `onboot` guests at the same time,
 * so we wait for running start tasks and check each guest again right before starting it.
 *
 * A guest that can't start doesn't fail the job. We return the reason as a `StartObstacle` instead. After a crash we go
 * through all groups again, skipping guests that are running and reusing start tasks that were already sent.
 */
import { groupByStartOrder } from '../../../cluster/guests/config/startup.ts'
import { hasProcess, isStartTask, isStopTask, readGuests } from '../../../cluster/guests/guest-states.ts'
import { vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { isSameGuestSince, readVmidEvents } from '../../../core/guests/guest-history.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Guest, Proxmox } from '../../../proxmox/port.ts'
import { readHaStates } from '../shutdown/ha-states.ts'
import type { RecordedGuest, ShutdownRecord } from '../shutdown-record.ts'
import type { CephResult } from './ceph.ts'
import { type StartContext, waitUntil } from './context.ts'
import { listGuestsOfReturnedNodes, returnDisplacedGuests } from './displaced-guests.ts'
import { concernsOneGuest, describeGuestError, startGuest } from './guest-power.ts'
import { type FindMissingStorage, watchStorages } from './storages.ts'

/**
 * Why a guest wasn't started. `gone` means that it was deleted, and its VMID may now belong to another guest.
 * `kept-off` means that someone has since told HA to keep it off.
 */
export type StartObstacle =
  | { vmid: number; kind: 'gone' | 'kept-off' }
  | { vmid: number; kind: 'node-off'; node: string }
  | { vmid: number; kind: 'no-storage'; storage: string }
  | { vmid: number; kind: 'failed'; why: string }

interface StartRun {
  context: StartContext
  missingNodes: readonly string[]
  findMissingStorage: FindMissingStorage
  /**
   * The guests that the shutdown stopped through HA. Even if one is still running, HA stops it until told otherwise.
   */
  stoppedByHa: ReadonlySet<number>
}

/** How long we wait for guests to run. HA works in 10-second rounds, and may wait two minutes for its locks. */
const runningTimeoutMs = 5 * 60_000
const taskTimeoutMs = 5 * 60_000

export async function startGuests(
  context: StartContext,
  record: ShutdownRecord,
  { missingNodes, ceph }: { missingNodes: readonly string[]; ceph: CephResult },
): Promise<StartObstacle[]> {
  const { proxmox } = context
  // Leave out the guests that were deleted since the shutdown, or that someone wants to stay off.
  const goneVmids = await findGoneGuests(proxmox, record)
  const obstacles = [...goneVmids].map((vmid): StartObstacle => ({ vmid, kind: 'gone' }))

  const keptOffVmids = await readKeptOff(proxmox, record)
  const existing = record.guests.filter(({ vmid }) => !goneVmids.has(vmid))
  for (const { vmid } of existing) {
    if (keptOffVmids.has(vmid)) obstacles.push({ vmid, kind: 'kept-off' })
  }

  const guests = existing.filter(({ vmid }) => !keptOffVmids.has(vmid))
  // Move back the guests that HA gave to another node, and then start them all, one group at a time.
  await returnDisplacedGuests(context, listGuestsOfReturnedNodes({ ...record, guests }, missingNodes))

  const findMissingStorage = await watchStorages(context, ceph)
  const start = { context, missingNodes, findMissingStorage, stoppedByHa: await readStoppedByHa(proxmox, record) }
  const groups = groupByStartOrder(guests)
  for (const [index, group] of groups.entries()) {
    obstacles.push(...(await startGroup(start, group)))
    if (index < groups.length - 1) await waitForUpDelays(context, group)
  }
  return obstacles
}

/** Returns the VMIDs of the recorded guests that have since been deleted or replaced by another guest. */
export async function findGoneGuests(
  proxmox: Proxmox,
  { guests, seenAtSeconds }: ShutdownRecord,
): Promise<Set<number>> {
  const resources = await proxmox.resources()
  const kindByVmid = new Map(resources.guests.map(({ vmid, kind }) => [vmid, kind]))
  const eventsByVmid = await readVmidEvents(proxmox, resources, listVmids(guests))

  const isSame = ({ vmid, kind, stoppedAtSeconds }: RecordedGuest): boolean =>
    kindByVmid.get(vmid) === kind && isSameGuestSince(eventsByVmid.get(vmid)!, stoppedAtSeconds ?? seenAtSeconds)
  return new Set(listVmids(guests.filter((guest) => !isSame(guest))))
}

/** Finds the guests that someone has since told HA to keep off. Starting one would reset its state to `started`. */
async function readKeptOff(proxmox: Proxmox, { ignoredSids = [] }: ShutdownRecord): Promise<Set<number>> {
  if (ignoredSids.length === 0) return new Set()

  const states = await readHaStates(proxmox)
  return new Set(ignoredSids.filter((sid) => ['stopped', 'disabled'].includes(states.get(sid) ?? '')).map(vmidOfSid))
}

export const listVmids = (guests: readonly { vmid: number }[]): number[] => guests.map(({ vmid }) => vmid)

/** Returns the VMIDs that are in the HA state `stopped`, if the shutdown stopped guests through HA. */
export async function readStoppedByHa(proxmox: Proxmox, { haChange }: ShutdownRecord): Promise<Set<number>> {
  if (haChange !== 'guests-stopped') return new Set()

  const stopped = (await proxmox.haResources()).filter(({ state }) => state === 'stopped')
  return new Set(stopped.map(({ sid }) => vmidOfSid(sid)))
}

async function startGroup(start: StartRun, group: readonly RecordedGuest[]): Promise<StartObstacle[]> {
  const { context } = start
  const vmids = listVmids(group)
  await waitForPowerTasks(context, vmids)

  const guests = await readGuests(context.proxmox, vmids)
  const results = await requestEach(vmids, (vmid) => tryToStart(start, vmid, guests.get(vmid)))
  const obstacles = results.filter((result) => result !== 'started')

  // Our start fails if the node began its own at the same moment, so wait for that one to finish.
  if (obstacles.some(({ kind }) => kind === 'failed')) await waitForPowerTasks(context, vmids)

  // For a guest under HA, our start is only a request, so wait until HA has carried it out.
  const leftToHa = vmids.filter((vmid, index) => results[index] === 'started' && start.stoppedByHa.has(vmid))
  if (leftToHa.length > 0) await waitUntil(context, () => hasHaStarted(context.proxmox, leftToHa), runningTimeoutMs)
  return obstacles
}

async function hasHaStarted(proxmox: Proxmox, vmids: readonly number[]): Promise<boolean> {
  const guests = await readGuests(proxmox, vmids)
  return [...guests.values()].every((guest) => hasProcess(guest) || guest.haState === 'error')
}

/**
 * Waits for running start and stop tasks of these guests. A node may be starting one itself, and a cancelled shutdown
 * may still be stopping one.
 */
async function waitForPowerTasks(context: StartContext, vmids: readonly number[]): Promise<void> {
  const vmidSet = new Set(vmids)
  const areTasksOver = async (): Promise<boolean> => {
    const [tasks, { members }] = await Promise.all([context.proxmox.clusterTasks(), context.proxmox.clusterStatus()])
    const onlineNodes = listUpNodes(members)
    const running = tasks.filter(({ endtime, node }) => endtime === undefined && onlineNodes.includes(node))
    return !running.some((task) => vmidSet.has(Number(task.id)) && (isStartTask(task) || isStopTask(task)))
  }
  await waitUntil(context, areTasksOver, taskTimeoutMs)
}

async function tryToStart(start: StartRun, vmid: number, guest: Guest | undefined): Promise<StartObstacle | 'started'> {
  const { context, missingNodes, findMissingStorage, stoppedByHa } = start
  if (!guest) return { vmid, kind: 'gone' }
  if (guest.status === 'unknown' && missingNodes.includes(guest.node))
    return { vmid, kind: 'node-off', node: guest.node }
  if (hasProcess(guest) && !stoppedByHa.has(vmid)) return 'started'

  try {
    const storage = await findMissingStorage(guest)
    if (storage !== undefined) return { vmid, kind: 'no-storage', storage }

    // Check again, since its node may have started it while we waited for the storage.
    const needsStart = stoppedByHa.has(vmid) || !hasProcess(await context.proxmox.guestState(guest))
    if (needsStart) await startGuest(context, guest)
    return 'started'
  } catch (error) {
    if (!concernsOneGuest(error)) throw error
    return { vmid, kind: 'failed', why: describeGuestError(context, error) }
  }
}

/** Waits for the guests' `up` delays. We go by their uptime, so this also works if the node started them. */
async function waitForUpDelays(context: StartContext, group: readonly RecordedGuest[]): Promise<void> {
  const delayed = group.filter(({ startup }) => startup.upSeconds)
  if (delayed.length === 0) return

  const haveDelaysPassed = async (): Promise<boolean> => {
    const guests = await readGuests(context.proxmox, listVmids(delayed))
    return delayed.every(({ vmid, startup: { upSeconds = 0 } }) => {
      const guest = guests.get(vmid)
      return !guest || !hasProcess(guest) || guest.uptime >= upSeconds
    })
  }
  const maxDelaySeconds = Math.max(...delayed.map(({ startup }) => startup.upSeconds ?? 0))
  await waitUntil(context, haveDelaysPassed, maxDelaySeconds * 1000 + runningTimeoutMs)
}
