/**
 * Plans for the `ha group` commands, which save and delete a ranked list of nodes for some HA guests.
 *
 * A group is stored in one of three ways. Before Proxmox VE 9 it is a native group. From version 9 on, which is when
 * `snapshot.rules` exists, it is a node affinity rule, and `nofailback` (do not move back to a preferred node) becomes
 * a setting of each guest. Version 9 refuses a rule without guests, so Quorum keeps an empty group in Redis as a draft.
 *
 * Changes to Proxmox are returned as a job for the queue. A change that concerns only a draft is an immediate action.
 */
import { type CommandStrings, type Plan, type PlanContext, planAction, planJob } from '../../core/command.ts'
import { listMismatches, UserError } from '../../core/errors.ts'
import { findAnyNode } from '../../core/guests/find.ts'
import { interpolate } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import type { JobRequest } from '../../core/worker.ts'
import type { RankedNode } from '../../proxmox/port.ts'
import {
  disarmedState,
  findNamedGuests,
  type HaSnapshot,
  readHa,
  refuseWithoutQuorum,
  sidOf,
} from '../guests/ha-state.ts'
import { formatRankedNodes, parseNodes, sortByPriority } from './affinity.ts'
import { type HaChange, ruleSettings, withoutUnchanged } from './changes.ts'
import { listClicks } from './clicks.ts'
import { planChanges, refuseConflicts, summarizeChanges } from './config-plan.ts'
import { describeDraft, shellCommand } from './describe-changes.ts'
import type { SavedDraft } from './drafts.ts'
import { describeDrainEffects, reconcileDrainHolds } from './drain/drain-holds.ts'
import {
  changeResource,
  draftsAfter,
  failbackAfterJoining,
  listGroups,
  type NodeGroup,
  requireResource,
  saveAsNativeGroup,
  saveAsRule,
  toDraft,
} from './groups.ts'
import { checkNewMembers, chooseHaState, readNewMembers, withNewMembers } from './new-members.ts'
import { avoidsNodesError, refuseLossOfMeaning } from './rule-meaning.ts'

type Context = Omit<PlanContext<unknown, CommandStrings>, 'translate'>

/** The worker `ha-config`. It is passed in because files in src/ may not import workers. */
interface ConfigWorker {
  job(payload: ConfigPayload): JobRequest
}

interface ConfigPayload {
  changes: HaChange[]
  savedDrafts?: SavedDraft[]
  deletedDrafts?: string[]
  awaits?: { sid: string; name: string; state: 'started' }
  alsoAwaits?: { sid: string; name: string }[]
  group?: string
}

export interface GroupFacts extends Context {
  snapshot: HaSnapshot
  groups: NodeGroup[]
  strings: Strings
}

export async function readGroupFacts(context: Context): Promise<GroupFacts> {
  const { proxmox, signal, services, cluster, caller } = context
  const [snapshot, drafts] = await Promise.all([readHa(proxmox, signal), services.drafts.list(cluster)])
  return { ...context, snapshot, groups: listGroups(snapshot, drafts), strings: services.strings[caller.language] }
}

/** The arguments as they were typed. A setting that is not given stays as it is. */
interface GroupArguments {
  nodes?: string | undefined
  guests?: string | undefined
  restricted?: boolean | undefined
  nofailback?: boolean | undefined
}

