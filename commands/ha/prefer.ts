/**
 * The `ha prefer` command, which saves the nodes that guests should run on. For example, after
 * `ha prefer web pve1:2 pve2:1 guests:100`, HA runs VM 100 on pve1 while that node is online, and otherwise on pve2.
 *
 * The preference is saved as a node affinity rule, or as an HA group before Proxmox VE 9. The code tells the versions
 * apart by `snapshot.rules`, which only exists from version 9. workers/ha/ha-config.ts writes the changes.
 *
 * Proxmox doesn't accept a rule without guests. We store such a rule in Quorum as a draft, immediately and without a
 * job, until `ha add GUEST prefer:NAME` adds its first guest.
 */
import { z } from 'zod'
import {
  findNamedGuests,
  type HaSnapshot,
  parseRuleName,
  readHa,
  refuseWithoutQuorum,
  sidOf,
} from '../../src/cluster/guests/ha-state.ts'
import { formatRankedNodes, parseNodes, suggestRanking } from '../../src/cluster/ha/affinity.ts'
import {
  groupSettings,
  type HaChange,
  ruleSettings,
  toResourceSettings,
  withoutUnchanged,
} from '../../src/cluster/ha/changes.ts'
import { listClicks } from '../../src/cluster/ha/clicks.ts'
import { planChanges, refuseConflicts } from '../../src/cluster/ha/config-plan.ts'
import { shellCommand } from '../../src/cluster/ha/describe-changes.ts'
import { describeDrainEffects, reconcileDrainHolds } from '../../src/cluster/ha/drain/drain-holds.ts'
import { withFailoverCheck } from '../../src/cluster/ha/failover/check-change.ts'
import { draftsAfter, findStoredName, listGroups, requireResource } from '../../src/cluster/ha/groups.ts'
import { defineCommand, planAction, planJob } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { spellNodeName } from '../../src/core/guests/find.ts'
import { interpolate } from '../../src/core/language.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { anyNode } from '../../src/core/work/subjects.ts'
import haConfig from '../../workers/ha/ha-config.ts'
import { examples, text } from './prefer.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  subjects: { changes: ['group:{name}', 'ha'], uses: [anyNode] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [haConfig],
  args: z.object({
    name: arg.text(),
    order: arg.text(),
    guests: arg.text().optional(),
    strict: arg.boolean().optional(),
    failback: arg.boolean().optional(),
  }),
  positionals: ['name', 'order'],
  mainArguments: ['guests'],
  text,
  examples,
  checkValues({ args }) {
    const rule = parseRuleName(args.name)
    if (!parseNodes(args.order))
      throw new UserError('ha-bad-nodes', { given: args.order, rule, order: 'NODE:2 NODE:1' })
  },
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, services, signal, userError } = context
    const typedName = parseRuleName(args.name)
    const typedNodes = parseNodes(args.order)
    const snapshot = await readHa(proxmox, signal)
    // The upgrade to Proxmox VE 9 turns a group `web` into a rule `ha-group-web`, so accept either name.
    const rule = findStoredName(snapshot, typedName)
    if (!typedNodes)
      throw new UserError('ha-bad-nodes', { given: args.order, rule, order: suggestRanking(snapshot.nodes) })

    const nodes = typedNodes.map((ranked) => ({ ...ranked, node: spellNodeName(snapshot.nodes, ranked.node) }))
    refuseWithoutQuorum(snapshot, cluster)

    const { strict, failback } = args
    const isResourceAffinity = snapshot.rules?.some(
      (other) => other.rule === rule && other.type === 'resource-affinity',
    )
    if (isResourceAffinity) throw userError('is-a-bond', { rule })
    if (snapshot.rules && failback !== undefined) throw userError('failback-of-guest', { failback: String(failback) })

    // Compute the changes. A node drain turns failback off temporarily and leaves a mark. If the user set `failback:`
    // explicitly, `reconcileDrainHolds` removes this group's mark.
    const sids = args.guests === undefined ? [] : findNamedGuests(snapshot, args.guests, cluster).map(sidOf)
    const request = { rule, nodes, strict, failback, sids }
    const requestedChanges = snapshot.rules
      ? [computeRuleChange(snapshot, request)]
      : computeGroupChanges(snapshot, request)
    const idsWithExplicitFailback = failback === undefined ? [] : [rule]
    const changes = withoutUnchanged(
      reconcileDrainHolds({ snapshot, groups: [] }, requestedChanges, idsWithExplicitFailback),
    )
    if (changes.length === 0) throw new UserError('ha-nothing-to-change', { what: rule }).withAlreadyDone()

    // A rule without guests becomes a draft. Groups, before Proxmox VE 9, may be empty anyway.
    const isDraft = changes.some(({ what, to }) => what === 'rule' && to?.sids.length === 0)
    const mayBeEmpty = isDraft || !snapshot.rules
    refuseConflicts(snapshot, changes, rule, mayBeEmpty)

    const groups = listGroups(snapshot, await services.drafts.list(cluster))
    const savedDrafts = draftsAfter(groups, changes)
    const values = { rule, nodes: formatRankedNodes(nodes, ' ') }

    if (isDraft) {
      // A draft has no guests, so `--explain` shows the commands with a placeholder guest.
      const exampleChange = computeRuleChange(snapshot, { ...request, sids: ['vm:ID'] })
      return planAction({
        title: translate('title', values),
        fields: [],
        warnings: [translate('isDraft')],
        explain: { shell: [shellCommand(exampleChange)], clicks: listClicks([exampleChange], strings) },
        async act() {
          for (const draft of savedDrafts) await services.drafts.keep(cluster, draft)
          return { state: 'ok', title: translate('draftSaved', values), text: translate('draftNext', { rule }) }
        },
      })
    }

    const isEmptyGroup = !snapshot.rules && sids.length === 0 && snapshot.managed.every(({ group }) => group !== rule)
    const mayMoveGuests = !isEmptyGroup && failback !== false
    const plan = planChanges(snapshot, changes, strings, mayMoveGuests ? [translate('moves')] : [])
    plan.fields.push(...describeDrainEffects(snapshot, changes, await services.drains.list(cluster), strings))

    const { save, saving } = strings.ha.groups
    const jobPlan = planJob(haConfig.job({ changes, savedDrafts }), {
      title: snapshot.rules ? translate('title', values) : interpolate(save, { group: rule }),
      running: snapshot.rules ? translate('running', values) : interpolate(saving, { group: rule }),
      ...plan,
    })
    // Add warnings about the migrations that the changes will trigger, and about guests that couldn't fail over.
    return withFailoverCheck(context, jobPlan)
  },
})

