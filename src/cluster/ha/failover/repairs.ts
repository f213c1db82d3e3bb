/**
 * Suggests Quorum commands that fix a failover gap: an HA guest that couldn't be restarted if its node failed (see
 * `gaps.ts`). For example, if the guest's disk is on local storage, we may suggest
 * `vm disk move 100 scsi0 storage:ceph`.
 *
 * We generate candidate fixes, least invasive first, and try each on a model of the cluster. The first one after which
 * the guests are predicted to fail over wins. A fix that saves a rule must also not give the rule's other guests a gap,
 * trigger a migration or conflict with another rule.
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
import { mayHaveSnapshots } from '../obstacles/migration-details.ts'
import { predictMoves } from '../prediction/settle.ts'
import { type FailoverGap, findFailoverGaps } from './gaps.ts'

interface Candidate {
  /** The commands to run, in order. */
  lines: string[]
  /** The model of the cluster after these commands. */
  model: ClusterModel
  /** The rule or group that the commands create or update, with its guests. */
  rule?: { name: string; sids: readonly string[] }
}

/** How many nodes we try adding to a group individually before adding them all. Each attempt costs a prediction. */
const maxSingleNodes = 3
/** The highest value that `ha set` accepts for `relocate:`. */
const maxRelocations = 10

/** Returns the commands that let all these guests fail over, or an empty list. The gaps must share a cause. */
export function findRepairLines(model: ClusterModel, facts: MigrationFacts, gaps: readonly FailoverGap[]): string[] {
  const { sid, cause } = gaps[0]!
  if (cause !== 'rules' && cause !== 'hardware') return []

  const guest = model.guests.find((candidate) => candidate.sid === sid)!
  const candidates = [
    ...proposeDriveFixes(model, facts, guest),
    ...proposeGroupNodes(model, guest),
    ...proposeMoreRelocations(model, guest),
    ...proposeDedicatedGroup(model, guest),
    ...proposeLooserApartRules(model, guest),
    ...proposeUnrestrictedGroup(model, guest),
    ...proposeLeavingGroup(model, guest),
  ]
  return candidates.find((candidate) => closesGaps(candidate, model, gaps))?.lines ?? []
}

/** Returns whether the candidate closes all the gaps and, if it saves a rule, has no unwanted side effects. */
function closesGaps({ model, rule }: Candidate, before: ClusterModel, gaps: readonly FailoverGap[]): boolean {
  const gapSids = new Set(gaps.map(({ sid }) => sid))
  if (findFailoverGaps(model, gapSids).length > 0) return false
  if (!rule) return true

  // Check the rule's guests and those that must stay with them for new gaps, migrations and rule conflicts.
  const members = new Set(rule.sids.flatMap((sid) => listCompanions(model.affinities, sid)))
  const sidsWithEarlierGaps = new Set(findFailoverGaps(before, members).map(({ sid }) => sid))
  if (findFailoverGaps(model, members).some(({ sid }) => !sidsWithEarlierGaps.has(sid))) return false
  if (predictMoves(model, [...members]).length > 0) return false

  const nodes = model.nodes.map(({ name }) => name)
  const managed = model.managed.map(({ sid }) => sid)
  return conflictsWith(findConflicts(model.affinities, { nodes, managed, mayBeEmpty: true }), rule.name).length === 0
}

/** Lists the other open nodes on which nothing is known to prevent the guest from starting. */
function listUsableNodes(model: ClusterModel, { node, startBlockers }: ModelGuest): string[] {
  const names = openNodesOf(model).map(({ name }) => name)
  return names.filter((name) => name !== node && !findBlocker(startBlockers, name)).sort()
}

/** Proposes moving local disks to shared storage and ejecting ISO images that other nodes don't have. */
function proposeDriveFixes(model: ClusterModel, { snapshot }: MigrationFacts, guest: ModelGuest): Candidate[] {
  const vmid = vmidOfSid(guest.sid)
  const config = snapshot.configs.get(vmid)
  const guestResource = snapshot.ha.guests.find((candidate) => sidOf(candidate) === guest.sid)
  if (!config || !guestResource) return []

  const lines = new Set<string>()
  const remainingBlockers: StartBlocker[] = []
  for (const blocker of guest.startBlockers) {
    const { key } = blocker.values
    // Proxmox can't remove a disk with snapshots from its old storage, so we don't propose moving it.
    const isMovable = blocker.code === 'ha-local-disk' && !mayHaveSnapshots(snapshot, vmid)
    const target = isMovable ? findDiskMoveTarget({ guest: guestResource, config }, key, snapshot.ha) : undefined

    if (target) lines.add(`vm disk move ${vmid} ${key} storage:${target.storage}`)
    else if (blocker.code === 'ha-cdrom') lines.add(`vm cdrom ${vmid} eject drive:${key}`)
    else remainingBlockers.push(blocker)
  }
  if (lines.size === 0) return []

  const guests = model.guests.map((other) => (other === guest ? { ...guest, startBlockers: remainingBlockers } : other))
  return [{ lines: [...lines], model: { ...model, guests } }]
}

