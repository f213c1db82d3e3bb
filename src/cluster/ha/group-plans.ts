/**
 * `HaGroups` reads a cluster's HA groups and builds the plans of all commands that save or delete one. A group is a
 * ranked list of the nodes on which HA should run some guests, such as `pve1:2,pve2:1`. It is stored in one of three
 * ways:
 *
 * - Before Proxmox VE 9, as a native group.
 * - Since version 9 (when `snapshot.rules` exists), as a node affinity rule. Failback (moving back to a
 *   preferred node) then becomes a setting of each guest.
 * - As a "draft" in Redis while it is empty, because version 9 rejects a rule without guests.
 *
 * A plan that changes Proxmox queues a job. One that only changes a draft is an action that runs immediately.
 * Proxmox identifies a guest under HA by its `sid`, such as `vm:100`.
 */
import { type CommandStrings, type Plan, type PlanContext, planAction, planJob } from '../../core/command.ts'
import { listMismatches, UserError } from '../../core/errors.ts'
import { findAnyNode } from '../../core/guests/find.ts'
import { interpolate } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import type { JobRequest } from '../../core/worker.ts'
import type { Guest, RankedNode } from '../../proxmox/port.ts'
import type { GuestFacts } from '../guests/guest.ts'
import {
  disarmedState,
  findNamedGuests,
  type HaSnapshot,
  readHa,
  refuseWithoutQuorum,
  sidOf,
} from '../guests/ha-state.ts'
import { readPlacementAhead } from '../guests/prediction.ts'
import { formatRankedNodes, parseNodes, sortByPriority } from './affinity.ts'
import { type HaChange, ruleSettings, withoutUnchanged } from './changes.ts'
import { listClicks } from './clicks.ts'
import { planChanges, refuseConflicts } from './config-plan.ts'
import { describeGroupChange, shellCommand } from './describe-changes.ts'
import type { SavedDraft } from './drafts.ts'
import { describeDrainEffects } from './drain/drain-holds.ts'
import { listStartedSids } from './failover/changed-model.ts'
import { withFailoverCheck } from './failover/check-change.ts'
import type { GroupArguments } from './group-arguments.ts'
import { computeDeleteChanges, computeSaveChanges, type FailbackChoice } from './group-changes.ts'
import { draftsAfter, findGroup, listGroups, type NodeGroup, requireGroup, saveAsRule, toDraft } from './groups.ts'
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

/** A group with the user's settings applied, and what it takes to save it. */
interface GroupUpdate {
  group: NodeGroup
  changes: HaChange[]
  /** The listed guests that HA doesn't manage yet. */
  newMembers: GuestFacts[]
}

export class HaGroups {
  /** All groups and drafts, sorted by name. */
  readonly groups: NodeGroup[]
  readonly snapshot: HaSnapshot
  readonly #context: Context

  private constructor(context: Context, snapshot: HaSnapshot, groups: NodeGroup[]) {
    this.#context = context
    this.snapshot = snapshot
    this.groups = groups
  }

  static async read(context: Context): Promise<HaGroups> {
    const { proxmox, signal, services, cluster } = context
    const [snapshot, drafts] = await Promise.all([readHa(proxmox, signal), services.drafts.list(cluster)])
    return new HaGroups(context, snapshot, listGroups(snapshot, drafts))
  }

  /** Like `read`, but also prefetches the data that `planSave` needs for its failover check. */
  static readForSaving(context: Context): Promise<HaGroups> {
    readPlacementAhead(context.proxmox, context.signal)
    return HaGroups.read(context)
  }

  find(name: string): NodeGroup | undefined {
    return findGroup(this.groups, name)
  }

  /**
   * Like `find`, but also accepts a name that differs only in case.
   * @throws UserError `ha-no-group`
   */
  require(name: string): NodeGroup {
    return requireGroup(this.groups, name)
  }