/** Plans to save `currentGroup` with the typed settings. @throws UserError if Proxmox would refuse or ignore the result */
export async function planSavingGroup(
  worker: ConfigWorker,
  facts: GroupFacts,
  currentGroup: NodeGroup,
  args: GroupArguments,
): Promise<Plan> {
  const { snapshot, groups, cluster, services, strings } = facts
  refuseWithoutQuorum(snapshot, cluster)
  if (currentGroup.avoidsNodes && args.nodes !== undefined)
    throw avoidsNodesError(currentGroup.name, currentGroup.nodes)

  const addedGuests = findNamedGuests(snapshot, args.guests ?? '', cluster)
  const group: NodeGroup = {
    name: currentGroup.name,
    nodes: args.nodes === undefined ? currentGroup.nodes : resolveNodes(facts, args.nodes),
    strict: args.restricted ?? currentGroup.strict,
    avoidsNodes: currentGroup.avoidsNodes,
    nofailback: args.nofailback ?? currentGroup.nofailback,
    sids: [...new Set([...currentGroup.sids, ...addedGuests.map(sidOf)])].sort(),
  }
  if (snapshot.rules && group.sids.length === 0) return planSavingDraft(facts, group)

  const newMembers = await readNewMembers(facts, addedGuests)
  const computeChanges = (assumed: HaSnapshot): HaChange[] =>
    (assumed.rules ? computeRuleChanges : computeNativeChanges)({ snapshot: assumed, groups }, group, args)
  const changes = withoutUnchanged(withNewMembers(snapshot, newMembers, computeChanges))
  const isUnchanged = changes.length === 0 && group.nofailback === currentGroup.nofailback
  if (isUnchanged) throw new UserError('ha-nothing-to-change', { what: group.name }).withMetGoal()
  refuseLossOfMeaning(changes)
  refuseConflicts(snapshot, changes, group.name)

  const otherDrafts = draftsAfter(groups, changes).filter(({ name }) => name !== group.name)
  const savedDrafts = snapshot.rules ? [...otherDrafts, toDraft(group)] : []

  const payload: ConfigPayload = { changes, savedDrafts }
  const [first, ...further] = newMembers
    .filter((member) => chooseHaState(member) === 'started')
    .map(({ sid, guest }) => ({ sid, name: guest.name }))
  if (first && disarmedState(snapshot) === undefined) {
    payload.awaits = { ...first, state: 'started' }
    payload.alsoAwaits = further
    payload.group = group.name
  }

  const memberWarnings = await checkNewMembers(facts, newMembers, group, changes)
  const plan = planChanges(snapshot, changes, strings, [...memberWarnings, ...listWarnings(facts, group)])
  if (newMembers.length > 0) plan.fields = summarizeChanges(snapshot, changes, strings)
  if (currentGroup.sids.length > 0) {
    plan.fields = [...(plan.fields ?? []), { name: strings.ha.labels.guests, value: nameGuests(snapshot, group.sids) }]
  }

  const drains = await services.drains.list(cluster)
  plan.fields = [...(plan.fields ?? []), ...describeDrainEffects(snapshot, changes, drains, strings)]

  return planJob(worker.job(payload), {
    title: interpolate(strings.ha.groups.save, { group: group.name }),
    running: interpolate(strings.ha.groups.saving, { group: group.name }),
    ...plan,
  })
}

/** Lists the arguments that a group does not match. It may have more guests than those that were typed. */
export function listGroupDifferences(facts: GroupFacts, group: NodeGroup, args: GroupArguments): string[] {
  const describe = (nodes: readonly RankedNode[]): string =>
    nodes
      .map(({ node, priority }) => `${node.toLowerCase()}:${priority}`)
      .sort()
      .join()
  const typedNodes = parseNodes(args.nodes?.toLowerCase() ?? '') ?? []

  function hasTypedGuests(): boolean {
    try {
      const guests = findNamedGuests(facts.snapshot, args.guests ?? '', facts.cluster)
      return guests.every((guest) => group.sids.includes(sidOf(guest)))
    } catch (error) {
      // An unknown guest is no member, and must not replace the caller's own refusal.
      if (error instanceof UserError) return false
      throw error
    }
  }

  return listMismatches({
    nodes: !group.avoidsNodes && describe(typedNodes) === describe(group.nodes),
    guests: hasTypedGuests(),
    restricted: args.restricted === group.strict,
    nofailback: args.nofailback === group.nofailback,
  })
}

/** @throws UserError `ha-bad-group-nodes` */
export function parseGroupNodes(typedNodes: string): RankedNode[] {
  const nodes = parseNodes(typedNodes.toLowerCase())
  if (!nodes) throw new UserError('ha-bad-group-nodes', { given: typedNodes, arg: 'nodes' })
  return nodes
}

function resolveNodes({ snapshot, cluster }: GroupFacts, typedNodes: string): RankedNode[] {
  const nodes = parseGroupNodes(typedNodes)
  return sortByPriority(
    nodes.map(({ node, priority }) => ({ node: findAnyNode(snapshot.nodes, node, cluster).name, priority })),
  )
}

/** Failback is disabled before the rule changes and enabled after it, so that HA moves no guest by a half-made setting. */
export function computeRuleChanges(
  { snapshot, groups }: Pick<GroupFacts, 'snapshot' | 'groups'>,
  group: NodeGroup,
  { nofailback }: GroupArguments,
): HaChange[] {
  const changes = saveAsRule(snapshot, group)

  for (const sid of group.sids) {
    const resource = requireResource(snapshot, sid)
    const failback = nofailback === undefined ? failbackAfterJoining(resource, groups, group) : !nofailback

    const change = changeResource(snapshot, sid, { failback })
    if (failback) changes.push(change)
    else changes.unshift(change)
  }

  return reconcileDrainHolds({ snapshot, groups }, changes, nofailback === undefined ? [] : group.sids)
}

function computeNativeChanges(
  facts: Pick<GroupFacts, 'snapshot' | 'groups'>,
  group: NodeGroup,
  { nofailback }: GroupArguments,
): HaChange[] {
  const changes = saveAsNativeGroup(facts.snapshot, group)
  return reconcileDrainHolds(facts, changes, nofailback === undefined ? [] : [group.name])
}

