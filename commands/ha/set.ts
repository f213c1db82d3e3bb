/**
 * The `ha set` command, which changes the specified HA settings of a guest and keeps the others.
 * workers/ha/ha-config.ts writes the changes.
 *
 * It is also how a user clears the `error` state, which HA sets when it gives up starting or stopping a guest. The only
 * way out is `state:disabled`, followed by `state:started`.
 *
 * Before Proxmox VE 9, the group is a setting of the guest, and failback (returning to a preferred node) is a setting
 * of the group. From version 9, a rule lists its guests, and failback is a setting of each guest.
 */

import { z } from 'zod'
import {
  disarmedState,
  findManaged,
  isStartedState,
  readHa,
  refuseWithoutQuorum,
} from '../../src/cluster/guests/ha-state.ts'
import {
  type HaChange,
  type ResourceSettings,
  toResourceSettings,
  withoutUnchanged,
} from '../../src/cluster/ha/changes.ts'
import { isInError, moveWarnings, planChanges, refuseConflicts } from '../../src/cluster/ha/config-plan.ts'
import { describeDrainEffects, reconcileDrainHolds } from '../../src/cluster/ha/drain/drain-holds.ts'
import { chooseCommandToLeave } from '../../src/cluster/ha/exact-arguments.ts'
import { withFailoverCheck } from '../../src/cluster/ha/failover/check-change.ts'
import { failbackArgument, groupArgument } from '../../src/cluster/ha/group-arguments.ts'
import { draftsAfter, failbackAfterJoining, listGroups, readGroupArgument } from '../../src/cluster/ha/groups.ts'
import { withHaStartGuard } from '../../src/cluster/ha/guard-starts.ts'
import { refuseOwnFailback } from '../../src/cluster/ha/own-failback.ts'
import { joinNodeAffinity } from '../../src/cluster/ha/rule-members.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { anyNode } from '../../src/core/work/subjects.ts'
import haConfig, { type HaConfigPayload } from '../../workers/ha/ha-config.ts'
import { examples, phrases, text } from './set.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  // Wait for earlier work on HA or on any node's guests, since the guest may move to any node. `waitsForCommands`
  // makes an exception for `node reboot`, which this command doesn't wait for.
  subjects: { uses: ['ha', anyNode] },
  waitsForCommands: { allBut: ['node reboot'] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [haConfig],
  args: z.object({
    guest: arg.guest(),
    state: arg.choice(['started', 'stopped', 'disabled', 'ignored']).optional(),
    restart: arg.integer({ min: 0, max: 10 }).optional(),
    relocate: arg.integer({ min: 0, max: 10 }).optional(),
    failback: failbackArgument,
    comment: arg.text().optional(),
    group: groupArgument,
  }),
  positionals: ['guest'],
  mainArguments: ['state', 'group'],
  text,
  phrases,
  examples,
  toExactArguments: chooseCommandToLeave,
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, services, signal } = context
    const [snapshot, drafts] = await Promise.all([readHa(proxmox, signal), services.drafts.list(cluster)])
    refuseWithoutQuorum(snapshot, cluster)

    const { sid, name, vmid, title, resource, guest } = findManaged(snapshot, args.guest, cluster)
    const hasRules = snapshot.rules !== undefined
    const groups = listGroups(snapshot, drafts)
    if (args.failback !== undefined && !hasRules) {
      const currentGroup = groups.find((group) => group.name === resource.group)
      refuseOwnFailback(currentGroup, { failback: args.failback })
    }

    // HA only accepts `disabled` for a guest in the `error` state.
    const hasError = isInError(snapshot, sid)
    if (hasError && args.state !== 'disabled') throw new UserError('ha-error-first', { name, guest: vmid })

    // Compute the guest's new settings and rule membership. `group:none` takes it out of its group.
    const groupName = readGroupArgument(groups, args.group)
    const changesGroup = groupName !== undefined
    const rule = isNone(groupName) ? undefined : groupName
    const ruleChanges = changesGroup ? joinNodeAffinity(snapshot, drafts, [sid], rule) : []

    const oldSettings = toResourceSettings(resource, hasRules)
    const newSettings = changeSettings(oldSettings, { ...args, group: hasRules ? undefined : groupName })
    const newGroup = groups.find((group) => group.name === rule)
    if (hasRules && changesGroup) {
      newSettings.failback = args.failback ?? failbackAfterJoining(resource, groups, newGroup)
    }

    // A node drain turns failback off temporarily and leaves a mark. If the user set `failback:` explicitly,
    // `reconcileDrainHolds` removes that mark.
    const idsWithExplicitFailback = args.failback === undefined ? [] : [sid]
    const requestedChanges: HaChange[] = [
      // Each change has an item's settings before (`was`) and after (`to`). A `resource` is a guest under HA.
      { what: 'resource', id: sid, was: oldSettings, to: newSettings },
      ...ruleChanges,
    ]
    const changes = withoutUnchanged(
      reconcileDrainHolds({ snapshot, groups }, requestedChanges, idsWithExplicitFailback),
    )
    if (changes.length === 0) throw new UserError('ha-nothing-to-change', { what: name }).withAlreadyDone()
    if (rule !== undefined) refuseConflicts(snapshot, changes, rule)

    const isDisarmed = disarmedState(snapshot) !== undefined
    const payload: HaConfigPayload = { changes, savedDrafts: draftsAfter(groups, changes) }
    // Make the job wait until the guest reaches the new state. While HA is disarmed (switched off), it wouldn't get
    // there.
    if (args.state !== undefined && !isDisarmed) payload.awaits = { sid, name, state: args.state }

    const warnings: string[] = []
    if (guest && newGroup && isStartedState(newSettings.state)) {
      const failback = newSettings.failback ?? !newGroup.nofailback
      warnings.push(...moveWarnings(snapshot, changes, { sid, node: guest.node, failback }, strings))
    }
    if (hasError) warnings.push(translate('out', { vmid }))
    if (isDisarmed) warnings.push(strings.ha.warnings.disarmed)

    const plan = planChanges(snapshot, changes, strings, warnings)
    plan.fields.push(...describeDrainEffects(snapshot, changes, await services.drains.list(cluster), strings))

    const jobPlan = planJob(haConfig.job(payload), {
      title: translate('title', { guest: title }),
      running: translate('running', { guest: title }),
      ...plan,
    })
    // Add warnings about the migrations that the changes will trigger, and about guests that couldn't fail over.
    return withHaStartGuard(context, changes, await withFailoverCheck(context, jobPlan))
  },
})

interface RequestedSettings {
  state?: ResourceSettings['state'] | undefined
  restart?: number | undefined
  relocate?: number | undefined
  failback?: boolean | undefined
  comment?: string | undefined
  /** Only used before Proxmox VE 9, where the group is a setting of the guest. */
  group?: string | undefined
}

/** Applies the requested settings to the current ones. The value `none` removes a comment or a group. */
function changeSettings(current: ResourceSettings, requested: RequestedSettings): ResourceSettings {
  const { state, restart, relocate, failback, comment, group } = requested
  return {
    state: state ?? current.state,
    maxRestart: restart ?? current.maxRestart,
    maxRelocate: relocate ?? current.maxRelocate,
    failback: failback ?? current.failback,
    comment: isNone(comment) ? undefined : (comment ?? current.comment),
    group: isNone(group) ? undefined : (group ?? current.group),
  }
}

const isNone = (text: string | undefined): boolean => text?.toLowerCase() === 'none'
