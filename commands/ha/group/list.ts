/**
 * The `ha group list` command, which lists the HA groups with their nodes and guests, and then the rules that keep
 * guests together or apart. It warns about conflicts, and about rules that Proxmox doesn't apply.
 */
import { z } from 'zod'
import type { HaSnapshot } from '../../../src/cluster/guests/ha-state.ts'
import { toAffinities } from '../../../src/cluster/ha/affinity.ts'
import { describeConflict, findConflicts } from '../../../src/cluster/ha/conflicts.ts'
import { type DrainHold, describeDrainHolds, listDrainHolds } from '../../../src/cluster/ha/drain/drain-holds.ts'
import { describeGroupNodes, HaGroups, nameGuests } from '../../../src/cluster/ha/group-plans.ts'
import type { NodeGroup } from '../../../src/cluster/ha/groups.ts'
import { warnOfUnknownKeys } from '../../../src/cluster/ha/rule-meaning.ts'
import { type Answer, answer, defineCommand, type PlanContext } from '../../../src/core/command.ts'
import { hasSecondNode } from '../../../src/core/evidence/second-node.ts'
import { interpolate } from '../../../src/core/language.ts'
import { type Action, type Field, formButton } from '../../../src/core/message.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import type { Strings } from '../../../src/core/ports.ts'
import { isRoleAtLeast } from '../../../src/core/roles.ts'
import { tableOf } from '../../../src/core/table.ts'
import { examples, text } from './list.text.ts'

type Context = PlanContext<unknown, typeof text.en>

/** How many groups can have a "Change" button of their own, so that the card has at most four buttons. */
const maxGroupButtons = 2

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

    const { labels } = strings.ha
    const rules = toAffinities(snapshot).resourceAffinities

    const count = groups.length + rules.length
    const title = translate(rules.length > 0 ? 'titleWithRules' : 'title', { cluster, count })
    if (count === 0 && !hasSecondNode(snapshot.nodes)) return answer({ title, text: strings.ha.onlyNode })

    const card: Answer = { title }
    if (isRoleAtLeast(caller.role, 'operator')) card.actions = listButtons(context, groups)
    if (count === 0) {
      return answer({ ...card, text: translate('none', { nodes: snapshot.nodes.map(({ name }) => name).join(',') }) })
    }

    // Find where `node drain` has temporarily turned failback off, ignoring nodes that are no longer in the cluster.
    const holds = listDrainHolds(snapshot).filter(({ node }) => snapshot.nodes.some(({ name }) => name === node))
    const groupRows = groups.map((group) => [
      group.name,
      describeGroupNodes(group, strings),
      group.strict ? strings.common.yes : strings.common.no,
      buildFailbackCell(snapshot, group, holds, strings),
      nameGuests(snapshot, group.sids) || strings.common.none,
    ])
    const ruleRows = rules.map(({ name, kind, sids }) => [name, labels[kind], '', '', nameGuests(snapshot, sids)])
    const columns = [strings.labels.name, labels.nodes, labels.restricted, labels.failback, labels.guests]

    const warnings = listWarnings(context, snapshot)
    return answer({
      ...card,
      state: warnings.length > 0 ? 'warning' : 'info',
      fields: [...warnings, ...describeDrainHolds(snapshot, strings)],
      table: tableOf(columns, [...groupRows, ...ruleRows]),
    })
  },
})

/** Returns the buttons that open the forms for groups. The first is highlighted. */
function listButtons({ translate }: Context, groups: readonly NodeGroup[]): Action[] {
  const create = formButton('ha group create', translate('create'))
  const [only, second] = groups
  if (!only) return [{ ...create, style: 'primary' }, formButton('ha add', translate('add'))]

  const changeButtons =
    groups.length > maxGroupButtons
      ? [formButton('ha group set', translate('changeAny'))]
      : groups.map(({ name }) => formButton(`ha group set name:${name}`, translate('change', { name })))
  const add = second
    ? formButton('ha add', translate('add'))
    : formButton(`ha add group:${only.name}`, translate('addTo', { name: only.name }))
  return [...changeButtons, add, create].with(0, { ...changeButtons[0]!, style: 'primary' })
}

function listWarnings({ translate, strings }: Context, snapshot: HaSnapshot): Field[] {
  const { rules = [] } = snapshot
  const warnings: string[] = []
  for (const { rule, disabled, errors } of rules) {
    const raw = Object.values(errors).flat().join('; ')
    if (raw !== '') warnings.push(translate('ignored', { rule, raw }))
    else if (disabled) warnings.push(translate('disabled', { rule }))
  }

  // Before Proxmox VE 9, a group without guests is valid, so it doesn't count as a conflict.
  const hasNativeGroups = snapshot.groups !== undefined
  const nodes = snapshot.nodes.map(({ name }) => name)
  const managed = snapshot.managed.map(({ sid }) => sid)
  const context = { nodes, managed, mayBeEmpty: hasNativeGroups, hasNativeGroups }
  for (const conflict of findConflicts(toAffinities(snapshot), context))
    warnings.push(describeConflict(conflict, strings))

  return [...warnings.map((value) => ({ name: strings.common.warning, value })), ...warnOfUnknownKeys(rules, strings)]
}

/** Builds the failback cell, which also mentions any drained node that caused the setting. */
function buildFailbackCell(
  snapshot: HaSnapshot,
  group: NodeGroup,
  holds: readonly DrainHold[],
  strings: Strings,
): string {
  const setting = describeFailback(snapshot, group, strings)
  // A drain turns failback off on the group before Proxmox VE 9, and on each guest since then, so look for both.
  const ids = new Set([group.name, ...group.sids])
  const nodes = new Set(holds.filter(({ id }) => ids.has(id)).map(({ node }) => node))
  if (nodes.size === 0) return setting

  return interpolate(strings.ha.drains.cell, { setting, nodes: [...nodes].join(', ') })
}

/**
 * Returns "yes" or "no" for the failback column. On Proxmox VE 9 each guest has its own setting, so if they differ,
 * this names the guests without failback.
 */
function describeFailback(snapshot: HaSnapshot, { sids, nofailback }: NodeGroup, { common, ha }: Strings): string {
  if (!snapshot.rules || sids.length === 0) return nofailback ? common.no : common.yes

  const withoutFailback = snapshot.managed.filter(({ sid, failback }) => sids.includes(sid) && !failback)
  if (withoutFailback.length === 0) return common.yes
  if (withoutFailback.length === sids.length) return common.no
  return interpolate(ha.groups.allExcept, { nodes: withoutFailback.map(({ sid }) => sid).join(', ') })
}