function listWarnings({ strings }: GroupFacts, { nodes, strict, avoidsNodes, nofailback, sids }: NodeGroup): string[] {
  if (avoidsNodes) return []

  const warnings: string[] = []
  if (sids.length > 0 && !nofailback) warnings.push(strings.ha.groups.failsBack)
  if (strict && nodes.length === 1) warnings.push(interpolate(strings.ha.groups.oneNode, { node: nodes[0]!.node }))
  return warnings
}

function planSavingDraft(facts: GroupFacts, group: NodeGroup): Plan {
  const { snapshot, services, cluster, strings } = facts
  const texts = strings.ha.groups

  const values = { group: group.name, nodes: describeGroupNodes(group, strings) }
  const planFields = describeDraft(toDraft(group), strings)
  const warnings = listWarnings(facts, group)
  const exampleChanges = saveAsRule(snapshot, { ...group, sids: ['vm:ID'] })

  return planAction({
    title: interpolate(texts.save, values),
    fields: planFields,
    warnings: [interpolate(texts.isDraft, values), ...warnings],
    explain: { shell: exampleChanges.map(shellCommand), clicks: listClicks(exampleChanges, strings) },
    async act() {
      await services.drafts.keep(cluster, toDraft(group))

      const fields = [...planFields, ...warnings.map((value) => ({ name: strings.common.warning, value }))]
      return { state: 'ok', title: interpolate(texts.saved, values), text: interpolate(texts.isDraft, values), fields }
    },
  })
}

/** Plans to delete a group. If it has guests, people must confirm; the guests stay in HA. */
export function planDeletingGroup(worker: ConfigWorker, facts: GroupFacts, group: NodeGroup): Plan {
  const { snapshot, cluster, strings } = facts
  if (snapshot.rules && group.sids.length === 0) return planDeletingDraft(facts, group)

  refuseWithoutQuorum(snapshot, cluster)
  const changes = snapshot.rules ? deleteRule(facts, group) : deleteNativeGroup(facts, group)

  const texts = strings.ha.groups
  const plan = {
    title: interpolate(texts.delete, { group: group.name }),
    running: interpolate(texts.deleting, { group: group.name }),
    ...planChanges(snapshot, changes, strings, []),
  }
  if (group.sids.length > 0) {
    plan.risk = 'endangers'
    plan.warnings = [interpolate(texts.inUse, { guests: nameGuests(snapshot, group.sids) })]
  }

  return planJob(worker.job({ changes, deletedDrafts: [group.name] }), plan)
}

function deleteRule({ snapshot, groups }: GroupFacts, { name, sids }: NodeGroup): HaChange[] {
  const rule = snapshot.rules!.find((candidate) => candidate.rule === name)!
  const members = snapshot.managed.filter(({ sid }) => sids.includes(sid))
  const failbackChanges = members.map((member) =>
    changeResource(snapshot, member.sid, { failback: failbackAfterJoining(member, groups, undefined) }),
  )

  return [{ what: 'rule', id: name, was: ruleSettings(rule), to: null }, ...withoutUnchanged(failbackChanges)]
}

/** Proxmox deletes a group only after all guests have left it. */
function deleteNativeGroup({ snapshot }: GroupFacts, { name, sids, ...settings }: NodeGroup): HaChange[] {
  const departures = sids.map((sid) => changeResource(snapshot, sid, { group: undefined }))
  return [...departures, { what: 'group', id: name, was: settings, to: null }]
}

function planDeletingDraft({ services, cluster, strings }: GroupFacts, { name }: NodeGroup): Plan {
  return planAction({
    title: interpolate(strings.ha.groups.delete, { group: name }),
    fields: [],
    explain: { shell: [], clicks: [] },
    async act() {
      await services.drafts.forget(cluster, name)
      return { state: 'ok', title: interpolate(strings.ha.groups.deleted, { group: name }) }
    },
  })
}

/** Words the nodes that a group means: `pve1:2 pve2:1`, or `all except pve3`. */
export function describeGroupNodes({ nodes, avoidsNodes }: NodeGroup, { ha }: Strings): string {
  const list = formatRankedNodes(nodes, ' ')
  return avoidsNodes ? interpolate(ha.groups.allExcept, { nodes: list }) : list
}

/** Lists guests like this: `web (vm:100), db (vm:101)`. */
export function nameGuests({ guests }: HaSnapshot, sids: readonly string[]): string {
  const names = new Map(guests.map((guest) => [sidOf(guest), guest.name]))
  return sids.map((sid) => (names.has(sid) ? `${names.get(sid)} (${sid})` : sid)).join(', ')
}