  /**
   * Returns a group without nodes or guests, for `planSave` to fill in.
   * @throws UserError if no group may have this name
   */
  createEmpty(name: string): NodeGroup {
    // `ha set GUEST group:none` takes a guest out of its group.
    if (name.toLowerCase() === 'none') throw new UserError('ha-group-reserved')
    // Other kinds of rule, such as "keep these guests apart", share a namespace with groups.
    if (this.snapshot.rules?.some(({ rule }) => rule === name)) throw new UserError('ha-name-taken', { rule: name })

    return { name, nodes: [], strict: false, nofailback: false, sids: [] }
  }

  /** Returns the names of the arguments that a group doesn't match. It may have more guests than were listed. */
  listDifferences(group: NodeGroup, args: GroupArguments): string[] {
    const typedNodes = parseNodes(args.nodes?.toLowerCase() ?? '') ?? []
    return listMismatches({
      nodes: !group.avoidsNodes && toComparable(typedNodes) === toComparable(group.nodes),
      guests: this.#hasListedGuests(group, args),
      restricted: args.restricted === group.strict,
      failback: args.failback === !group.nofailback,
    })
  }

  /**
   * Plans saving `currentGroup` with the user's settings. Listed guests that HA doesn't manage yet are added to HA. The
   * user must confirm the plan if a guest could no longer fail over, or if a resulting migration could fail.
   * @throws UserError if Proxmox would reject or ignore the resulting group
   */
  async planSave(worker: ConfigWorker, currentGroup: NodeGroup, args: GroupArguments): Promise<Plan> {
    refuseWithoutQuorum(this.snapshot, this.#context.cluster)
    // The group lists nodes to avoid, while `nodes:` lists nodes to run on, so it would invert the group's meaning.
    if (currentGroup.avoidsNodes && args.nodes !== undefined) {
      throw avoidsNodesError(currentGroup.name, currentGroup.nodes)
    }

    const listedGuests = this.#findListedGuests(args)
    const nofailback = args.failback === undefined ? undefined : !args.failback
    const group: NodeGroup = {
      ...currentGroup,
      nodes: args.nodes === undefined ? currentGroup.nodes : this.#resolveNodes(args.nodes),
      strict: args.restricted ?? currentGroup.strict,
      nofailback: nofailback ?? currentGroup.nofailback,
      sids: addGuests(currentGroup.sids, listedGuests),
    }
    if (this.#isDraft(group)) return this.#planSavingDraft(group)

    const update = await this.#computeUpdate(group, listedGuests, { nofailback })
    const isUnchanged = update.changes.length === 0 && group.nofailback === currentGroup.nofailback
    // `withAlreadyDone` lets a pasted block of commands treat this error as "already done".
    if (isUnchanged) throw new UserError('ha-nothing-to-change', { what: group.name }).withAlreadyDone()
    refuseLossOfMeaning(update.changes)
    refuseConflicts(this.snapshot, update.changes, group.name)

    const details = await this.#describeUpdate(update, args)
    const plan = planJob(worker.job(this.#buildPayload(update)), details)
    return withFailoverCheck(this.#context, plan, args)
  }

  /** Plans the deletion of a group. If it has guests, the user must confirm, and the guests stay under HA. */
  planDelete(worker: ConfigWorker, group: NodeGroup): Plan {
    const { snapshot, groups } = this
    const { cluster, strings } = this.#context
    if (this.#isDraft(group)) return this.#planDeletingDraft(group)

    refuseWithoutQuorum(snapshot, cluster)
    const changes = computeDeleteChanges({ snapshot, groups }, group)

    const texts = strings.ha.groups
    const details = {
      title: interpolate(texts.delete, { group: group.name }),
      running: interpolate(texts.deleting, { group: group.name }),
      ...planChanges(snapshot, changes, strings, []),
      fields: [{ name: strings.ha.labels.nodes, value: describeGroupNodes(group, strings) }],
    }
    if (group.sids.length > 0) {
      details.risk = 'endangers'
      details.warnings = [interpolate(texts.inUse, { guests: nameGuests(snapshot, group.sids) })]
    }

    return planJob(worker.job({ changes, deletedDrafts: [group.name] }), details)
  }

  /**
   * Plans the deletion of a rule that keeps guests together or apart.
   * @throws UserError if there is no such rule. In a pasted block of commands, that counts as already done.
   */
  planDeletingRule(worker: ConfigWorker, name: string): Plan {
    const { snapshot } = this
    const { cluster, strings } = this.#context
    // Before Proxmox VE 9 there are only groups.
    if (!snapshot.rules) throw new UserError('ha-no-group', { group: name }).withAlreadyDone()

    const rule = snapshot.rules.find((candidate) => candidate.rule === name)
    if (!rule) throw new UserError('ha-no-rule', { rule: name }).withAlreadyDone()
    refuseWithoutQuorum(snapshot, cluster)

    const changes: HaChange[] = [{ what: 'rule', id: name, was: ruleSettings(rule), to: null }]
    return planJob(worker.job({ changes }), {
      title: interpolate(strings.ha.rules.delete, { rule: name }),
      running: interpolate(strings.ha.rules.deleting, { rule: name }),
      ...planChanges(snapshot, changes, strings, []),
    })
  }

  #isDraft(group: NodeGroup): boolean {
    return this.snapshot.rules !== undefined && group.sids.length === 0
  }

  #findListedGuests(args: GroupArguments): Guest[] {
    return findNamedGuests(this.snapshot, args.guests ?? '', this.#context.cluster)
  }

  #hasListedGuests(group: NodeGroup, args: GroupArguments): boolean {
    try {
      return this.#findListedGuests(args).every((guest) => group.sids.includes(sidOf(guest)))
    } catch (error) {
      // An unknown guest isn't a member. Don't let that error replace the one that the caller is about to throw.
      if (error instanceof UserError) return false
      throw error
    }
  }

  #resolveNodes(typedNodes: string): RankedNode[] {
    const nodes = parseGroupNodes(typedNodes).map(({ node, priority }) => {
      const { name } = findAnyNode(this.snapshot.nodes, node, this.#context.cluster)
      return { node: name, priority }
    })
    return sortByPriority(nodes)
  }

  async #computeUpdate(group: NodeGroup, listedGuests: Guest[], choice: FailbackChoice): Promise<GroupUpdate> {
    const { snapshot, groups } = this
    const newMembers = await readNewMembers({ ...this.#context, snapshot }, listedGuests)
    const changes = withNewMembers(snapshot, newMembers, (snapshotWithMembers) =>
      computeSaveChanges({ snapshot: snapshotWithMembers, groups }, group, choice),
    )
    return { group, changes: withoutUnchanged(changes), newMembers }
  }

  /**
   * Returns the title, fields and warnings that the user sees.
   * @throws UserError if a new member couldn't start on another node
   */
  async #describeUpdate({ group, changes, newMembers }: GroupUpdate, { anyway }: GroupArguments) {
    const { snapshot } = this
    const { cluster, services, strings } = this.#context

    const warnings = await checkNewMembers({ ...this.#context, snapshot }, newMembers, { group, changes, anyway })
    // The failover check names each started guest that would stay down.
    if (listStartedSids(snapshot, changes, changes).size === 0) warnings.push(...this.#warnOfOneNode(group))
    const details = planChanges(snapshot, changes, strings, warnings)

    const stored = this.groups.find(({ name }) => name === group.name)
    const settings = describeGroupChange(stored ? toDraft(stored) : null, toDraft(group), strings)
    const fields = [...settings, ...this.#describeGuests(group)]
    const drains = await services.drains.list(cluster)
    fields.push(...describeDrainEffects(snapshot, changes, drains, strings))

    return {
      title: interpolate(strings.ha.groups.save, { group: group.name }),
      running: interpolate(strings.ha.groups.saving, { group: group.name }),
      ...details,
      fields,
    }
  }

  /** Returns a field with the group's guests, and one for each other group that some of them leave. */
  #describeGuests({ name, sids }: NodeGroup): Field[] {
    const { ha } = this.#context.strings
    if (sids.length === 0) return []

    const fields: Field[] = [{ name: ha.labels.guests, value: nameGuests(this.snapshot, sids) }]
    for (const other of this.groups) {
      const leaving = other.sids.filter((sid) => sids.includes(sid))
      if (other.name === name || leaving.length === 0) continue
      fields.push({
        name: interpolate(ha.groups.leaves, { group: other.name }),
        value: nameGuests(this.snapshot, leaving),
      })
    }
    return fields
  }

  #buildPayload({ group, changes, newMembers }: GroupUpdate): ConfigPayload {
    const payload: ConfigPayload = { changes, savedDrafts: [] }

    // On Proxmox VE 9, the job also stores a draft for each group whose rule changes.
    if (this.snapshot.rules) {
      const otherDrafts = draftsAfter(this.groups, changes).filter(({ name }) => name !== group.name)
      payload.savedDrafts = [...otherDrafts, toDraft(group)]
    }

    // The job waits until HA reports the new members that should run as started, unless HA is disarmed.
    const [firstAwaited, ...otherAwaited] = newMembers
      .filter((member) => chooseHaState(member) === 'started')
      .map(({ sid, guest }) => ({ sid, name: guest.name }))
    if (firstAwaited && disarmedState(this.snapshot) === undefined) {
      payload.awaits = { ...firstAwaited, state: 'started' }
      payload.alsoAwaits = otherAwaited
      payload.group = group.name
    }
    return payload
  }

  #warnOfOneNode({ nodes: [first, ...others], strict, avoidsNodes }: NodeGroup): string[] {
    if (!first || others.length > 0 || !strict || avoidsNodes) return []
    return [interpolate(this.#context.strings.ha.groups.oneNode, { node: first.node })]
  }

  #planSavingDraft(group: NodeGroup): Plan {
    const { services, cluster, strings } = this.#context
    const texts = strings.ha.groups

    const values = { group: group.name, nodes: describeGroupNodes(group, strings) }
    const draftNotice = interpolate(texts.isDraft, values)
    const fields = describeGroupChange(null, toDraft(group), strings)
    // Nothing is sent to Proxmox yet, so `--explain` shows what would be sent for a placeholder guest.
    const exampleChanges = saveAsRule(this.snapshot, { ...group, sids: ['vm:ID'] })

    return planAction({
      title: interpolate(texts.save, values),
      fields,
      warnings: [draftNotice, ...this.#warnOfOneNode(group)],
      explain: { shell: exampleChanges.map(shellCommand), clicks: listClicks(exampleChanges, strings) },
      async act() {
        await services.drafts.keep(cluster, toDraft(group))
        // The title has the nodes.
        const settings = fields.slice(1).filter(({ weight }) => weight !== 'detail')
        return { state: 'ok', title: interpolate(texts.saved, values), text: draftNotice, fields: settings }
      },
    })
  }

  #planDeletingDraft({ name }: NodeGroup): Plan {
    const { services, cluster, strings } = this.#context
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
}

/** Returns the sorted IDs of a group's members after adding these guests. */
function addGuests(memberSids: readonly string[], guests: readonly Guest[]): string[] {
  const sids = new Set([...memberSids, ...guests.map(sidOf)])
  return [...sids].sort()
}

/** Returns a text that is the same for two lists of nodes that differ only in order and case. */
function toComparable(nodes: readonly RankedNode[]): string {
  const entries = nodes.map(({ node, priority }) => `${node.toLowerCase()}:${priority}`)
  return entries.sort().join()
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
