/**
 * Migrates a list of guests as part of a job, for example when `node drain` empties a node. Also formats those moves
 * for the chat.
 *
 * An HA guest has to be moved by the HA manager. Proxmox only queues that request and returns no task, so we poll the
 * HA status: first until the move begins, because the manager may silently drop the request, and then until it ends.
 *
 * Each guest's progress is stored in separate steps (`step.run` and `step.change`, keyed by `iteration`). After a
 * crash, the job skips the finished steps. For the current guest, it finds the existing migration task or sees that HA
 * already has the request, instead of sending it again.
 */
import { UserError } from '../../../core/errors.ts'
import { interpolate } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { Strings } from '../../../core/ports.ts'
import type { Interruption, RunContext } from '../../../core/worker.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
import { toMessageError } from '../../../syntax/error-message.ts'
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

export interface MoveReport {
  /** The reason for each failed migration, keyed by HA ID (such as `vm:100`). */
  failures: Map<string, string>
  /** A warning for each guest that was running before its migration, but is down or in an unknown state afterwards. */
  warnings: string[]
}

/** Migrates the guests one at a time, skipping any that have left their source node. Continues after a failure. */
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
 * Migrates one guest and checks that it is still running. We can't postpone that check until the end of the job,
 * because other jobs may stop the guest as soon as its lock is released.
 */
async function moveAndCheck(
  context: MoveContext,
  move: MoveFromNode,
  iteration: number,
): Promise<{ failure?: string; warnings?: string[] }> {
  const { proxmox, step, strings } = context
  const guest = { node: move.source, kind: kindOfSid(move.sid), vmid: vmidOfSid(move.sid) }
  const readCurrentNode = async (): Promise<string> =>
    (await proxmox.resources()).guests.find(({ vmid }) => vmid === guest.vmid)?.node ?? ''
  // Skip a guest that has left already. The node is stored, so a resumed job still finishes a move that it had begun.
  if ((await step.run('look', readCurrentNode, iteration)) !== move.source) return {}

  // The cluster-wide guest list lags by a few seconds, so ask the node for the state. This can fail after a crash, when
  // the guest may already have left that node.
  const state = await bestEffort(proxmox.guestState(guest), 'the state in the plan is used instead')
  // Don't move a guest that was started after the plan was made. Nobody has checked that it can migrate live, or agreed
  // to restart it. For HA guests, that decision is up to HA.
  if (state?.status === 'running' && !move.running && !move.ha) {
    return { failure: interpolate(strings.hosts.moves.started, { guest: guest.vmid, target: move.target }) }
  }

  const failure = await tryMove(context, guest, move, iteration)
  if (failure !== undefined) return { failure }

  const wasRunning = move.running && state?.status !== 'stopped'
  return wasRunning ? { warnings: await warnUnlessWorking(context, [{ name: move.name, vmid: guest.vmid }]) } : {}
}

/** Migrates the guest. Returns the reason if that fails, or `undefined` on success. */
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
    return error.raw ?? toMessageError(context.strings, undefined, error, { job: context.job.id }).says
  }
}

/** Asks HA to migrate the guest and waits for the result. Returns the reason for a failure, or `undefined`. */
async function migrateByHa(
  context: MoveContext,
  { sid, target }: PlannedMove,
  iteration: number,
): Promise<string | undefined> {
  const { proxmox, step, pollUntil } = context
  const texts = context.strings.hosts.moves

  let blockingSids: string[] = []
  const request = {
    call: `POST /cluster/ha/resources/${sid}/migrate`,
    id: sid,
    // `heading` is the node that the guest is moving to, or its current node if it isn't moving.
    isDone: async () => (await readHaPlace(proxmox, sid))?.heading === target,
    async send() {
      const { blocking } = await proxmox.moveHaResource(sid, 'migrate', target)
      blockingSids = blocking.map((other) => other.sid)
    },
    appearTimeoutMs: startTimeoutMs,
  }
  // `step.change` only calls `send` if `isDone` is false. If HA rejects the move, it names the guests that are in the
  // way.
  await step.change('move', request, iteration)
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
  // The result is stored, so a resumed job doesn't wait for the same move again.
  return step.run('moved', waitForMove, iteration)
}

/** Builds the message field that shows where a guest goes and how that affects it, such as `→ pve2, live`. */
export function describeMove(move: PlannedMove, { hosts }: Strings): Field {
  const how = interpolate(hosts.moves[kindOfMove(move)], { target: move.target })
  return { name: `${move.name} (${move.sid})`, value: move.ha ? interpolate(hosts.moves.byHa, { how }) : how }
}

/**
 * Classifies a migration: a stopped guest is `cold`, a running container `restarts`, and a running VM moves `live`, or
 * is `copied` if its local disks have to move with it.
 */
export function kindOfMove({ sid, running, localDisks }: PlannedMove): 'cold' | 'restarts' | 'copied' | 'live' {
  if (!running) return 'cold'
  if (kindOfSid(sid) === 'lxc') return 'restarts'
  return localDisks ? 'copied' : 'live'
}

/** Lists the guests that these moves restart, which are the running containers. */
export const listRestarts = (moves: readonly PlannedMove[]): Interruption[] =>
  moves
    .filter((move) => kindOfMove(move) === 'restarts')
    .map(({ sid }) => ({ vmid: vmidOfSid(sid), effect: 'restarts' }))

/** Builds the message field that explains why a guest can't leave `node`. */
export function describeStay({ sid, name, why, key }: StayingGuest, node: string, { hosts }: Strings): Field {
  const reason = interpolate(hosts.stays[why], { key, node, guest: vmidOfSid(sid) })
  return { name: `${name} (${sid})`, value: interpolate(hosts.moves.stays, { why: reason }) }
}

/** Returns the shell command that performs the same migration. */
export function moveLine(move: PlannedMove): string {
  if (move.ha) return `ha-manager migrate ${move.sid} ${move.target}`
  return formatMigrationCommand({ kind: kindOfSid(move.sid), vmid: vmidOfSid(move.sid) }, move)
}
