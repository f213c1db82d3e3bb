/**
 * Plans the migrations that return guests to the nodes where they ran before a failure.
 *
 * When a node fails, Proxmox's high availability (HA) restarts its guests elsewhere. It only moves them back if a rule
 * prefers that node, so we have to migrate the others. For example, if web1 was recovered on pve2 and pve1 is online
 * again, the plan moves it back to pve1, unless someone has moved or deleted it in the meantime.
 *
 * We run the same checks as at the end of a drain (`drain-return.ts`), and also check the rules that keep guests
 * together or apart. Every guest that we don't migrate is listed with a reason.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { allowedNodes, effectsOfMove } from './affinity.ts'
import type { ClusterModel } from './cluster-model.ts'
import type { StayingGuest } from './drain/drain.ts'
import { planReturn } from './drain/drain-return.ts'
import type { MoveFromNode } from './drain/planned-move.ts'
import type { MigrationFacts } from './migration.ts'

/** A guest that ran on the node `home` before a failure and isn't there now. */
export interface AwayGuest {
  sid: string
  name: string
  home: string
  /** The start of the incident that displaced the guest. */
  awaySinceMs: number
  /** What has happened to the guest since the failure. `replaced` means that another guest now has its VMID. */
  since: 'unchanged' | 'moved' | 'deleted' | 'replaced'
}

/**
 * The reasons for not migrating a guest, beyond those of a drain. `byItself` means that HA will move it back anyway,
 * `bounces` that HA would move it away again, and `forbidden` that a strict rule doesn't allow its home node.
 */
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

/** The reasons that don't involve another guest. */
type SingleGuestReason = Exclude<FailbackReason, 'apart' | 'together'>

/** A guest that we don't migrate. `others` lists the HA IDs of the guests that a rule ties it to. */
export type LeftGuest = Pick<AwayGuest, 'sid' | 'name' | 'home'> &
  ({ reason: SingleGuestReason } | { reason: 'apart' | 'together'; others: string } | { stay: StayingGuest })

interface Failback {
  moves: MoveFromNode[]
  left: LeftGuest[]
}

/** Splits the displaced guests into those to migrate back (`moves`) and those left where they are (`left`). */
export function planFailback(
  facts: MigrationFacts,
  awayGuests: readonly AwayGuest[],
  drainedNodes: readonly string[],
): Failback {
  const { model } = facts
  const left: LeftGuest[] = []
  // Rule out the guests that have changed since the failure, or whose home node can't take them.
  const candidates: AwayGuest[] = []
  for (const guest of awayGuests) {
    const reason = findReasonToSkip(model, guest, drainedNodes)
    if (reason) left.push({ ...guest, reason })
    else candidates.push(guest)
  }

  // For each home node, let `planReturn` check its memory, the node affinities and any obstacles to the migration.
  const possibleMoves: MoveFromNode[] = []
  for (const home of new Set(candidates.map((guest) => guest.home))) {
    const guests = candidates.filter((guest) => guest.home === home)
    // `failbackSids` is for guests whose failback an undrain turns back on, so it is empty here.
    const { moves, stays } = planReturn(facts, { node: home, sids: guests.map(({ sid }) => sid), failbackSids: [] })

    for (const guest of guests) {
      const move = moves.find(({ sid }) => sid === guest.sid)
      const stay = stays.find(({ sid }) => sid === guest.sid)
      if (!move) left.push(explainStay(model, guest, stay))
      else if (copiesWholeDisk(model, move)) left.push({ ...guest, reason: 'localDisk' })
      else possibleMoves.push(move)
    }
  }

  const afterRules = applyResourceRules(model, possibleMoves)
  return { moves: afterRules.moves, left: [...left, ...afterRules.left] }
}

function findReasonToSkip(
  { nodes }: ClusterModel,
  { home, since }: AwayGuest,
  drainedNodes: readonly string[],
): SingleGuestReason | undefined {
  if (since !== 'unchanged') return since
  if (!listUpNodes(nodes).includes(home)) return 'homeOffline'
  return drainedNodes.includes(home) ? 'homeDrained' : undefined
}

/** Converts the reason from `planReturn`. If there is none, HA fails the guest back on its own. */
function explainStay({ affinities }: ClusterModel, guest: AwayGuest, stay: StayingGuest | undefined): LeftGuest {
  if (!stay) return { ...guest, reason: 'byItself' }
  if (stay.why === 'local-disk') return { ...guest, reason: 'localDisk' }
  if (stay.why === 'cpu') return { ...guest, reason: 'cpu' }
  if (stay.why !== 'prefers-other') return { ...guest, stay }

  const isAllowed = allowedNodes(affinities, guest.sid, [guest.home]).length > 0
  return { ...guest, reason: isAllowed ? 'bounces' : 'forbidden' }
}

/**
 * Returns whether the move would copy a local disk that has no replica on the target, which means that it was added
 * after the failure. Such a copy can take hours, so we leave that decision to the user.
 */
function copiesWholeDisk({ guests }: ClusterModel, { sid, target, localDisks }: MoveFromNode): boolean {
  if (!localDisks) return false

  const replicas = guests.find((guest) => guest.sid === sid)?.replicas ?? []
  return !replicas.some(({ node }) => node === target)
}

/**
 * Drops the moves that conflict with rules between guests. HA refuses to move a guest next to one that it must be apart
 * from, and would drag along any guest that it must be together with.
 */
function applyResourceRules({ affinities, managed }: ClusterModel, possibleMoves: readonly MoveFromNode[]): Failback {
  const nodeBySid: Record<string, string> = {}
  for (const { sid, node } of managed) {
    if (node !== undefined) nodeBySid[sid] = node
  }

  // HA doesn't move a guest in the `ignored` state along with the others.
  const ignoredSids = new Set(managed.filter(({ wanted }) => wanted === 'ignored').map(({ sid }) => sid))

  const failback: Failback = { moves: [], left: [] }
  for (const move of possibleMoves) {
    const { sid, name, target: home } = move
    const { blocking, along } = effectsOfMove(affinities, sid, home, nodeBySid)
    const isReturningToo = (other: string): boolean =>
      nodeBySid[other] === home ||
      possibleMoves.some((candidate) => candidate.sid === other && candidate.target === home)
    const staying = along.filter((other) => !isReturningToo(other) && !ignoredSids.has(other))

    // `move.ha` means that HA manages the guest. The rules don't apply to other guests.
    if (move.ha && blocking.length > 0) {
      failback.left.push({ sid, name, home, reason: 'apart', others: blocking.map((other) => other.sid).join(', ') })
    } else if (move.ha && staying.length > 0) {
      failback.left.push({ sid, name, home, reason: 'together', others: staying.join(', ') })
    } else {
      failback.moves.push(move)
      // Record the move, so that the next guests are checked against it.
      nodeBySid[sid] = home
    }
  }
  return failback
}
