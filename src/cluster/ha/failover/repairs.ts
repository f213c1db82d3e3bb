/**
 * Finds the command lines that close a failover gap (gaps.ts).
 *
 * Each candidate is tried on the model, the mildest first. It counts only if the guests are then predicted to fail
 * over, no other guest gets a gap, HA migrates nothing because of it, and the rules do not contradict each other.
 */
import type { Guest, GuestConfig, RankedNode, Resources, StorageOnNode } from '../../../proxmox/port.ts'
import { parseConfig } from '../../guests/config/parse.ts'
import { diskContent, storagesFor } from '../../guests/create/choose-storage.ts'
import { sidOf, vmidOfSid } from '../../guests/ha-state.ts'
import { findBlocker, type StartBlocker } from '../../guests/start-blockers.ts'
import {
  findAppliedAffinity,
  formatRankedNodes,
  listApartRules,
  listCompanions,
  type NodeAffinity,
  sortByPriority,
} from '../affinity.ts'
import { type ClusterModel, type ModelGuest, openNodesOf } from '../cluster-model.ts'
import { conflictsWith, findConflicts } from '../conflicts.ts'
import type { MigrationFacts } from '../migration.ts'
import { predictMoves } from '../prediction/settle.ts'
import { type FailoverGap, findFailoverGaps } from './gaps.ts'

interface Candidate {
  lines: string[]
  /** The cluster after these lines. */
  model: ClusterModel
  /** The rule that the lines save, with its guests. */
  rule?: { name: string; sids: readonly string[] }
}

/** Each candidate costs a prediction, so only this many nodes are tried one by one before all are added at once. */
const maxSingleNodes = 3
/** The limit of `ha set relocate:`. */
const maxRelocations = 10

/**
 * Returns the lines that let all of these guests fail over, or none if no command does. The gaps must share a cause.
 */
export function findRepairLines(model: ClusterModel, facts: MigrationFacts, gaps: readonly FailoverGap[]): string[] {
  const { sid, cause } = gaps[0]!
  if (cause !== 'rules' && cause !== 'hardware') return []

  const guest = model.guests.find((candidate) => candidate.sid === sid)!
  const candidates = [
    ...freeDrives(model, facts, guest),
    ...changeGroupNodes(model, guest),
    ...raiseRelocations(model, guest),
    ...createOwnGroup(model, guest),
    ...loosenApartRules(model, guest),
    ...liftRestriction(model, guest),
    ...leaveGroup(model, guest),
  ]
  return candidates.find((candidate) => closesGaps(candidate, model, gaps))?.lines ?? []
}

function closesGaps({ model, rule }: Candidate, before: ClusterModel, gaps: readonly FailoverGap[]): boolean {
  const gapSids = new Set(gaps.map(({ sid }) => sid))
  if (findFailoverGaps(model, gapSids).length > 0) return false
  if (!rule) return true

  const members = new Set(rule.sids.flatMap((sid) => listCompanions(model.affinities, sid)))
  const earlierSids = new Set(findFailoverGaps(before, members).map(({ sid }) => sid))
  if (findFailoverGaps(model, members).some(({ sid }) => !earlierSids.has(sid))) return false
  if (predictMoves(model, [...members]).length > 0) return false

  const nodes = model.nodes.map(({ name }) => name)
  const managed = model.managed.map(({ sid }) => sid)
  return conflictsWith(findConflicts(model.affinities, { nodes, managed, mayBeEmpty: true }), rule.name).length === 0
}

/** Lists the other nodes on which nothing is known to prevent the guest's start. */
function listUsableNodes(model: ClusterModel, { node, startBlockers }: ModelGuest): string[] {
  const names = openNodesOf(model).map(({ name }) => name)
  return names.filter((name) => name !== node && !findBlocker(startBlockers, name)).sort()
}

