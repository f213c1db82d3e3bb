/**
 * Turns what people say about HA groups into exact commands.
 *
 * People tell the difference ("add pve3 to prod"), and `ha group set` takes the whole list of nodes. They also say "put db in prod"
 * whether or not HA manages db already, for which there are two commands.
 */

import type { Settle } from '../../core/command.ts'
import type { NamedGroup } from '../../core/conversation.ts'
import { formatRankedNodes, parseNodes } from './affinity.ts'

/** Turns `first:pve2` or `nodes:+pve3,-pve1` into the group's whole new list. */
export const settleNodes: Settle = (values, { inventory }) => {
  const group = inventory.groups?.find(({ name }) => name === values.name)
  const preferred = values.nodes?.includes(':') ? values.nodes : values.first && `${values.first}:1`
  if (group && preferred) return { values: { ...values, nodes: rankAbove(group, preferred) } }
  if (!/^[+-]/.test(values.nodes ?? '')) return { values }

  const { nodes: difference = '', ...others } = values
  const nodes = group ? applyDifference(group, difference.split(',')) : ''
  return { values: nodes === '' ? others : { ...others, nodes } }
}

/** The nodes that the person has not ranked stay in the group, below the others. */
function rankAbove({ nodes }: NamedGroup, preferred: string): string {
  const ranked = parseNodes(preferred) ?? []
  const rest = nodes.filter(({ node }) => !ranked.some((member) => member.node === node))
  const base = Math.max(0, ...rest.map(({ priority }) => priority))
  return formatRankedNodes([...ranked.map(({ node, priority }) => ({ node, priority: base + priority })), ...rest])
}

/** The other nodes keep their priorities, and a new one gets the lowest of them. */
function applyDifference({ nodes }: NamedGroup, changes: readonly string[]): string {
  const priority = nodes.length === 0 ? 0 : Math.min(...nodes.map((member) => member.priority))
  const kept = nodes.filter(({ node }) => !changes.includes(`-${node}`))
  const added = changes
    .filter((change) => change.startsWith('+') && !kept.some(({ node }) => change === `+${node}`))
    .map((change) => ({ node: change.slice(1), priority }))
  return formatRankedNodes([...kept, ...added])
}

/** Guests that HA manages already only change their group. */
export const settleJoiningGroup: Settle = (values, { guests }) => {
  const { group } = values
  if (group === undefined || guests.length === 0) return { values }

  const names = values.guest!.split(',')
  const unmanaged = names.filter((_, index) => guests[index]?.haState === undefined)
  if (unmanaged.length > 0) return { values: { ...values, guest: [...new Set([...unmanaged, ...names])].join() } }
  if (names.length === 1) return { path: 'ha set', values }
  return { path: 'ha group set', values: { name: group, guests: names.join() } }
}

/** "Take db out of office" must not take it out of another group, so it is then answered with the groups. */
export const settleLeavingGroup: Settle = (values, { inventory, guests: [guest] }) => {
  const group = inventory.groups?.find(({ name }) => name === values.from)
  const isElsewhere = guest && group && !group.sids.some((sid) => sid.endsWith(`:${guest.vmid}`))
  return isElsewhere ? { path: 'ha groups', values: {} } : { values }
}
