/**
 * The `ha add` command, which puts one or more guests under HA, so that Proxmox restarts them on another node if their
 * own node fails. workers/ha/ha-config.ts writes the changes and, unless HA is disarmed, waits until HA has applied
 * them.
 *
 * Proxmox also accepts guests that can't start anywhere else, for example because a disk is on local storage, and the
 * problem only shows when the node fails. We reject such guests unless the user passes `anyway:true`. If one of several
 * guests is rejected, none is added.
 *
 * A guest's preferred nodes are an HA group before Proxmox VE 9, and a node affinity rule from then on. The code tells
 * the versions apart by `snapshot.rules`, which only exists from version 9. "Failback" means that HA moves a guest back
 * when its preferred node returns.
 */

import { z } from 'zod'
import { type GuestFacts, guestTitle, readGuest } from '../../src/cluster/guests/guest.ts'
import { disarmedState, type HaSnapshot, readHa, refuseWithoutQuorum } from '../../src/cluster/guests/ha-state.ts'
import { readStartFacts } from '../../src/cluster/guests/start-facts.ts'
import { type HaChange, type ResourceSettings, withoutUnchanged } from '../../src/cluster/ha/changes.ts'
import { checkNewGuest, nameWarnings, warnOfStart, warnOfTooFewNodes } from '../../src/cluster/ha/check-new-guest.ts'
import { moveWarnings, planChanges, refuseConflicts, summarizeChanges } from '../../src/cluster/ha/config-plan.ts'
import { describeDrainEffects, listDrainHolds, reconcileDrainHolds } from '../../src/cluster/ha/drain/drain-holds.ts'
import { chooseCommandToJoin } from '../../src/cluster/ha/exact-arguments.ts'
import { withFailoverCheck } from '../../src/cluster/ha/failover/check-change.ts'
import { listTypedGuests, withoutRepeats } from '../../src/cluster/ha/further-guests.ts'
import { failbackArgument, groupArgument } from '../../src/cluster/ha/group-arguments.ts'
import { type Join, planJoins } from '../../src/cluster/ha/group-joins.ts'
import { draftsAfter, listGroups, type NodeGroup, readGroupArgument } from '../../src/cluster/ha/groups.ts'
import { withHaStartGuard } from '../../src/cluster/ha/guard-starts.ts'
import { refuseOwnFailback } from '../../src/cluster/ha/own-failback.ts'
import { joinNodeAffinity } from '../../src/cluster/ha/rule-members.ts'
import { readVoters } from '../../src/cluster/hosts/voters.ts'
import { defineCommand, type PlanContext, planJob, transientWarning } from '../../src/core/command.ts'
import { listMismatches, UserError, type UserErrorFactory } from '../../src/core/errors.ts'
import { requestEach } from '../../src/core/parallel.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { anyNode } from '../../src/core/work/subjects.ts'
import haConfig, { awaitGuests, type HaConfigPayload } from '../../workers/ha/ha-config.ts'
import { examples, phrases, text } from './add.text.ts'