/**
 * The requested changes to a rule or group. A setting that is `undefined` keeps its current value, and `sids` (HA IDs
 * such as `vm:100`) are added to the existing members.
 */
interface AffinityRequest {
  rule: string
  nodes: { node: string; priority: number }[]
  strict: boolean | undefined
  failback: boolean | undefined
  sids: string[]
}

/** Returns the change that creates or updates the node affinity rule, for Proxmox VE 9 and later. */
function computeRuleChange({ rules = [] }: HaSnapshot, { rule, nodes, strict, sids }: AffinityRequest): HaChange {
  const existingRule = rules.find((candidate) => candidate.rule === rule)
  const current = existingRule ? ruleSettings(existingRule) : null

  const currentSids = current?.sids ?? []
  const memberSids = [...new Set([...currentSids, ...sids])].sort()
  return {
    what: 'rule',
    id: rule,
    was: current,
    to: { kind: 'prefer', sids: memberSids, nodes, strict: strict ?? current?.strict ?? false },
  }
}

/** Returns the changes for versions before Proxmox VE 9: save the group first, and then assign each guest to it. */
function computeGroupChanges(snapshot: HaSnapshot, request: AffinityRequest): HaChange[] {
  const { rule, nodes, strict, failback, sids } = request
  const existingGroup = snapshot.groups?.find(({ group }) => group === rule)
  const current = existingGroup ? groupSettings(existingGroup) : null

  const failsBack = failback ?? !current?.nofailback
  const newSettings = { nodes, strict: strict ?? current?.strict ?? false, nofailback: !failsBack }
  const changes: HaChange[] = [{ what: 'group', id: rule, was: current, to: newSettings }]

  for (const sid of sids) {
    const settings = toResourceSettings(requireResource(snapshot, sid), false)
    changes.push({ what: 'resource', id: sid, was: settings, to: { ...settings, group: rule } })
  }

  return changes
}