/** Moves local disks to a shared storage, and ejects ISO images that other nodes lack. */
function freeDrives(model: ClusterModel, { snapshot, withSnapshots }: MigrationFacts, guest: ModelGuest): Candidate[] {
  const vmid = vmidOfSid(guest.sid)
  const config = snapshot.configs.get(vmid)
  const listed = snapshot.ha.guests.find((candidate) => sidOf(candidate) === guest.sid)
  if (!config || !listed) return []

  const lines = new Set<string>()
  const remaining: StartBlocker[] = []
  for (const blocker of guest.startBlockers) {
    const { key } = blocker.values
    // Proxmox cannot remove a disk with snapshots from its old storage.
    const isMovable = blocker.code === 'ha-local-disk' && !withSnapshots.has(vmid)
    const target = isMovable ? findDiskMoveTarget({ guest: listed, config }, key, snapshot.ha) : undefined

    if (target) lines.add(`vm disk move ${vmid} ${key} storage:${target.storage}`)
    else if (blocker.code === 'ha-cdrom') lines.add(`vm cdrom ${vmid} eject drive:${key}`)
    else remaining.push(blocker)
  }
  if (lines.size === 0) return []

  const guests = model.guests.map((other) => (other === guest ? { ...guest, startBlockers: remaining } : other))
  return [{ lines: [...lines], model: { ...model, guests } }]
}

/** Returns a shared storage with room that all nodes have, if Proxmox can move the disk in the guest's power state. */
export function findDiskMoveTarget(
  { guest, config }: { guest: Guest; config: GuestConfig },
  key: string,
  { storages, nodes }: Resources,
): StorageOnNode | undefined {
  const { kind, bytes = 0 } = parseConfig(config).disks.find((disk) => disk.key === key)!
  const mustStopFirst = guest.status !== 'stopped' && (guest.kind === 'lxc' || kind === 'tpm')
  if (mustStopFirst) return undefined

  const isOnAllNodes = (name: string): boolean =>
    storages.filter(({ storage }) => storage === name).length === nodes.length
  return storagesFor(storages, guest.node, diskContent(guest.kind)).find(
    ({ storage, shared, total = 0, used = 0 }) => shared && total - used > bytes && isOnAllNodes(storage),
  )
}

/** Takes the nodes on which the guest cannot start out of its group, and adds nodes on which it can. */
function changeGroupNodes(model: ClusterModel, guest: ModelGuest): Candidate[] {
  const group = findAppliedAffinity(model.affinities, guest.sid)
  if (!group || group.avoidsNodes || group.unknownKeys.length > 0) return []

  const isInCluster = (node: string): boolean => model.nodes.some(({ name }) => name === node)
  const kept = group.nodes.filter(({ node }) => isInCluster(node) && !findBlocker(guest.startBlockers, node))
  const further = listUsableNodes(model, guest).filter((name) => !kept.some(({ node }) => node === name))

  const additions = further.slice(0, maxSingleNodes).map((node) => [node])
  if (further.length > 1) additions.push(further)
  const nodeLists = additions.flatMap((added) => [rankBelow(kept, added), rankWithLowest(kept, added)])
  if (kept.length > 0 && kept.length < group.nodes.length) nodeLists.unshift(kept)

  return nodeLists.map((nodes) => ({
    lines: [`ha group set ${group.name} nodes:${formatRankedNodes(nodes)}`],
    model: withNodeAffinity(model, { ...group, nodes: sortByPriority(nodes) }),
    rule: group,
  }))
}

/** The group keeps preferring its present nodes. */
function rankBelow(nodes: readonly RankedNode[], added: readonly string[]): RankedNode[] {
  const raise = nodes.some(({ priority }) => priority === 0) ? 1 : 0
  const raised = nodes.map(({ node, priority }) => ({ node, priority: priority + raise }))
  return [...raised, ...added.map((node) => ({ node, priority: 0 }))]
}

/** Proxmox allows a group only one priority if a rule keeps its guests together or apart. */
function rankWithLowest(nodes: readonly RankedNode[], added: readonly string[]): RankedNode[] {
  const priority = nodes.at(-1)?.priority ?? 0
  return [...nodes, ...added.map((node) => ({ node, priority }))]
}

