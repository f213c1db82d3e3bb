/**
 * Turns free-text requests about HA groups into exact commands. Each function receives the values that were
 * extracted from a sentence, and returns the final arguments, plus a `path` if another command should handle them.
 *
 * For example, users say "add pve3 to prod", but `ha group set` takes the complete list of nodes. They also say "put db
 * in prod" whether or not HA already manages db, although those two cases need different commands.
 */

import type { ToExactArguments } from '../../core/command.ts'
import type { NamedGroup } from '../../core/conversation.ts'
import { formatRankedNodes, parseNodes } from './affinity.ts'

/** Expands `first:pve2` (prefer pve2) or `nodes:+pve3,-pve1` (add pve3, remove pve1) to the complete node list. */
export const toCompleteNodeList: ToExactArguments = (values, { inventory }) => {
  const group = inventory.groups?.find(({ name }) => name === values.name)
  // A list with priorities, such as `pve2:1`, also names nodes to prefer.
  const preferred = values.nodes?.includes(':') ? values.nodes : values.first && `${values.first}:1`
  if (group && preferred) return { values: { ...values, nodes: rankAbove(group, preferred) } }
  if (!/^[+-]/.test(values.nodes ?? '')) return { values }

  const { nodes: difference = '', ...others } = values
  const nodes = group ? applyDifference(group, difference.split(',')) : ''
  // If the group is unknown or no node would remain, drop the `nodes` argument.
  return { values: nodes === '' ? others : { ...others, nodes } }
}

/**
 * Puts the preferred nodes above the group's other nodes, which stay. With `pve2:1`, `pve1:2,pve2:1` becomes
 * `pve2:3,pve1:2`.
 */
function rankAbove({ nodes }: NamedGroup, preferred: string): string {
  const ranked = parseNodes(preferred) ?? []
  const rest = nodes.filter(({ node }) => !ranked.some((member) => member.node === node))
  const base = Math.max(0, ...rest.map(({ priority }) => priority))
  return formatRankedNodes([...ranked.map(({ node, priority }) => ({ node, priority: base + priority })), ...rest])
}

/** Applies `+node` and `-node` changes. Existing nodes keep their priority, and a new node gets the group's lowest. */
function applyDifference({ nodes }: NamedGroup, changes: readonly string[]): string {
  const priority = nodes.length === 0 ? 0 : Math.min(...nodes.map((member) => member.priority))
  const kept = nodes.filter(({ node }) => !changes.includes(`-${node}`))
  const added = changes
    .filter((change) => change.startsWith('+') && !kept.some(({ node }) => change === `+${node}`))
    .map((change) => ({ node: change.slice(1), priority }))
  return formatRankedNodes([...kept, ...added])
}

/**
 * Picks the command for "put db in prod". `ha add` is only needed if a guest isn't under HA yet. Otherwise we just
 * change the group, with `ha set` for one guest and `ha group set` for several.
 */
export const chooseCommandToJoin: ToExactArguments = (values, { guests }) => {
  const { group } = values
  if (group === undefined || guests.length === 0) return { values }

  const names = values.guest!.split(',')
  // `guests` holds the guests that `names` refer to, in the same order.
  const unmanaged = names.filter((_, index) => guests[index]?.haState === undefined)
  // List the unmanaged guests first.
  if (unmanaged.length > 0) return { values: { ...values, guest: [...new Set([...unmanaged, ...names])].join() } }
  if (names.length === 1) return { path: 'ha set', values }
  return { path: 'ha group set', values: { name: group, guests: names.join() } }
}

/**
 * Handles "take db out of office". If db isn't in that group, lists the groups instead of removing it from another one.
 */
export const chooseCommandToLeave: ToExactArguments = (values, { inventory, guests: [guest] }) => {
  const group = inventory.groups?.find(({ name }) => name === values.from)
  const isElsewhere = guest && group && !group.sids.some((sid) => sid.endsWith(`:${guest.vmid}`))
  return isElsewhere ? { path: 'ha groups', values: {} } : { values }
}
