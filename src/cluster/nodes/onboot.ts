/**
 * Shuts down guests that a node's boot has started although they were off on purpose.
 *
 * When a node boots, Proxmox runs a task `startall`, which starts every guest with the option `onboot`. So a job that
 * reboots a node would bring back a VM that an admin had stopped. A guest is stopped again only if it was off before,
 * is still the same guest (VMIDs are reused), and was last started by root during that task. One that somebody has
 * started since stays on.
 *
 * Each shutdown request is stored under a number made from the VMID, so a crash repeats none, whatever the order of the
 * list.
 */
import { findBootStart, isByRoot } from '../../core/evidence/node-boot.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { isSameGuestSince, readVmidEvents } from '../../core/guests/guest-history.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Guest, GuestRef, Proxmox } from '../../proxmox/port.ts'
import { parseConfig } from '../guests/config/parse.ts'
import { hasProcess, isStartTask, readGuests, readTasksSince } from '../guests/guest-states.ts'
import { readBoot, waitForBoot } from './boot.ts'

/** What the job that has caused the boot contributes. */
export interface BootUndo {
  proxmox: Proxmox
  waitUntil(isMet: () => Promise<boolean>, timeoutMs: number): Promise<unknown>
  /** Sends the request at most once for each iteration, and waits for its task. It never forces. */
  shutDown(guest: GuestRef, request: { timeoutSeconds: number; iteration: number }): Promise<void>
  /** Whether the job goes on after this error. */
  concernsOneGuest(error: unknown): boolean
}

/** The guests that were off, and when that was read, on the clock of Proxmox. */
interface BeforeBoot {
  offVmids: readonly number[]
  seenAtSeconds: number
}

export interface UnwantedGuest extends GuestRef {
  name: string
}

/** A guest whose operating system is still booting does not notice the first request. */
const shutdownTimeoutsSeconds = [60, 180]

const listVmids = (guests: readonly Guest[]): number[] => guests.map(({ vmid }) => vmid)

/** Asks the guests to shut down, a second time if that fails. The caller must check whether they have stopped. */
export async function stopUnwantedGuests(context: BootUndo, unwanted: readonly UnwantedGuest[]): Promise<void> {
  await requestEach(unwanted, async (guest) => {
    for (const [attempt, timeoutSeconds] of shutdownTimeoutsSeconds.entries()) {
      try {
        if (hasProcess(await context.proxmox.guestState(guest))) {
          await context.shutDown(guest, { timeoutSeconds, iteration: 2 * guest.vmid + attempt })
        }
        return
      } catch (error) {
        if (!context.concernsOneGuest(error)) throw error
      }
    }
  })
}

/** Waits until the nodes have started their guests, and lists those that were off before. */
export async function findUnwantedGuests(context: BootUndo, before: BeforeBoot): Promise<UnwantedGuest[]> {
  const { proxmox } = context
  const offGuests = [...(await readGuests(proxmox, before.offVmids)).values()]
  const startable = offGuests.filter(({ template, status }) => !template && status !== 'unknown')
  const nodes = [...new Set(startable.map(({ node }) => node))]

  const startedLists = await Promise.all(nodes.map((node) => readStartedByBoot(context, node, before)))
  const startedByBoot = new Set(startedLists.flat())
  const candidates = listVmids(startable).filter((vmid) => startedByBoot.has(vmid))
  if (candidates.length === 0) return []

  const running = [...(await readGuests(proxmox, candidates)).values()].filter(hasProcess)
  const eventsByVmid = await readVmidEvents(proxmox, await proxmox.resources(), listVmids(running))
  const isUnwanted = async (guest: Guest): Promise<boolean> =>
    isSameGuestSince(eventsByVmid.get(guest.vmid)!, before.seenAtSeconds) &&
    parseConfig(await proxmox.guestConfig(guest)).startsOnBoot

  const verdicts = await requestEach(running, isUnwanted)
  return running.filter((_, index) => verdicts[index]).map(({ vmid, kind, node, name }) => ({ vmid, kind, node, name }))
}

/** Waits until the node has started its guests, and returns those that nobody has started again since. */
async function readStartedByBoot(context: BootUndo, node: string, before: BeforeBoot): Promise<number[]> {
  const { proxmox } = context
  if ((await readBoot(proxmox, node)).atSeconds <= before.seenAtSeconds) return []

  const pollUntil = (read: () => Promise<unknown>, { timeoutMs }: { timeoutMs: number }) =>
    context.waitUntil(async () => (await read()) !== undefined, timeoutMs)
  // A boot that stalls may have started some guests. The watcher reports the stall.
  await waitForBoot({ proxmox, pollUntil }, node)

  const { atSeconds } = await readBoot(proxmox, node)
  const tasks = await readTasksSince(proxmox, node, atSeconds - 1)
  const bootStart = findBootStart({ node, bootedAtSeconds: atSeconds, tasks })
  if (!bootStart) return []

  const { starttime: beganAt, endtime: endedAt = Number.POSITIVE_INFINITY } = bootStart
  const starts = tasks.filter((task) => isStartTask(task) && hasSucceeded(task))
  const lastStarts = [...new Map(starts.map((task) => [task.id, task])).values()]
  const bootStarts = lastStarts.filter(
    (task) => isByRoot(task) && task.starttime >= beganAt && task.starttime <= endedAt,
  )
  return bootStarts.map(({ id }) => Number(id))
}
