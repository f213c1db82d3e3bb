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
import type { Strings } from '../../../core/ports.ts'
import type { Interruption, RunContext } from '../../../core/worker.ts'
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

/**
 * Migrates guests one by one, skipping those that have left their source node. One that fails does not stop the others.
 * @returns the reason for each guest that was not migrated, by HA id
 */
export async function moveGuests(context: MoveContext, moves: readonly MoveFromNode[]): Promise<Map<string, string>> {
  const failures = new Map<string, string>()
  for (const [index, move] of moves.entries()) {
    const iteration = index + 1
    const guest = { node: move.source, kind: kindOfSid(move.sid), vmid: vmidOfSid(move.sid) }
    const readNode = async (): Promise<string> =>
      (await context.proxmox.resources()).guests.find(({ vmid }) => vmid === guest.vmid)?.node ?? ''
    const currentNode = await context.runStep('look', readNode, iteration)
    if (currentNode !== move.source) continue

    try {
      if (move.ha) {
        const reason = await migrateByHa(context, move, iteration)
        if (reason) failures.set(move.sid, reason)
      } else {
        await migrateGuest(context, guest, move, iteration)
      }
    } catch (error) {
      if (!(error instanceof UserError)) throw error
      failures.set(move.sid, error.raw ?? error.code)
    }
  }
  return failures
}

/** A warning for each guest that ran before its migration and is down or unknown after it. */
export function warnOfMovedGuests(context: MoveContext, moves: readonly PlannedMove[]): Promise<string[]> {
  const guests = moves.filter(({ running }) => running).map(({ sid, name }) => ({ name, vmid: vmidOfSid(sid) }))
  return warnUnlessWorking(context, guests)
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
