/**
 * Builds the plans for the `ha group` commands. An HA group is a ranked list of the nodes on which high availability
 * (HA) should run some guests, such as `pve1:2,pve2:1`. It is stored in one of three ways:
 *
 * - Before Proxmox VE 9, as a native group.
 * - Since version 9 (when `snapshot.rules` exists), as a node affinity rule. `nofailback` (don't move back to a
 *   preferred node) then becomes a setting of each guest.
 * - As a "draft" in Redis while it is empty, because version 9 rejects a rule without guests.
 *
 * A plan that changes Proxmox queues a job. One that only changes a draft is an action that runs immediately.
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

/** The `ha-config` worker. It is passed in because files in `src/` may not import workers. */
interface ConfigWorker {
  job(payload: ConfigPayload): JobRequest
}

interface ConfigPayload {
  changes: HaChange[]
  savedDrafts?: SavedDraft[]
  deletedDrafts?: string[]
  /** The job waits for this guest and those in `alsoAwaits` to start. */
  awaits?: { sid: string; name: string; state: 'started' }
  alsoAwaits?: { sid: string; name: string }[]
  /** The group's name, for the title of the job's result. */
  group?: string
}

export interface GroupFacts extends Context {
  snapshot: HaSnapshot
  groups: NodeGroup[]
  strings: Strings
}

export async function readGroupFacts(context: Context): Promise<GroupFacts> {
  const { proxmox, signal, strings, services, cluster } = context
  const [snapshot, drafts] = await Promise.all([readHa(proxmox, signal), services.drafts.list(cluster)])
  return { ...context, snapshot, groups: listGroups(snapshot, drafts), strings }
}

/** The arguments as the user typed them. An omitted setting keeps its current value. */
interface GroupArguments {
  nodes?: string | undefined
  guests?: string | undefined
  restricted?: boolean | undefined
  nofailback?: boolean | undefined
}

/**
 * Plans saving `currentGroup` with the user's settings. Listed guests that HA doesn't manage yet are added to HA.
 * @throws UserError if Proxmox would reject or ignore the resulting group
 */
export async function planSavingGroup(
  worker: ConfigWorker,
  facts: GroupFacts,
  currentGroup: NodeGroup,
  args: GroupArguments,
): Promise<Plan> {
  const { snapshot, groups, cluster, services, strings } = facts
  refuseWithoutQuorum(snapshot, cluster)
  // The group lists nodes to avoid, while `nodes:` lists nodes to run on, so it would invert the group's meaning.
  if (currentGroup.avoidsNodes && args.nodes !== undefined)
    throw avoidsNodesError(currentGroup.name, currentGroup.nodes)

  const addedGuests = findNamedGuests(snapshot, args.guests ?? '', cluster)
  const group: NodeGroup = {
    ...currentGroup,
    nodes: args.nodes === undefined ? currentGroup.nodes : resolveNodes(facts, args.nodes),
    strict: args.restricted ?? currentGroup.strict,
    nofailback: args.nofailback ?? currentGroup.nofailback,
    sids: [...new Set([...currentGroup.sids, ...addedGuests.map(sidOf)])].sort(),
  }
  if (snapshot.rules && group.sids.length === 0) return planSavingDraft(facts, group)

  // Compute and validate the changes.
  const newMembers = await readNewMembers(facts, addedGuests)
  const computeChanges = (snapshotWithMembers: HaSnapshot): HaChange[] =>
    (snapshotWithMembers.rules ? computeRuleChanges : computeNativeChanges)(
      { snapshot: snapshotWithMembers, groups },
      group,
      args,
    )
  const changes = withoutUnchanged(withNewMembers(snapshot, newMembers, computeChanges))
  const isUnchanged = changes.length === 0 && group.nofailback === currentGroup.nofailback
  // `withMetGoal` lets a pasted block of commands treat this error as "already done".
  if (isUnchanged) throw new UserError('ha-nothing-to-change', { what: group.name }).withMetGoal()
  refuseLossOfMeaning(changes)
  refuseConflicts(snapshot, changes, group.name)

  // Build the job's payload. On Proxmox VE 9, it also stores a draft for each group whose rule changes.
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

  // Build the warnings and fields that the user sees.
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

/**
 * Returns the names of the arguments that an existing group doesn't match. It may have more guests than were listed.
 */
export function listGroupDifferences(facts: GroupFacts, group: NodeGroup, args: GroupArguments): string[] {
  const toComparable = (nodes: readonly RankedNode[]): string =>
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
      // An unknown guest isn't a member. Don't let that error replace the one that the caller is about to throw.
      if (error instanceof UserError) return false
      throw error
    }
  }

  return listMismatches({
    nodes: !group.avoidsNodes && toComparable(typedNodes) === toComparable(group.nodes),
    guests: hasTypedGuests(),
    restricted: args.restricted === group.strict,
    nofailback: args.nofailback === group.nofailback,
  })
}

/**
 * Parses a list of nodes with optional priorities, such as `pve1:2,pve2:1`.
 * @throws UserError `ha-bad-group-nodes`
 */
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

/**
 * Returns the changes that save the group as a Proxmox VE 9 rule. Failback is turned off before the rule changes and on
 * after it, so that HA never moves a guest based on half-applied settings.
 */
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

  // A drain turns failback off temporarily. Keep its record of that, unless the user has now set failback explicitly.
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
  // Nothing is sent to Proxmox yet, so `--explain` shows what would be sent for a placeholder guest.
  const exampleChanges = saveAsRule(snapshot, { ...group, sids: ['vm:ID'] })

  return planAction({
    title: interpolate(texts.save, values),
    fields: planFields,
    warnings: [interpolate(texts.isDraft, values), ...warnings],
    explain: { shell: exampleChanges.map(shellCommand), clicks: listClicks(exampleChanges, strings) },
    async act() {
      await services.drafts.keep(cluster, toDraft(group))

      return {
        state: 'ok',
        title: interpolate(texts.saved, values),
        text: interpolate(texts.isDraft, values),
        fields: planFields,
      }
    },
  })
}

/** Plans the deletion of a group. If it has guests, the user must confirm, and the guests stay under HA. */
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

/** Deletes the rule, and turns failback back on for the guests that only had it off because of this group. */
function deleteRule({ snapshot, groups }: GroupFacts, { name, sids }: NodeGroup): HaChange[] {
  const rule = snapshot.rules!.find((candidate) => candidate.rule === name)!
  const members = snapshot.managed.filter(({ sid }) => sids.includes(sid))
  const failbackChanges = members.map((member) =>
    changeResource(snapshot, member.sid, { failback: failbackAfterJoining(member, groups, undefined) }),
  )

  return [{ what: 'rule', id: name, was: ruleSettings(rule), to: null }, ...withoutUnchanged(failbackChanges)]
}

/** Removes all guests from the group first, because Proxmox only deletes an empty group. */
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

/** Formats the group's nodes, such as `pve1:2 pve2:1` or `all except pve3`. */
export function describeGroupNodes({ nodes, avoidsNodes }: NodeGroup, { ha }: Strings): string {
  const list = formatRankedNodes(nodes, ' ')
  return avoidsNodes ? interpolate(ha.groups.allExcept, { nodes: list }) : list
}

/** Formats guests as `web (vm:100), db (vm:101)`. */
export function nameGuests({ guests }: HaSnapshot, sids: readonly string[]): string {
  const names = new Map(guests.map((guest) => [sidOf(guest), guest.name]))
  return sids.map((sid) => (names.has(sid) ? `${names.get(sid)} (${sid})` : sid)).join(', ')
}
