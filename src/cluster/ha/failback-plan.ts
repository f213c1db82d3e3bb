/**
 * Plans how guests return to the nodes where they ran before a failure.
 *
 * When a node fails, Proxmox's high availability (HA) restarts its guests elsewhere. It brings them back only if a rule
 * prefers that node, so the others need a migration. For example, web1 was recovered on pve2; once pve1 is online
 * again, the plan moves it there, unless somebody has moved or deleted it since.
 *
 * The checks are those for the end of a drain (drain-return.ts), plus the rules that tie guests to each other. Every
 * guest that does not move is listed with its reason.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { allowedNodes, effectsOfMove } from './affinity.ts'
import type { ClusterModel } from './cluster-model.ts'
import type { StayingGuest } from './drain/drain.ts'
import { planReturn } from './drain/drain-return.ts'
import type { MoveFromNode } from './drain/planned-move.ts'
import type { MigrationFacts } from './migration.ts'

/** A guest that ran on `home` before a failure, and is not there now. */
export interface AwayGuest {
  sid: string
  name: string
  home: string
  /** When the incident began that has displaced it. */
  awaySinceMs: number
  /** What has happened to it after the failure. `replaced`: another guest has its VMID. */
  since: 'unchanged' | 'moved' | 'deleted' | 'replaced'
}

/** The reasons that a drain does not have. */
export type FailbackReason =
  | Exclude<AwayGuest['since'], 'unchanged'>
  | 'homeOffline'
  | 'homeDrained'
  | 'byItself'
  | 'bounces'
  | 'forbidden'
  | 'cpu'
  | 'apart'
  | 'together'
  | 'localDisk'

/** The reasons that involve no other guest. */
type OwnReason = Exclude<FailbackReason, 'apart' | 'together'>

/** A guest that is not migrated. `others` are the HA ids of the guests that a rule ties it to. */
export type LeftGuest = Pick<AwayGuest, 'sid' | 'name' | 'home'> &
  ({ reason: OwnReason } | { reason: 'apart' | 'together'; others: string } | { stay: StayingGuest })

interface Failback {
  moves: MoveFromNode[]
  left: LeftGuest[]
}

export function planFailback(
  facts: MigrationFacts,
  awayGuests: readonly AwayGuest[],
  drainedNodes: readonly string[],
): Failback {
  const { model } = facts
  const left: LeftGuest[] = []
  const candidates: AwayGuest[] = []
  for (const guest of awayGuests) {
    const reason = findReasonToSkip(model, guest, drainedNodes)
    if (reason) left.push({ ...guest, reason })
    else candidates.push(guest)
  }

  const possibleMoves: MoveFromNode[] = []
  for (const home of new Set(candidates.map((guest) => guest.home))) {
    const guests = candidates.filter((guest) => guest.home === home)
    const { moves, stays } = planReturn(facts, { node: home, sids: guests.map(({ sid }) => sid), failbackSids: [] })

    for (const guest of guests) {
      const move = moves.find(({ sid }) => sid === guest.sid)
      const stay = stays.find(({ sid }) => sid === guest.sid)
      if (!move) left.push(explainStay(model, guest, stay))
      else if (copiesWholeDisk(model, move)) left.push({ ...guest, reason: 'localDisk' })
      else possibleMoves.push(move)
    }
  }

  const byRules = applyResourceRules(model, possibleMoves)
  return { moves: byRules.moves, left: [...left, ...byRules.left] }
}

function findReasonToSkip(
  { nodes }: ClusterModel,
  { home, since }: AwayGuest,
  drainedNodes: readonly string[],
): OwnReason | undefined {
  if (since !== 'unchanged') return since
  if (!listUpNodes(nodes).includes(home)) return 'homeOffline'
  return drainedNodes.includes(home) ? 'homeDrained' : undefined
}

/** `planReturn` lists no guest that HA fails back by itself. */
function explainStay({ affinities }: ClusterModel, guest: AwayGuest, stay: StayingGuest | undefined): LeftGuest {
  if (!stay) return { ...guest, reason: 'byItself' }
  if (stay.why === 'local-disk') return { ...guest, reason: 'localDisk' }
  if (stay.why === 'cpu') return { ...guest, reason: 'cpu' }
  if (stay.why !== 'prefers-other') return { ...guest, stay }

  const isAllowed = allowedNodes(affinities, guest.sid, [guest.home]).length > 0
  return { ...guest, reason: isAllowed ? 'bounces' : 'forbidden' }
}

/** A local disk without a replica was added after the failure. Copying it can take hours, so a person decides on that. */
function copiesWholeDisk({ guests }: ClusterModel, { sid, target, localDisks }: MoveFromNode): boolean {
  if (!localDisks) return false

  const replicas = guests.find((guest) => guest.sid === sid)?.replicas ?? []
  return !replicas.some(({ node }) => node === target)
}

/** HA refuses a move to a guest that must be apart, and takes along those that must be together. */
function applyResourceRules({ affinities, managed }: ClusterModel, possibleMoves: readonly MoveFromNode[]): Failback {
  const places: Record<string, string> = {}
  for (const { sid, node } of managed) {
    if (node !== undefined) places[sid] = node
  }

  // HA does not take along a guest that it ignores.
  const ignoredSids = new Set(managed.filter(({ wanted }) => wanted === 'ignored').map(({ sid }) => sid))

  const failback: Failback = { moves: [], left: [] }
  for (const move of possibleMoves) {
    const { sid, name, target: home } = move
    const { blocking, along } = effectsOfMove(affinities, sid, home, places)
    const isReturningToo = (other: string): boolean =>
      places[other] === home || possibleMoves.some((candidate) => candidate.sid === other && candidate.target === home)
    const staying = along.filter((other) => !isReturningToo(other) && !ignoredSids.has(other))

    if (move.ha && blocking.length > 0) {
      failback.left.push({ sid, name, home, reason: 'apart', others: blocking.map((other) => other.sid).join(', ') })
    } else if (move.ha && staying.length > 0) {
      failback.left.push({ sid, name, home, reason: 'together', others: staying.join(', ') })
    } else {
      failback.moves.push(move)
      places[sid] = home
    }
  }
  return failback
}
