/**
 * Plans the migrations and checks the guests of a node during `node update`.
 *
 * Running guests migrate to other nodes before the update (the drain), and return afterwards. Stopped guests stay,
 * since a reboot does not interrupt them. A guest that cannot migrate stops the update, unless people have agreed to
 * shut it down with the node. HA's failback, which moves a guest back to its preferred node by itself, is disabled
 * meanwhile.
 *
 * Only `restartGuests` changes the cluster. It stores the list of guests to start as a step, so after a crash each
 * start task is found again.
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

/** The guests that are not known to be stopped. Their nodes are asked, because the list of the cluster is up to 10 s old. */
export async function readActiveGuests(
  proxmox: Proxmox,
  isWanted: (guest: Guest) => boolean,
): Promise<(Guest & GuestLabel)[]> {
  const resources = await withCurrentGuests(proxmox).resources()
  const guests = resources.guests.filter((guest) => !guest.template && isWanted(guest))

  const current = await readFromNodes(proxmox, guests)
  return guests
    .map((guest) => ({ ...guest, sid: sidOf(guest), status: current.get(guest.vmid)?.status ?? 'unknown' }))
    .filter(({ status }) => status !== 'stopped')
}

/** What `planDrain` needs to migrate only the running guests of these nodes. */
export async function readRunningFacts(
  proxmox: Proxmox,
  nodes: readonly string[],
  signal: AbortSignal,
): Promise<MigrationFacts> {
  const active = await readActiveGuests(proxmox, ({ node }) => nodes.includes(node))
  const sids = new Set(active.map(({ sid }) => sid))

  // A plan must not rest on a list that failed, so those guests are asked one by one, and an error ends it.
  const unread = active.filter(({ status }) => status === 'unknown')
  await requestEach(unread, async (guest) => {
    if ((await proxmox.guestState(guest)).status === 'stopped') sids.delete(guest.sid)
  })

  const facts = await readMigrationFacts(proxmox, (guest) => sids.has(sidOf(guest)), signal)

  const running = facts.model.guests.filter(({ sid }) => sids.has(sid)).map((guest) => ({ ...guest, running: true }))
  const elsewhere = facts.model.guests.filter(({ node }) => !nodes.includes(node))
  return { ...facts, model: { ...facts.model, guests: [...running, ...elsewhere] } }
}

export function listStays(stays: readonly StayingGuest[], node: string, strings: Strings): string {
  const lines = stays.map((stay) => describeStay(stay, node, strings)).map(({ name, value }) => `${name} ${value}`)
  return shortenList(lines, getLanguage(strings), maxListedCount).join('\n')
}

/** @throws UserError if a guest cannot migrate and nobody has agreed to shut it down */
export async function planDeparture(
  context: UpdateContext,
  node: string,
): Promise<Drain & { failbacks: FailbackPlace[] }> {
  const { proxmox, payload, drains, job, strings, signal } = context
  const facts = await readRunningFacts(proxmox, [node], signal)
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
 * @param drainWarnings what the drain has said about the guests that it left
 * @throws UserError if a reboot would stop a guest that nobody has agreed to shut down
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
  /** The running guests that return, also those that HA fails back by itself. */
  returning: GuestLabel[]
  /** The nodes that they are on now. */
  sources: string[]
  /** When the guests left, which may have been in an earlier job. */
  leftAtSeconds: number[]
}

export async function planGuestReturn(
  { proxmox, drains, job, signal }: UpdateContext,
  node: string,
): Promise<ReturnPlan> {
  const allDrains = await drains.list(job.cluster)
  const drain = allDrains.find((candidate) => candidate.node === node)
  const sids = drain ? await findUnreplacedGuests(proxmox, drain.guests) : []
  const hasLeft = (guest: Guest): boolean => sids.includes(sidOf(guest))
  const facts = await readMigrationFacts(proxmox, hasLeft, signal)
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

/** A VM that somebody has paused migrates as it is. It does not stop the update, whose last card names it. */
async function findNotWorking(
  proxmox: Proxmox,
  guests: readonly GuestLabel[],
  isOnExpectedNode: (guest: Guest) => boolean,
): Promise<GuestLabel[]> {
  const withProcess = await readWithProcess(proxmox, guests, isOnExpectedNode)
  // The lists of the nodes cost less, so single guests are asked only once all are there.
  const missing = exclude(guests, withProcess)
  if (missing.length > 0) return missing

  const readings = await requestEach(withProcess, (guest) => readCondition(proxmox, guest))
  return withProcess.filter((_, i) => !['works', 'paused'].includes(readings[i]!.condition))
}

/** @throws UserError unless these guests run within minutes, on any node */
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

/** @throws UserError unless these guests run on the node within minutes after HA's last migration */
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

/** Starts the guests that were shut down with the node, except those that Proxmox starts at boot or by HA. */
export async function restartGuests(
  context: UpdateContext,
  node: string,
  guests: readonly GuestLabel[],
): Promise<void> {
  const { proxmox, runStep } = context
  if (guests.length === 0) return

  const stopped = await runStep('start', async () => {
    await requireBoot(context, node)

    const haResources = await proxmox.haResources()
    const managedSids = haResources.filter(({ state }) => state !== 'ignored').map(({ sid }) => sid)
    const unmanaged = guests.filter(({ sid }) => !managedSids.includes(sid))
    return exclude(unmanaged, await readWithProcess(proxmox, unmanaged, isOnAnyNode))
  })

  for (const [i, { sid }] of stopped.entries()) {
    const guest = { node, kind: kindOfSid(sid), vmid: vmidOfSid(sid) }
    await runTask(context, 'start', {
      guest,
      iteration: i + 1,
      type: taskType(guest, 'start'),
      send: () => proxmox.guestPower(guest, 'start'),
    })
  }
}
