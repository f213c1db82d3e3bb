import type { Words } from '../../core/ports.ts'
import { numberOf } from '../guests/ha-state.ts'
import { findObstacles, localDisksOf, type MigrationFacts } from '../guests/migration.ts'
import { allowedNodes, preferredNodes } from './affinity.ts'
import { type ClusterModel, type ModelGuest, openNodesOf } from './cluster-model.ts'
import { impactOf, type Prediction } from './prediction/impact.ts'
import { chooseNode } from './selection.ts'

export interface Move {
  sid: string
  name: string
  target: string
  /** Moved by the HA manager; else by a migration task. */
  ha: boolean
  running: boolean
  /** Disks on local storages are copied. */
  localDisks: boolean
  /** HA would move it back at once, so its failback must be switched off first. */
  bounces: boolean
}

export interface Stay {
  sid: string
  name: string
  why: keyof Words['hosts']['stays']
  /** The drive or device that keeps it there. */
  key: string
}

export interface Drain {
  moves: Move[]
  stays: Stay[]
}

/**
 * Plans to which nodes the guests of a node are moved when it is drained, and which of them must stay.
 * @param copies disks on local storages may be copied to the storage of the same name on the target node
 * @param only the HA id of a guest, to find a node for that one alone
 * @param avoid nodes that take no guests, because they are drained themselves
 */
export function planDrain(
  facts: MigrationFacts,
  node: string,
  { copies, only, avoid = [] }: { copies: boolean; only?: string; avoid?: readonly string[] },
): Drain {
  const { model } = facts
  // Each migration names its target, so the scheduler of the cluster has no say. `basic` spreads the guests evenly.
  const { predictions } = impactOf({ ...model, scheduler: 'basic' }, { node, kind: 'migrate' })
  const others = openNodesOf(model).filter(({ name }) => name !== node && !avoid.includes(name))
  const openNames = openNodesOf(model).map(({ name }) => name)
  const inMaintenance = model.nodes
    .filter(({ name, intake }) => name !== node && intake === 'maintenance')
    .map(({ name }) => name)
  const freeMemory = new Map(others.map(({ name, memory, maxMemory }) => [name, maxMemory - memory]))
  const drain: Drain = { moves: [], stays: [] }
  for (const guest of model.guests.filter((one) => one.node === node && (only ?? one.sid) === one.sid)) {
    const { sid, name, running } = guest
    const managed = model.managed.find((one) => one.sid === sid && one.wanted !== 'ignored')
    const obstaclesTo = (target: string) => findObstacles(facts, guest, target, { isAllowed: copies })
    const open = others.map((one) => one.name).filter((one) => obstaclesTo(one).length === 0)
    const prediction = predictions.find((one) => one.sid === sid)
    const found = managed ? chooseByHa(model, managed, open, prediction) : { target: mostFree(guest, open, freeMemory) }
    if (found.target !== undefined) {
      if (running) freeMemory.set(found.target, freeMemory.get(found.target)! - guest.memory)
      const localDisks = localDisksOf(facts.site, numberOf(sid)).length > 0
      const isPreferred = preferredNodes(model.affinities, sid, openNames).includes(found.target)
      const bounces = managed !== undefined && (prediction?.home === node || (managed.failback && !isPreferred))
      drain.moves.push({ sid, name, target: found.target, ha: managed !== undefined, running, localDisks, bounces })
      continue
    }
    const allowedInMaintenance = managed ? allowedNodes(model.affinities, sid, inMaintenance) : inMaintenance
    const isMovable = found.why === undefined || found.why === 'rule'
    if (isMovable && allowedInMaintenance.some((one) => obstaclesTo(one).length === 0)) {
      drain.stays.push({ sid, name, why: 'others-in-maintenance', key: '' })
      continue
    }
    // A local disk is the reason only if copying it would help.
    const byTarget = found.why ? [] : others.map((one) => obstaclesTo(one.name))
    const onlyDisks = byTarget.find((obstacles) => obstacles.every(({ why }) => why === 'local-disk'))
    const obstacle = onlyDisks?.[0] ?? byTarget.flat().find(({ why }) => why !== 'local-disk')
    drain.stays.push({ sid, name, why: found.why ?? obstacle?.why ?? 'no-node', key: obstacle?.key ?? '' })
  }
  return drain
}

/** The node to which HA moves the guest, if it can start there. */
function chooseByHa(
  { disarmed, affinities, managed: all }: ClusterModel,
  managed: ClusterModel['managed'][number],
  open: readonly string[],
  prediction: Prediction | undefined,
): { target?: string | undefined; why?: Stay['why'] } {
  const { sid, state, node } = managed
  if (state === 'error') return { why: 'error' }
  if (disarmed) return { why: 'disarmed' }
  if (state === 'freeze') return { why: 'frozen' }
  if (node === undefined) return { why: 'not-taken' }
  const places = Object.fromEntries(
    all.flatMap((one) => (one.node === undefined ? [] : [[one.sid, { node: one.node, idle: false }]])),
  )
  const target = open.find((one) => one === prediction?.to) ?? chooseNode({ sid, affinities, places, online: open })
  if (target !== undefined && open.includes(target)) return { target }
  return open.length > 0 && allowedNodes(affinities, sid, open).length === 0 ? { why: 'rule' } : {}
}

const gib = 1024 ** 3

/**
 * The node with the most free memory. Undefined: the guest fits on none. Less than a GiB
 * makes no difference: memory in use changes every second, and people confirm this choice.
 */
function mostFree(
  { running, memory }: ModelGuest,
  open: readonly string[],
  free: Map<string, number>,
): string | undefined {
  const freeGib = (node: string) => Math.floor(free.get(node)! / gib)
  const [target] = open.toSorted((a, b) => freeGib(b) - freeGib(a) || a.localeCompare(b))
  if (target === undefined || !running) return target
  return free.get(target)! < memory ? undefined : target
}

/** Added to the HA comment of a guest whose failback was switched off, so that `undrain` finds it in the cluster itself. */
const markOf = (node: string) => `[quorum: failback off while ${node} is drained]`

/** Whether the drain of any node has disabled the failback that this comment belongs to. */
export const hasDrainMark = (comment = ''): boolean => comment.includes('[quorum: failback off while ')

export const marked = (comment: string | undefined, node: string): string =>
  [comment, markOf(node)].filter(Boolean).join(' ')

/** The comment without the mark; undefined: it has none. */
export function unmarked(comment: string | undefined, node: string): string | undefined {
  if (!comment?.includes(markOf(node))) return undefined
  return comment.replace(markOf(node), '').trim()
}
