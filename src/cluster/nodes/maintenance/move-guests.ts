/**
 * The job steps that migrate a list of guests, for example off a node that is drained for maintenance, and the texts
 * that describe such moves.
 *
 * A guest under high availability (HA) is moved by the HA manager. Proxmox only queues that request and gives no task,
 * so the job watches the HA status: first for the move to begin, since the manager may drop it silently, and then for
 * its end.
 *
 * Each guest has its own stored steps. After a crash the job passes over the finished ones, and for the current guest
 * finds its migration task, or sees that HA has the request, instead of sending it again.
 */
import { UserError } from '../../../core/errors.ts'
import { interpolate } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { Strings } from '../../../core/ports.ts'
import type { Interruption, RunContext } from '../../../core/worker.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
import { kindOfSid, vmidOfSid } from '../../guests/ha-state.ts'
import { warnUnlessWorking } from '../../guests/read-condition.ts'
import type { StayingGuest } from '../../ha/drain/drain.ts'
import type { MoveFromNode, PlannedMove } from '../../ha/drain/planned-move.ts'
import { formatMigrationCommand, migrateGuest } from '../../ha/migration.ts'
import { readHaPlace } from '../../ha/place.ts'

const pollIntervalMs = 1000
const startTimeoutMs = 60_000
export const moveTimeoutMs = 6 * 3600_000

type MoveContext = Omit<
  RunContext<unknown, { steps: Record<'look' | 'move' | 'moved', string>; done: string }>,
  'translate'
>

interface MoveReport {
  /** The reason for each guest that was not migrated, by HA id. */
  failures: Map<string, string>
  /** One for each guest that ran before its migration and is down or unknown after it. */
  warnings: string[]
}

/** Migrates guests one by one, skipping those that have left their source node. A failure does not stop the others. */
export async function moveGuests(context: MoveContext, moves: readonly MoveFromNode[]): Promise<MoveReport> {
  const report: MoveReport = { failures: new Map(), warnings: [] }
  const vmids = moves.map(({ sid }) => vmidOfSid(sid))

  await context.forEachGuest(vmids, async (index) => {
    const { failure, warnings = [] } = await moveAndCheck(context, moves[index]!, index + 1)
    if (failure !== undefined) report.failures.set(moves[index]!.sid, failure)
    report.warnings.push(...warnings)
  })
  return report
}

/**
 * Migrates one guest and checks that it still runs. The check cannot wait for the end of the job, because other jobs
 * may stop the guest as soon as its lock is released.
 */
async function moveAndCheck(
  context: MoveContext,
  move: MoveFromNode,
  iteration: number,
): Promise<{ failure?: string; warnings?: string[] }> {
  const { proxmox, runStep, strings } = context
  const guest = { node: move.source, kind: kindOfSid(move.sid), vmid: vmidOfSid(move.sid) }
  const readNode = async (): Promise<string> =>
    (await proxmox.resources()).guests.find(({ vmid }) => vmid === guest.vmid)?.node ?? ''
  if ((await runStep('look', readNode, iteration)) !== move.source) return {}

  // The cluster's list lags by some seconds, so ask the node. After a crash, the guest may already have left it.
  const state = await bestEffort(proxmox.guestState(guest), 'the state in the plan is used instead')
  // Leave a guest behind that was started after the plan. Nobody has checked that it can migrate live, or agreed to
  // restart it. HA decides for its own guests.
  if (state?.status === 'running' && !move.running && !move.ha) {
    return { failure: interpolate(strings.hosts.moves.started, { guest: guest.vmid, target: move.target }) }
  }

  const failure = await tryMove(context, guest, move, iteration)
  if (failure !== undefined) return { failure }

  const wasRunning = move.running && state?.status !== 'stopped'
  return wasRunning ? { warnings: await warnUnlessWorking(context, [{ name: move.name, vmid: guest.vmid }]) } : {}
}

/** Returns the reason if the guest was not migrated. */
async function tryMove(
  context: MoveContext,
  guest: GuestRef,
  move: PlannedMove,
  iteration: number,
): Promise<string | undefined> {
  try {
    if (move.ha) return await migrateByHa(context, move, iteration)

    await migrateGuest(context, guest, move, iteration)
    return undefined
  } catch (error) {
    if (!(error instanceof UserError)) throw error
    return error.raw ?? error.code
  }
}

/** Returns the reason if HA did not migrate the guest. */
async function migrateByHa(
  context: MoveContext,
  { sid, target }: PlannedMove,
  iteration: number,
): Promise<string | undefined> {
  const { proxmox, applyOnce, runStep, pollUntil } = context
  const texts = context.strings.hosts.moves

  let blockingSids: string[] = []
  const request = {
    call: `POST /cluster/ha/resources/${sid}/migrate`,
    id: sid,
    isDone: async () => (await readHaPlace(proxmox, sid))?.heading === target,
    async send() {
      const { blocking } = await proxmox.moveHaResource(sid, 'migrate', target)
      blockingSids = blocking.map((other) => other.sid)
    },
    appearTimeoutMs: startTimeoutMs,
  }
  await applyOnce('move', request, iteration)
  if (blockingSids.length > 0) return interpolate(texts.blocked, { sids: blockingSids.join(', ') })

  const readPlace = () => readHaPlace(proxmox, sid)
  const hasStarted = async () => (await readPlace())?.heading === target || undefined
  const findFinalPlace = async () => {
    const place = await readPlace()
    return place && (place.settled || place.state === 'error') ? place : undefined
  }

  const waitForMove = async (): Promise<string | undefined> => {
    if (!(await pollUntil(hasStarted, { intervalMs: pollIntervalMs, timeoutMs: startTimeoutMs }))) return texts.dropped
    const finalPlace = await pollUntil(findFinalPlace, { intervalMs: pollIntervalMs, timeoutMs: moveTimeoutMs })
    if (!finalPlace) return texts.slow
    return finalPlace.node === target ? undefined : interpolate(texts.failed, { guest: vmidOfSid(sid) })
  }
  return runStep('moved', waitForMove, iteration)
}

/** Where a guest goes and what its users notice. */
export function describeMove(move: PlannedMove, { hosts }: Strings): Field {
  const how = interpolate(hosts.moves[kindOfMove(move)], { target: move.target })
  return { name: `${move.name} (${move.sid})`, value: move.ha ? interpolate(hosts.moves.byHa, { how }) : how }
}

export function kindOfMove({ sid, running, localDisks }: PlannedMove): 'cold' | 'restarts' | 'copied' | 'live' {
  if (!running) return 'cold'
  if (kindOfSid(sid) === 'lxc') return 'restarts'
  return localDisks ? 'copied' : 'live'
}

export const listRestarts = (moves: readonly PlannedMove[]): Interruption[] =>
  moves
    .filter((move) => kindOfMove(move) === 'restarts')
    .map(({ sid }) => ({ vmid: vmidOfSid(sid), effect: 'restarts' }))

export function describeStay({ sid, name, why, key }: StayingGuest, node: string, { hosts }: Strings): Field {
  const reason = interpolate(hosts.stays[why], { key, node, guest: vmidOfSid(sid) })
  return { name: `${name} (${sid})`, value: interpolate(hosts.moves.stays, { why: reason }) }
}

/** The same migration in a shell. */
export function moveLine(move: PlannedMove): string {
  if (move.ha) return `ha-manager migrate ${move.sid} ${move.target}`
  return formatMigrationCommand({ kind: kindOfSid(move.sid), vmid: vmidOfSid(move.sid) }, move)
}