/**
 * Returns a shared storage that all nodes have and that has room for the disk `key`. Returns `undefined` if there is
 * none, or if the guest would have to be stopped first (for a container's disk or a TPM state).
 */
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

/**
 * Proposes new node lists for the guest's group: without the nodes where it can't start, and with nodes where it can.
 */
function proposeGroupNodes(model: ClusterModel, guest: ModelGuest): Candidate[] {
  const group = findAppliedAffinity(model.affinities, guest.sid)
  // Skip rules that list nodes to avoid, and rules with settings that we don't recognize.
  if (!group || group.avoidsNodes || group.unknownKeys.length > 0) return []

  const isInCluster = (node: string): boolean => model.nodes.some(({ name }) => name === node)
  const keptNodes = group.nodes.filter(({ node }) => isInCluster(node) && !findBlocker(guest.startBlockers, node))
  const addableNodes = listUsableNodes(model, guest).filter((name) => !keptNodes.some(({ node }) => node === name))

  // Try in this order: only dropping the unusable nodes, adding a single node, and adding all of them.
  const additions = addableNodes.slice(0, maxSingleNodes).map((node) => [node])
  if (addableNodes.length > 1) additions.push(addableNodes)
  const nodeLists = additions.flatMap((added) => [rankBelow(keptNodes, added), rankWithLowest(keptNodes, added)])
  if (keptNodes.length > 0 && keptNodes.length < group.nodes.length) nodeLists.unshift(keptNodes)

  return nodeLists.map((nodes) => ({
    lines: [`ha group set ${group.name} nodes:${formatRankedNodes(nodes)}`],
    model: withNodeAffinity(model, { ...group, nodes: sortByPriority(nodes) }),
    rule: group,
  }))
}

/**
 * Adds nodes with a lower priority than all current ones, so that the group still prefers its current nodes. The lowest
 * priority is 0, so adding pve3 to `pve1:1,pve2:0` gives `pve1:2,pve2:1,pve3:0`.
 */
function rankBelow(nodes: readonly RankedNode[], added: readonly string[]): RankedNode[] {
  const raise = nodes.some(({ priority }) => priority === 0) ? 1 : 0
  const raised = nodes.map(({ node, priority }) => ({ node, priority: priority + raise }))
  return [...raised, ...added.map((node) => ({ node, priority: 0 }))]
}

/**
 * Adds nodes at the group's lowest current priority. This variant is needed because Proxmox only allows a single
 * priority in a group whose guests are also in a together or apart rule.
 */
function rankWithLowest(nodes: readonly RankedNode[], added: readonly string[]): RankedNode[] {
  const priority = nodes.at(-1)?.priority ?? 0
  return [...nodes, ...added.map((node) => ({ node, priority }))]
}

/** Proposes letting HA try enough nodes to get past all those on which the guest would fail to start. */
function proposeMoreRelocations(model: ClusterModel, guest: ModelGuest): Candidate[] {
  // Count the open nodes, other than the guest's own, on which it can't start.
  const maxRelocate = openNodesOf(model).length - 1 - listUsableNodes(model, guest).length
  if (maxRelocate < 1 || maxRelocate > maxRelocations) return []

  const managed = model.managed.map((other) => (other.sid === guest.sid ? { ...other, maxRelocate } : other))
  return [{ lines: [`ha set ${vmidOfSid(guest.sid)} relocate:${maxRelocate}`], model: { ...model, managed } }]
}

/** Proposes a new group just for this guest, with the nodes on which it can start. Other guests are unaffected. */
function proposeDedicatedGroup(model: ClusterModel, guest: ModelGuest): Candidate[] {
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

/**
 * Proposes relaxing the guest's apart rules, since guests that must stay apart need a spare node to fail over. For each
 * rule, first proposes removing its last guest (if it has more than two), and then deleting it.
 */
function proposeLooserApartRules(model: ClusterModel, { sid }: ModelGuest): Candidate[] {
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

/** Proposes letting HA use other nodes as a last resort. No other edit of the rule helps if it lists nodes to avoid. */
function proposeUnrestrictedGroup(model: ClusterModel, { sid }: ModelGuest): Candidate[] {
  const group = findAppliedAffinity(model.affinities, sid)
  if (!group?.strict || group.unknownKeys.length > 0) return []

  const lines = [`ha group set ${group.name} restricted:false`]
  return [{ lines, model: withNodeAffinity(model, { ...group, strict: false }), rule: group }]
}

/** Proposes taking the guest out of its group, unless it only inherits the group through a together rule. */
function proposeLeavingGroup(model: ClusterModel, { sid }: ModelGuest): Candidate[] {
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