type Context = PlanContext<unknown, typeof text.en>
type CommandError = UserErrorFactory<typeof text.en.errors>

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  subjects: { uses: ['ha', anyNode] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [haConfig],
  args: z.object({
    guest: arg.guest(),
    restart: arg.integer({ min: 0, max: 10 }).prefault('1'),
    relocate: arg.integer({ min: 0, max: 10 }).prefault('1'),
    state: arg.choice(['started', 'stopped', 'disabled', 'ignored']).prefault('started'),
    failback: failbackArgument,
    comment: arg.text().optional(),
    anyway: arg.boolean().optional(),
    group: groupArgument,
    guests: arg.text().optional(),
  }),
  positionals: ['guest'],
  mainArguments: ['group'],
  text,
  phrases,
  examples,
  toExactArguments: chooseCommandToJoin,
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, services, caller, signal, userError } = context
    const typedGuests = listTypedGuests(args)
    const [snapshot, guests, drafts, voters] = await Promise.all([
      readHa(proxmox, signal),
      requestEach(typedGuests, (typed) => readGuest(proxmox, typed, cluster, signal)).then(withoutRepeats),
      services.drafts.list(cluster),
      readVoters(proxmox, { signal }),
    ])
    refuseWithoutQuorum(snapshot, cluster)

    // Find the requested group or rule, if any. Drafts are rules without guests, which only Quorum stores.
    const groups = listGroups(snapshot, drafts)
    const groupName = readGroupArgument(groups, args.group)
    const rule = groupName === 'none' ? undefined : groupName
    const group = groups.find((candidate) => candidate.name === rule)
    if (args.failback !== undefined && !snapshot.rules)
      requireGroupFailback(snapshot, group, { failback: args.failback })

    // A guest that is already under HA is normally an error. But when several guests are added to a group, such a guest
    // simply joins the group.
    const hasSeveralGuests = guests.length > 1
    const joins = group && hasSeveralGuests ? planJoins(snapshot, guests, groups, group) : []
    const newGuests = guests.filter(({ sid }) => joins.every((join) => join.sid !== sid))
    // The arguments that don't match the guests' current HA settings, for `ha-already` in a pasted block of commands.
    const differsIn = guests.flatMap(({ sid }) => listDifferingArguments(snapshot, sid, args, groups))
    for (const facts of newGuests) refuseIfManaged(snapshot, facts, { state: args.state, group, differsIn }, userError)

    const failback = args.failback ?? !group?.nofailback
    const settings = buildSettings(snapshot, { ...args, group: rule, failback })
    const sids = guests.map(({ sid }) => sid)
    const title = guests.map(({ guest }) => guestTitle(guest)).join(', ')
    // Compute the changes to the HA configuration. A node drain turns failback off temporarily, and
    // `reconcileDrainHolds` updates the marks that record this.
    const requestedChanges = [
      ...newGuests.map(({ sid }): HaChange => ({ what: 'resource', id: sid, was: null, to: settings })),
      ...joins.map(({ change }) => change),
    ]
    if (rule !== undefined) requestedChanges.push(...joinNodeAffinity(snapshot, drafts, sids, rule))
    const changes = withoutUnchanged(reconcileDrainHolds({ snapshot, groups }, requestedChanges, []))
    // `withAlreadyDone` makes this count as success in a pasted block of commands.
    if (changes.length === 0) throw new UserError('ha-nothing-to-change', { what: rule ?? title }).withAlreadyDone()
    if (rule !== undefined) refuseConflicts(snapshot, changes, rule)

    // Check that the new guests could start on other nodes (`checkNewGuest` throws if not), and collect warnings.
    const startFacts = await readStartFacts(
      proxmox,
      newGuests.map(({ config }) => config),
      signal,
    )
    const guestWarnings = await requestEach(guests, async (facts) => {
      const join = joins.find(({ sid }) => sid === facts.sid)
      if (join) return warnOfJoin(context, join, snapshot, changes)
      return checkNewGuest(context, facts, { snapshot, changes, startFacts, failback, anyway: args.anyway })
    })

    const merge = (perGuest: string[][]) => (hasSeveralGuests ? nameWarnings(guests, perGuest) : perGuest.flat())
    const startWarnings = merge(guests.map((facts) => warnOfStart(facts, changes, caller.language)))
    const warnings = [...merge(guestWarnings), ...startWarnings.map(transientWarning)]
    const isDisarmed = disarmedState(snapshot) !== undefined
    warnings.push(...warnOfTooFewNodes(snapshot, voters, caller.language))
    if (isDisarmed) warnings.push(strings.ha.warnings.disarmed)

    // The job waits for the new guests to reach the requested state, unless HA is disarmed.
    const awaitedGuests = isDisarmed ? [] : newGuests.map(({ sid, guest }) => ({ sid, name: guest.name }))
    const savedDrafts = draftsAfter(groups, changes)
    const payload: HaConfigPayload = { changes, savedDrafts, ...awaitGuests(awaitedGuests, args.state) }

    const plan = planChanges(snapshot, changes, strings, warnings)
    if (hasSeveralGuests) plan.fields = summarizeChanges(snapshot, changes, strings)
    plan.fields.push(...describeDrainEffects(snapshot, changes, await services.drains.list(cluster), strings))

    // Put each guest's node and configuration digest in `state`, so that a confirmation expires if they change.
    const [first, ...further] = guests.map(({ guest, config }) => ({ node: guest.node, config: config.digest }))
    const state: Record<string, unknown> = { ha: plan.state, ...first }
    if (hasSeveralGuests) state.further = further

    const jobPlan = planJob(haConfig.job(payload), {
      title: translate('title', { guest: title }),
      running: translate('running', { guest: title }),
      ...plan,
      node: first!.node,
      state,
    })
    // Add warnings about the migrations that the changes will trigger, and about guests that couldn't fail over.
    return withHaStartGuard(context, changes, await withFailoverCheck(context, jobPlan, { anyway: args.anyway }))
  },
})

