/**
 * Plans the migrations and checks the guests of a node that `node update` is updating.
 *
 * Running guests migrate to other nodes before the update (the drain) and return afterwards. Stopped guests stay where
 * they are, since a reboot doesn't affect them. A guest that can't migrate stops the update, unless the user has agreed
 * to shut it down with the node. In the meantime we disable HA's failback, which would automatically move guests back
 * to their preferred node.
 *
 * Only `restartGuests` changes the cluster. It stores the list of guests to start as a job step, so that after a crash
 * the job finds each start task again.
 */

import { runTask, taskType } from '../../cluster/guests/guest-job.ts'
import { kindOfSid, sidOf, vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { readCondition } from '../../cluster/guests/read-condition.ts'
import { type Drain, planDrain, type StayingGuest } from '../../cluster/ha/drain/drain.ts'
import { findUnreplacedGuests, planReturn } from '../../cluster/ha/drain/drain-return.ts'
import type { MoveFromNode } from '../../cluster/ha/drain/planned-move.ts'
import { type MigrationFacts, readMigrationFacts } from '../../cluster/ha/migration.ts'
import { requireBoot } from '../../cluster/nodes/boot.ts'
import {
  type FailbackPlace,
  findFailbacksToDisable,
  planFailbackRelease,
} from '../../cluster/nodes/maintenance/failback.ts'
import { describeStay, moveTimeoutMs } from '../../cluster/nodes/maintenance/move-guests.ts'
import { shortenList } from '../../core/cards/name-list.ts'
import { isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { withCurrentGuests } from '../../core/guests/current-guests.ts'
import { readFromNodes } from '../../core/guests/find.ts'
import { getLanguage } from '../../core/language.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Strings } from '../../core/ports.ts'
import type { Guest, Proxmox } from '../../proxmox/port.ts'
import { waitToPass } from './cluster-checks.ts'
import { updateError } from './texts.ts'
import { type GuestLabel, listGuests, maxListedCount, type UpdateContext } from './update-job.ts'

const startTimeoutMs = 5 * 60_000

/**
 * Returns the matching guests that aren't known to be stopped. We query their nodes, because the cluster-wide list can
 * be up to 10 s old.
 */
export async function readActiveGuests(
  proxmox: Proxmox,
  isWanted: (guest: Guest) => boolean,
): Promise<(Guest & GuestLabel)[]> {
  const resources = await withCurrentGuests(proxmox).resources()
  // A node lists a stopped VM as `running` while a backup reads its disks. Only the cluster's list tells them apart.
  const isOnlyBackedUp = (guest: Guest): boolean => guest.status !== 'stopped' && isSwitchedOff(guest)
  const guests = resources.guests.filter((guest) => !guest.template && !isOnlyBackedUp(guest) && isWanted(guest))

  const current = await readFromNodes(proxmox, guests)
  return guests
    .map((guest) => ({ ...guest, sid: sidOf(guest), status: current.get(guest.vmid)?.status ?? 'unknown' }))
    .filter(({ status }) => status !== 'stopped')
}

/** Fetches the input for `planDrain`, leaving out the stopped guests on `nodes` so that they aren't migrated. */
export async function readRunningFacts(
  proxmox: Proxmox,
  nodes: readonly string[],
  signal: AbortSignal,
): Promise<MigrationFacts> {
  const active = await readActiveGuests(proxmox, ({ node }) => nodes.includes(node))
  const activeSids = new Set(active.map(({ sid }) => sid))

  // If a node's list couldn't be fetched, query its guests one by one. An error here aborts the planning, so that the
  // plan is never based on a guess.
  const unread = active.filter(({ status }) => status === 'unknown')
  await requestEach(unread, async (guest) => {
    if ((await proxmox.guestState(guest)).status === 'stopped') activeSids.delete(guest.sid)
  })

  const facts = await readMigrationFacts(proxmox, (guest) => activeSids.has(sidOf(guest)), signal)

  // Keep the running guests on `nodes`, which have to move, and all guests on other nodes, which take up room.
  const running = facts.model.guests
    .filter(({ sid }) => activeSids.has(sid))
    .map((guest) => ({ ...guest, running: true }))
  const elsewhere = facts.model.guests.filter(({ node }) => !nodes.includes(node))
  return { ...facts, model: { ...facts.model, guests: [...running, ...elsewhere] } }
}

/** Formats the guests that can't leave the node, one per line with the reason. */
export function listStays(stays: readonly StayingGuest[], node: string, strings: Strings): string {
  const lines = stays.map((stay) => describeStay(stay, node, strings)).map(({ name, value }) => `${name} ${value}`)
  return shortenList(lines, getLanguage(strings), maxListedCount).join('\n')
}

/**
 * Plans the migrations that move all running guests off the node.
 * @throws UserError if a guest can't migrate and the user hasn't agreed to shut it down
 */
export async function planDeparture(
  context: UpdateContext,
  node: string,
): Promise<Drain & { failbacks: FailbackPlace[] }> {
  const { proxmox, payload, drains, job, strings, signal } = context
  const facts = await readRunningFacts(proxmox, [node], signal)
  // Avoid migrating to other nodes that are drained.
  const avoid = (await drains.list(job.cluster)).map((drain) => drain.node)
  const { moves, stays } = planDrain(facts, node, { copies: payload.mayCopyDisks, avoid })

  const unexpected = stays.filter(({ sid }) => !payload.stayingSids.includes(sid))
  if (unexpected.length > 0) {
    throw updateError('update-cannot-drain', {
      node,
      stays: listStays(unexpected, node, strings),
      next: payload.retryLine,
    })
  }
  return { moves, stays, failbacks: findFailbacksToDisable(facts.snapshot.ha, moves) }
}

/**
 * Checks that no guests are running on the node, apart from those that the user has agreed to shut down.
 * @param drainWarnings the drain's warnings about guests that it left behind, which are quoted in the error
 * @throws UserError if a reboot would stop any other guest
 */
export async function requireDrained(
  { proxmox, payload, job }: UpdateContext,
  node: string,
  drainWarnings: readonly string[] = [],
): Promise<void> {
  const remaining = await readActiveGuests(
    proxmox,
    (guest) => guest.node === node && !payload.stayingSids.includes(sidOf(guest)),
  )
  const [first] = remaining
  if (!first) return

  // Each warning names its guest by HA ID in parentheses, such as `(vm:100)`.
  const reasons = drainWarnings.filter((warning) => remaining.some(({ sid }) => warning.includes(`(${sid})`)))
  throw updateError(
    'update-guests-left',
    { node, guests: listGuests(remaining, job.language), guest: first.vmid },
    { raw: shortenList(reasons, job.language, maxListedCount).join('\n') },
  )
}

interface ReturnPlan {
  moves: MoveFromNode[]
  stays: StayingGuest[]
  failbacks: FailbackPlace[]
  /** The running guests that will return, including those that HA moves back automatically. */
  returning: GuestLabel[]
  /** The nodes that the drained guests are currently running on. */
  sources: string[]
  /** When each guest left the node, which may have been in an earlier job. */
  leftAtSeconds: number[]
}

/** Plans the migrations that bring the drained guests back to the node. */
export async function planGuestReturn(
  { proxmox, drains, job, signal }: UpdateContext,
  node: string,
): Promise<ReturnPlan> {
  const allDrains = await drains.list(job.cluster)
  const drain = allDrains.find((candidate) => candidate.node === node)
  // Skip guests whose VMID has been reused since the drain.
  const sids = drain ? await findUnreplacedGuests(proxmox, drain.guests) : []
  const hasLeft = (guest: Guest): boolean => sids.includes(sidOf(guest))
  const facts = await readMigrationFacts(proxmox, hasLeft, signal)
  // `failbackSids` are the guests whose failback we are about to turn on again, so HA may move them back itself.
  const { failbacks, failbackSids } = planFailbackRelease(facts.snapshot.ha, node, allDrains)

  const active = await readActiveGuests(proxmox, hasLeft)
  const guests = facts.model.guests.map((guest) => ({ ...guest, running: active.some(({ sid }) => sid === guest.sid) }))
  const { moves, stays } = planReturn({ ...facts, model: { ...facts.model, guests } }, { node, sids, failbackSids })

  const returning = active
    .filter(({ sid }) => !stays.some((stay) => stay.sid === sid))
    .map(({ sid, name }) => ({ sid, name }))
  const leftAtSeconds = (drain?.guests ?? []).map(({ seenAtSeconds }) => seenAtSeconds)
  return { moves, stays, failbacks, returning, sources: active.map((guest) => guest.node), leftAtSeconds }
}

const isOnAnyNode = (): boolean => true

/** Returns those of `guests` that have a process on an expected node, even if they are paused or frozen. */
async function readWithProcess(
  proxmox: Proxmox,
  guests: readonly GuestLabel[],
  isOnExpectedNode: (guest: Guest) => boolean,
): Promise<(Guest & GuestLabel)[]> {
  const active = await readActiveGuests(
    proxmox,
    (guest) => isOnExpectedNode(guest) && guests.some(({ sid }) => sid === sidOf(guest)),
  )
  return active.filter(({ status }) => status !== 'unknown')
}

const exclude = (guests: readonly GuestLabel[], others: readonly GuestLabel[]): GuestLabel[] =>
  guests.filter(({ sid }) => !others.some((other) => other.sid === sid))

/**
 * Returns the guests that aren't working on an expected node. A paused VM counts as working, because it migrates as it
 * is and shouldn't stop the update. The update's final message mentions it instead.
 */
async function findNotWorking(
  proxmox: Proxmox,
  guests: readonly GuestLabel[],
  isOnExpectedNode: (guest: Guest) => boolean,
): Promise<GuestLabel[]> {
  const withProcess = await readWithProcess(proxmox, guests, isOnExpectedNode)
  // The nodes' guest lists are cheaper, so only query individual guests once all of them have a process.
  const missing = exclude(guests, withProcess)
  if (missing.length > 0) return missing

  const readings = await requestEach(withProcess, (guest) => readCondition(proxmox, guest))
  return withProcess.filter((_, i) => !['works', 'paused'].includes(readings[i]!.condition))
}

/** Waits until these guests are running on any node. Throws a `UserError` after `startTimeoutMs`. */
export function waitUntilRunning(context: UpdateContext, guests: readonly GuestLabel[]): Promise<void> {
  return waitToPass(context, startTimeoutMs, async () => {
    const down = await findNotWorking(context.proxmox, guests, isOnAnyNode)
    if (down[0])
      throw updateError('update-guests-down', {
        guests: listGuests(down, context.job.language),
        guest: vmidOfSid(down[0].sid),
      })
  })
}

/** Waits for HA to finish migrating these guests and for them to run on `node`. Throws a `UserError` on timeout. */
export function waitUntilBack(context: UpdateContext, node: string, guests: readonly GuestLabel[]): Promise<void> {
  const { proxmox, pollUntil } = context
  async function hasHaFinished(): Promise<true | undefined> {
    const entries = (await proxmox.haStatus()).filter((entry) => guests.some(({ sid }) => sid === entry.sid))
    return entries.every(({ state }) => state !== 'migrate' && state !== 'relocate') || undefined
  }

  return waitToPass(context, startTimeoutMs, async () => {
    await pollUntil(hasHaFinished, { intervalMs: 3000, timeoutMs: moveTimeoutMs })
    const away = await findNotWorking(proxmox, guests, (guest) => guest.node === node)
    if (away[0])
      throw updateError('update-guests-away', {
        node,
        guests: listGuests(away, context.job.language),
        guest: vmidOfSid(away[0].sid),
      })
  })
}

/** Starts the guests that were shut down with the node, except those that Proxmox starts at boot or through HA. */
export async function restartGuests(
  context: UpdateContext,
  node: string,
  guests: readonly GuestLabel[],
): Promise<void> {
  const { proxmox, step } = context
  if (guests.length === 0) return

  // Wait for the boot to finish, and then list the guests that are still stopped and that HA won't start.
  const stopped = await step.run('start', async () => {
    await requireBoot(context, node)

    const haResources = await proxmox.haResources()
    const managedSids = haResources.filter(({ state }) => state !== 'ignored').map(({ sid }) => sid)
    const unmanaged = guests.filter(({ sid }) => !managedSids.includes(sid))
    return exclude(unmanaged, await readWithProcess(proxmox, unmanaged, isOnAnyNode))
  })

  for (const [i, { sid }] of stopped.entries()) {
    const guest = { node, kind: kindOfSid(sid), vmid: vmidOfSid(sid) }
    // `iteration` stores each guest's start separately, so that a job that resumes after a crash doesn't repeat it.
    await runTask(context, 'start', {
      guest,
      iteration: i + 1,
      type: taskType(guest, 'start'),
      send: () => proxmox.guestPower(guest, 'start'),
    })
  }
}
