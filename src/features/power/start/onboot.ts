/** A node that boots starts all of its guests with `onboot`, also those that were off on purpose. They are shut down again. */
import { parseConfig } from '../../../cluster/guests/config/parse.ts'
import { isSameGuestSince, readVmidEvents } from '../../../core/guests/guest-history.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Guest, GuestRef, Task } from '../../../proxmox/port.ts'
import type { ShutdownRecord } from '../shutdown-record.ts'
import { type StartContext, waitUntil } from './context.ts'
import { concernsOneGuest, shutDownGuest } from './guest-power.ts'
import { hasSucceeded, isRunning, isStartTask, readGuests, readTasks } from './guest-states.ts'
import { listVmids } from './guests.ts'
import { readBoot } from './returned-nodes.ts'

export interface UnwantedGuest extends GuestRef {
  name: string
}

/** A node may be set to wait up to 300 s before it starts its guests (`startall-onboot-delay`). */
const bootStartBeginsWithinSeconds = 360
const bootStartEndsWithinMs = 20 * 60_000
/** A guest whose operating system is still booting does not notice the first request. */
const shutdownTimeoutsSeconds = [60, 180]

/** @returns the guests that were asked to shut down. The last step reads whether they have. */
export async function stopUnwantedGuests(context: StartContext, record: ShutdownRecord): Promise<UnwantedGuest[]> {
  const unwanted = await context.step('stop', () => findUnwantedGuests(context, record), 2)

  await requestEach(unwanted, async (guest) => {
    for (const [attempt, timeoutSeconds] of shutdownTimeoutsSeconds.entries()) {
      try {
        if (isRunning(await context.proxmox.guestState(guest))) {
          await shutDownGuest(context, guest, { timeoutSeconds, attempt })
        }
        return
      } catch (error) {
        if (!concernsOneGuest(error)) throw error
      }
    }
  })
  return unwanted
}

async function findUnwantedGuests(context: StartContext, record: ShutdownRecord): Promise<UnwantedGuest[]> {
  const { proxmox } = context
  const offGuests = [...(await readGuests(proxmox, record.offVmids)).values()]
  const startable = offGuests.filter(({ template, status }) => !template && status !== 'unknown')
  const nodes = [...new Set(startable.map(({ node }) => node))]

  const startedLists = await Promise.all(nodes.map((node) => readStartedByBoot(context, node, record)))
  const startedByBoot = new Set(startedLists.flat())
  const candidates = listVmids(startable).filter((vmid) => startedByBoot.has(vmid))
  if (candidates.length === 0) return []

  const running = [...(await readGuests(proxmox, candidates)).values()].filter(isRunning)
  const eventsByVmid = await readVmidEvents(proxmox, await proxmox.resources(), listVmids(running))
  const isUnwanted = async (guest: Guest): Promise<boolean> =>
    isSameGuestSince(eventsByVmid.get(guest.vmid)!, record.seenAtSeconds) &&
    parseConfig(await proxmox.guestConfig(guest)).startsOnBoot

  const verdicts = await requestEach(running, isUnwanted)
  return running.filter((_, index) => verdicts[index]).map(({ vmid, kind, node, name }) => ({ vmid, kind, node, name }))
}

const isByRoot = ({ user, tokenid }: Task): boolean => user === 'root@pam' && tokenid === undefined

/** Waits until the node has started its guests, and returns those that nobody has started again since. */
async function readStartedByBoot(context: StartContext, node: string, record: ShutdownRecord): Promise<number[]> {
  const { proxmox } = context
  if ((await readBoot(proxmox, node)).atSeconds <= record.seenAtSeconds) return []

  let tasks: Task[] = []
  let bootStart: Task | undefined
  const hasBootEnded = async (): Promise<boolean> => {
    const boot = await readBoot(proxmox, node)
    tasks = await readTasks(proxmox, node, boot.atSeconds)
    bootStart = tasks.find((task) => task.type === 'startall' && isByRoot(task))
    return bootStart ? bootStart.endtime !== undefined : boot.uptimeSeconds > bootStartBeginsWithinSeconds
  }
  await waitUntil(context, hasBootEnded, bootStartEndsWithinMs)
  if (!bootStart) return []

  const { starttime: beganAt, endtime: endedAt = Number.POSITIVE_INFINITY } = bootStart
  const starts = tasks.filter((task) => isStartTask(task) && hasSucceeded(task))
  const lastStarts = [...new Map(starts.map((task) => [task.id, task])).values()]
  const byBoot = lastStarts.filter((task) => isByRoot(task) && task.starttime >= beganAt && task.starttime <= endedAt)
  return byBoot.map(({ id }) => Number(id))
}