/** Lets HA try enough nodes to get past all those on which the start fails. */
function raiseRelocations(model: ClusterModel, guest: ModelGuest): Candidate[] {
  const maxRelocate = openNodesOf(model).length - 1 - listUsableNodes(model, guest).length
  if (maxRelocate < 1 || maxRelocate > maxRelocations) return []

  const managed = model.managed.map((other) => (other.sid === guest.sid ? { ...other, maxRelocate } : other))
  return [{ lines: [`ha set ${vmidOfSid(guest.sid)} relocate:${maxRelocate}`], model: { ...model, managed } }]
}

/** Gives the guest a group of the nodes on which it can start, and leaves the other guests of its group as they are. */
function createOwnGroup(model: ClusterModel, guest: ModelGuest): Candidate[] {
  const vmid = vmidOfSid(guest.sid)
  const name = `guest-${vmid}`
  const { nodeAffinities, resourceAffinities } = model.affinities
  const isNameTaken = [...nodeAffinities, ...resourceAffinities].some((rule) => rule.name === name)
  if (isNameTaken || guest.startBlockers.length === 0) return []

  const nodes = sortByPriority([guest.node, ...listUsableNodes(model, guest)].map((node) => ({ node, priority: 0 })))
  const group = { name, nodes, avoidsNodes: false, strict: false, sids: [guest.sid], disabled: false, unknownKeys: [] }
  const line = `ha group create ${name} nodes:${formatRankedNodes(nodes)} guests:${vmid}`
  return [{ lines: [line], model: withNodeAffinity(withoutGroup(model, guest.sid), group), rule: group }]
}

/** Guests that must be apart need a spare node. So the rule loses a guest or, if it has only two, is deleted. */
function loosenApartRules(model: ClusterModel, { sid }: ModelGuest): Candidate[] {
  const { affinities } = model
  const rules = listApartRules(affinities, sid)

  return [...new Set(rules)].flatMap((rule): Candidate[] => {
    const others = affinities.resourceAffinities.filter((other) => other !== rule)
    const deletion = {
      lines: [`ha unrule ${rule.name}`],
      model: { ...model, affinities: { ...affinities, resourceAffinities: others } },
    }
    if (rule.sids.length <= 2 || rule.unknownKeys.length > 0) return [deletion]

    const smaller = { ...rule, sids: rule.sids.slice(0, -1) }
    const shrinking = {
      lines: [`ha apart ${smaller.sids.map(vmidOfSid).join(' ')} name:${rule.name}`],
      model: { ...model, affinities: { ...affinities, resourceAffinities: [...others, smaller] } },
      rule: smaller,
    }
    return [shrinking, deletion]
  })
}

/** Lets HA use the other nodes as a last resort. This is the only edit that helps a rule that avoids nodes. */
function liftRestriction(model: ClusterModel, { sid }: ModelGuest): Candidate[] {
  const group = findAppliedAffinity(model.affinities, sid)
  if (!group?.strict || group.unknownKeys.length > 0) return []

  const lines = [`ha group set ${group.name} restricted:false`]
  return [{ lines, model: withNodeAffinity(model, { ...group, strict: false }), rule: group }]
}

function leaveGroup(model: ClusterModel, { sid }: ModelGuest): Candidate[] {
  const group = findAppliedAffinity(model.affinities, sid)
  if (!group?.sids.includes(sid) || group.unknownKeys.length > 0) return []
  return [{ lines: [`ha set ${vmidOfSid(sid)} group:none`], model: withoutGroup(model, sid) }]
}

function withNodeAffinity(model: ClusterModel, group: NodeAffinity): ClusterModel {
  const others = model.affinities.nodeAffinities.filter(({ name }) => name !== group.name)
  return { ...model, affinities: { ...model.affinities, nodeAffinities: [...others, group] } }
}

function withoutGroup(model: ClusterModel, sid: string): ClusterModel {
  const nodeAffinities = model.affinities.nodeAffinities.map((group) => ({
    ...group,
    sids: group.sids.filter((member) => member !== sid),
  }))
  return { ...model, affinities: { ...model.affinities, nodeAffinities } }
}
