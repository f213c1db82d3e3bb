/**
 * The `ha group list` command, which lists the HA groups with their nodes and guests. It uses the columns of Proxmox's
 * own group list on every version, including Proxmox VE 9, where the groups are node affinity rules.
 */
import { z } from 'zod'
import type { HaSnapshot } from '../../../src/cluster/guests/ha-state.ts'
import { type DrainHold, describeDrainHolds, listDrainHolds } from '../../../src/cluster/ha/drain/drain-holds.ts'
import { describeGroupNodes, HaGroups, nameGuests } from '../../../src/cluster/ha/group-plans.ts'
import type { NodeGroup } from '../../../src/cluster/ha/groups.ts'
import { warnOfUnknownKeys } from '../../../src/cluster/ha/rule-meaning.ts'
import { rowButtons } from '../../../src/core/cards/row-buttons.ts'
import { type Answer, answer, defineCommand } from '../../../src/core/command.ts'
import { hasSecondNode } from '../../../src/core/evidence/second-node.ts'
import { interpolate } from '../../../src/core/language.ts'
import { formButton } from '../../../src/core/message.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import type { Strings } from '../../../src/core/ports.ts'
import { isRoleAtLeast } from '../../../src/core/roles.ts'
import { tableOf } from '../../../src/core/table.ts'
import { examples, text } from './list.text.ts'

/**
 * How many groups get a "Change" button, given that Slack and Discord only show ten buttons. Each group needs its own,
 * because the form can only show a group's current nodes if the button specifies the group.
 */
const maxGroupButtons = 8

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes],
  args: z.object({}),
  text,
  examples,
  async plan(context) {
    const { translate, cluster, caller, strings } = context
    const { snapshot, groups } = await HaGroups.read(context)

    const title = translate('title', { cluster, count: groups.length })
    if (groups.length === 0 && !hasSecondNode(snapshot.nodes)) return answer({ title, text: strings.ha.onlyNode })

    const card: Answer = { title }
    if (isRoleAtLeast(caller.role, 'operator')) {
      const changeButtons = groups
        .slice(0, maxGroupButtons)
        .map(({ name }) => formButton(`ha group set name:${name}`, translate('change', { name })))
      // One "Add a guest" button per group, or a single general one if there are no groups or too many.
      const addButtons = rowButtons(
        groups.map(({ name }) => ({ line: `ha add group:${name}`, label: translate('addTo', { name }) })),
        { line: 'ha add', label: translate('add') },
      )
      card.actions = [...changeButtons, ...addButtons, formButton('ha group create', translate('create'))]
    }
    if (groups.length === 0) {
      return answer({ ...card, text: translate('none', { nodes: snapshot.nodes.map(({ name }) => name).join(',') }) })
    }

    const nodeRules = (snapshot.rules ?? []).filter(({ type }) => type === 'node-affinity')
    const inactiveRules = nodeRules.filter(({ disabled, errors }) => disabled || Object.keys(errors).length > 0)
    const warnings = [
      ...inactiveRules.map(({ rule }) => ({
        name: strings.common.warning,
        value: translate('inactive', { group: rule }),
      })),
      ...warnOfUnknownKeys(nodeRules, strings),
    ]

    const { labels } = strings.ha
    // Find where `node drain` has temporarily turned failback off, ignoring nodes that are no longer in the cluster.
    const holds = listDrainHolds(snapshot).filter(({ node }) => snapshot.nodes.some(({ name }) => name === node))
    const rows = groups.map((group) => [
      group.name,
      describeGroupNodes(group, strings),
      group.strict ? strings.common.yes : strings.common.no,
      buildNofailbackCell(snapshot, group, holds, strings),
      nameGuests(snapshot, group.sids) || strings.common.none,
    ])

    return answer({
      ...card,
      state: warnings.length > 0 ? 'warning' : 'info',
      fields: [...warnings, ...describeDrainHolds(snapshot, strings)],
      table: tableOf([labels.group, labels.nodes, 'restricted', 'nofailback', labels.guests], rows),
    })
  },
})

/** Builds the `nofailback` cell, which also mentions any drained node that caused the setting. */
function buildNofailbackCell(
  snapshot: HaSnapshot,
  group: NodeGroup,
  holds: readonly DrainHold[],
  strings: Strings,
): string {
  const setting = describeNofailback(snapshot, group, strings)
  // A drain turns failback off on the group before Proxmox VE 9, and on each guest since then, so look for both.
  const ids = new Set([group.name, ...group.sids])
  const nodes = new Set(holds.filter(({ id }) => ids.has(id)).map(({ node }) => node))
  if (nodes.size === 0) return setting

  return interpolate(strings.ha.drains.cell, { setting, nodes: [...nodes].join(', ') })
}

/**
 * Returns "yes" or "no" for the `nofailback` column. On Proxmox VE 9 each guest has its own setting, so if they differ,
 * this lists the guests without failback instead.
 */
function describeNofailback(snapshot: HaSnapshot, { sids, nofailback }: NodeGroup, strings: Strings): string {
  if (!snapshot.rules || sids.length === 0) return nofailback ? strings.common.yes : strings.common.no

  const withoutFailback = snapshot.managed.filter(({ sid, failback }) => sids.includes(sid) && !failback)
  if (withoutFailback.length === sids.length) return strings.common.yes
  return withoutFailback.map(({ sid }) => sid).join(', ') || strings.common.no
}
