/**
 * Shuts down guests that were deliberately off but got started when their node booted.
 *
 * When a node boots, Proxmox's `startall` task starts every guest that has the `onboot` option. A job that reboots a
 * node would therefore bring back a VM that an admin had stopped. We stop a guest again only if it was off before, is
 * still the same guest (VMIDs can be reused), and was last started by root during `startall`. If a user has started it
 * since, it stays on.
 *
 * Each shutdown request is recorded under an `iteration` number derived from the VMID, so it isn't repeated after a
 * crash even if the guests are then listed in a different order.
 */

import { UserError } from '../../core/errors.ts'
import { findBootStart, isByRoot } from '../../core/evidence/node-boot.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { isSameGuestSince, readVmidEvents } from '../../core/guests/guest-history.ts'
import { known, type Observed, observe } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { RunContext } from '../../core/worker.ts'
import { PveError } from '../../proxmox/errors/errors.ts'
import type { Guest, GuestRef, Proxmox } from '../../proxmox/port.ts'
import { parseConfig } from '../guests/config/parse.ts'
import { taskType } from '../guests/guest-job.ts'
import { hasProcess, isStartTask, readGuests, readTasksSince } from '../guests/guest-states.ts'
import { readBoot, waitForBoot } from './boot.ts'

/** The operations that this module needs from the job that booted the nodes. */
export interface BootUndo {
  proxmox: Proxmox
  waitUntil(isMet: () => Promise<boolean>, timeoutMs: number): Promise<unknown>
  /** Requests a graceful shutdown, at most once per `iteration`, and waits for the task. Never forces a stop. */
  shutDown(guest: GuestRef, request: { timeoutSeconds: number; iteration: number }): Promise<void>
  /** Returns whether the error only affects a single guest, so that the job can continue. */
  concernsOneGuest(error: unknown): boolean
}

/** The guests that were off before the boot, and when we saw that (in seconds on Proxmox's clock). */
interface BeforeBoot {
  offVmids: readonly number[]
  seenAtSeconds: number
}

export interface UnwantedGuest extends GuestRef {
  name: string
}

/** The timeout of each shutdown attempt. We try twice because a guest that is still booting ignores the first. */
const shutdownTimeoutsSeconds = [60, 180]

const listVmids = (guests: readonly Guest[]): number[] => guests.map(({ vmid }) => vmid)

type UndoContext = Pick<
  RunContext<unknown, { steps: { stop: string }; done: string }>,
  'proxmox' | 'step' | 'pollUntil'
>

/**
 * Shuts down the guests that were off and that a boot has started, in the job's step `stop`. Returns them, or the
 * reason why they couldn't be read. The list is stored, so that after a crash the job finds their shutdown tasks.
 */
export async function stopGuestsStartedByBoot(
  context: UndoContext,
  before: BeforeBoot,
): Promise<Observed<UnwantedGuest[]>> {
  if (before.offVmids.length === 0) return known([])

  const { proxmox, step, pollUntil } = context
  const undo: BootUndo = {
    proxmox,
    waitUntil: (isMet, timeoutMs) =>
      pollUntil(async () => ((await isMet()) ? 'met' : undefined), { intervalMs: 1000, timeoutMs }),
    async shutDown(guest, { timeoutSeconds, iteration }) {
      const send = () => proxmox.guestPower(guest, 'shutdown', { timeout: timeoutSeconds })
      const task = { node: guest.node, types: [taskType(guest, 'shutdown')], id: String(guest.vmid), send }
      await step.task('stop', task, iteration)
    },
    // After one of these errors, carry on with the other guests.
    concernsOneGuest: (error) => error instanceof UserError || error instanceof PveError,
  }

  const unwanted = await step.run('stop', () => observe(findUnwantedGuests(undo, before)))
  if (unwanted.isKnown) await stopUnwantedGuests(undo, unwanted.value)
  return unwanted
}

/** Shuts the guests down, retrying once on failure. The caller must check whether they actually stopped. */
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

/** Waits until the nodes have auto-started their guests, and returns the started guests that were off before. */
export async function findUnwantedGuests(context: BootUndo, before: BeforeBoot): Promise<UnwantedGuest[]> {
  const { proxmox } = context
  // Find the guests that were off and that a node's boot has started.
  const offGuests = [...(await readGuests(proxmox, before.offVmids)).values()]
  const startable = offGuests.filter(({ template, status }) => !template && status !== 'unknown')
  const nodes = [...new Set(startable.map(({ node }) => node))]

  const startedLists = await Promise.all(nodes.map((node) => readStartedByBoot(context, node, before)))
  const startedByBoot = new Set(startedLists.flat())
  const candidates = listVmids(startable).filter((vmid) => startedByBoot.has(vmid))
  if (candidates.length === 0) return []

  // Keep those that still run, weren't replaced by another guest with the same VMID, and have the `onboot` option.
  const running = [...(await readGuests(proxmox, candidates)).values()].filter(hasProcess)
  const eventsByVmid = await readVmidEvents(proxmox, await proxmox.resources(), listVmids(running))
  const isUnwanted = async (guest: Guest): Promise<boolean> =>
    isSameGuestSince(eventsByVmid.get(guest.vmid)!, before.seenAtSeconds) &&
    parseConfig(await proxmox.guestConfig(guest)).startsOnBoot

  const verdicts = await requestEach(running, isUnwanted)
  return running.filter((_, index) => verdicts[index]).map(({ vmid, kind, node, name }) => ({ vmid, kind, node, name }))
}

/**
 * Waits for the node's `startall` task, and returns the VMIDs that it started and that nobody has restarted since.
 * Returns an empty list if the node hasn't booted since `before`.
 */
async function readStartedByBoot(context: BootUndo, node: string, before: BeforeBoot): Promise<number[]> {
  const { proxmox } = context
  if ((await readBoot(proxmox, node)).atSeconds <= before.seenAtSeconds) return []

  const pollUntil = (read: () => Promise<unknown>, { timeoutMs }: { timeoutMs: number }) =>
    context.waitUntil(async () => (await read()) !== undefined, timeoutMs)
  // Continue even if the boot stalls, because some guests may have started. Quorum's watcher reports the stall.
  await waitForBoot({ proxmox, pollUntil }, node)

  const { atSeconds } = await readBoot(proxmox, node)
  const tasks = await readTasksSince(proxmox, node, atSeconds - 1)
  const startallTask = findBootStart({ node, bootedAtSeconds: atSeconds, tasks })
  if (!startallTask) return []

  const { starttime: beganAt, endtime: endedAt = Number.POSITIVE_INFINITY } = startallTask
  const starts = tasks.filter((task) => isStartTask(task) && hasSucceeded(task))
  // Tasks are sorted oldest first, so the map keeps each guest's latest start.
  const lastStarts = [...new Map(starts.map((task) => [task.id, task])).values()]
  const bootStarts = lastStarts.filter(
    (task) => isByRoot(task) && task.starttime >= beganAt && task.starttime <= endedAt,
  )
  return bootStarts.map(({ id }) => Number(id))
}