/**
 * Throws unless the requested failback setting matches the group's. Before Proxmox VE 9, failback is a setting of the
 * group, so it can't be chosen for a single guest.
 * @throws UserError `ha-no-failback`
 */
function requireGroupFailback(snapshot: HaSnapshot, group: NodeGroup | undefined, wanted: { failback: boolean }): void {
  // A node drain only disables the group's failback temporarily, so treat it as enabled in that case.
  const isHeldByDrain = listDrainHolds(snapshot).some(({ id }) => id === group?.name)
  const failsBack = !group?.nofailback || isHeldByDrain
  if (wanted.failback !== failsBack) refuseOwnFailback(group, wanted)
}

/** Returns the warnings for a guest that is already under HA and only joins the group. */
function warnOfJoin(
  { translate, strings }: Context,
  join: Join,
  snapshot: HaSnapshot,
  changes: readonly HaChange[],
): string[] {
  if (join.isMember) return [translate('isMember')]

  const moves = join.isStarted ? moveWarnings(snapshot, changes, join, strings) : []
  return [translate('onlyJoins'), ...moves]
}

/**
 * Throws if the guest is already under HA.
 * @throws UserError `ha-already`, which suggests an `ha set` command if the requested state or group differs
 */
function refuseIfManaged(
  snapshot: HaSnapshot,
  { sid, guest: { name, vmid } }: GuestFacts,
  { state, group, differsIn }: { state: ResourceSettings['state']; group: NodeGroup | undefined; differsIn: string[] },
  userError: CommandError,
): void {
  const resource = snapshot.managed.find((managed) => managed.sid === sid)
  if (!resource) return

  const differences: string[] = []
  if (resource.state !== state) differences.push(`state:${state}`)
  if (group && !group.sids.includes(sid)) differences.push(`group:${group.name}`)

  const next = differences.length > 0 ? `ha set ${vmid} ${differences.join(' ')}` : `why ${vmid}`
  throw userError('ha-already', { name, vmid, next }).withAlreadyDone({ differsIn })
}

/**
 * Returns the names of the arguments that don't match the guest's current HA settings. In a pasted block of commands,
 * this decides whether `ha add` counts as already done. The list includes `guest` if HA isn't watching the guest.
 */
function listDifferingArguments(
  snapshot: HaSnapshot,
  sid: string,
  args: Omit<RequestedSettings, 'failback' | 'group'> & Partial<Record<'group' | 'failback', unknown>>,
  groups: readonly NodeGroup[],
): string[] {
  const resource = snapshot.managed.find((managed) => managed.sid === sid)
  if (!resource) return ['guest']

  const groupName = groups.find(({ sids }) => sids.includes(sid))?.name ?? 'none'
  const matches = {
    guest: resource.state === args.state || resource.state === 'started' || resource.state === 'stopped',
    state: resource.state === args.state,
    restart: resource.maxRestart === args.restart,
    relocate: resource.maxRelocate === args.relocate,
    failback: resource.failback === args.failback,
    comment: resource.comment === args.comment,
    group: groupName === args.group,
  }
  return listMismatches(matches)
}

interface RequestedSettings {
  state: ResourceSettings['state']
  restart: number
  relocate: number
  failback: boolean
  comment?: string | undefined
  group: string | undefined
}

function buildSettings(snapshot: HaSnapshot, requested: RequestedSettings): ResourceSettings {
  const { state, restart: maxRestart, relocate: maxRelocate, failback, group, comment } = requested
  if (snapshot.rules) return { state, maxRestart, maxRelocate, failback, comment }

  // Before Proxmox VE 9, the group is a setting of the guest, and failback is a setting of the group.
  return { state, maxRestart, maxRelocate, group, comment }
}
