/**
 * Finds the guests that HA (high availability) migrates by itself, because its rules no longer want them where they are.
 *
 * A plan asks this of the configuration that it would make, and its job of the one that it has made.
 */
import { disarmedState, type HaSnapshot, sidOf } from '../guests/ha-state.ts'
import { receivingNodes } from '../guests/receiving-nodes.ts'
import { type Affinities, findNodeAffinity, listCompanions } from './affinity.ts'
import { applyChanges, type HaChange, type ResourceSettings } from './changes.ts'
import { findBestNodes } from './selection.ts'

export interface DueMove {
  sid: string
  from: string
  /** The rules prefer these equally, and HA chooses one by its load at that moment. */
  targets: string[]
  /** The node affinity of the guest, or of one that it must be together with. */
  rule: string | undefined
}

/** HA moves only the guests that it keeps running. */
export const isStartedState = (state: string): boolean => state === 'started' || state === 'enabled'

/** Proxmox ignores a rule that has errors. */
export function toEffectiveAffinities(snapshot: HaSnapshot, pending: readonly HaChange[]): Affinities {
  const rules = snapshot.rules?.filter(({ errors }) => Object.keys(errors).length === 0)
  return applyChanges({ ...snapshot, rules }, pending).affinities
}

/** The guests that these changes name, those of a changed group, and those that must be together with any of them. */
export function listConcernedSids(affinities: Affinities, changes: readonly HaChange[]): Set<string> {
  const changedSids = changes.flatMap((change) => {
    if (change.what === 'resource') return [change.id]
    if (change.what === 'rule') return change.to?.sids ?? []
    return affinities.nodeAffinities.find(({ name }) => name === change.id)?.sids ?? []
  })
  return new Set(changedSids.flatMap((sid) => listCompanions(affinities, sid)))
}

/** @param pending the changes that the snapshot does not show yet */
export function findDueMoves(snapshot: HaSnapshot, sids: ReadonlySet<string>, pending: readonly HaChange[]): DueMove[] {
  if (disarmedState(snapshot) !== undefined) return []

  const online = receivingNodes(snapshot)
  const entries = new Map(snapshot.entries.map((entry) => [entry.sid, entry]))
  const places = Object.fromEntries(snapshot.guests.map((guest) => [sidOf(guest), { node: guest.node, idle: false }]))
  const ranked = toEffectiveAffinities(snapshot, pending)
  const unranked = withoutPreferences(ranked)

  const resources = new Map<string, ResourceSettings | null>(snapshot.managed.map((one) => [one.sid, one]))
  const groups = new Map<string, { nofailback: boolean } | null>(snapshot.groups?.map((one) => [one.group, one]))
  for (const change of pending) {
    if (change.what === 'resource') resources.set(change.id, change.to)
    if (change.what === 'group') groups.set(change.id, change.to)
  }

  return [...sids].flatMap((sid) => {
    const resource = resources.get(sid)
    const entry = entries.get(sid)
    const from = entry?.node ?? places[sid]?.node ?? ''
    if (!resource || !isStartedState(resource.state) || entry?.state === 'error' || !online.includes(from)) return []

    // Before Proxmox VE 9 failback is a setting of the guest's group.
    const group = groups.get(resource.group ?? '')
    const failsBack = group ? !group.nofailback : resource.failback !== false
    const acceptedNodes = findBestNodes({ sid, affinities: failsBack ? ranked : unranked, places, online })
    if (acceptedNodes.length === 0 || acceptedNodes.includes(from)) return []

    const [affinity] = [sid, ...listCompanions(ranked, sid)].flatMap((member) => findNodeAffinity(ranked, member) ?? [])
    return { sid, from, targets: findBestNodes({ sid, affinities: ranked, places, online }), rule: affinity?.name }
  })
}

/** Without failback, HA leaves a guest on any node that the rules allow. */
function withoutPreferences(affinities: Affinities): Affinities {
  const nodeAffinities = affinities.nodeAffinities
    .filter(({ strict }) => strict)
    .map((affinity) => ({ ...affinity, nodes: affinity.nodes.map(({ node }) => ({ node, priority: 0 })) }))
  return { ...affinities, nodeAffinities }
}
