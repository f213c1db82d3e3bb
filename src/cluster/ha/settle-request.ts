/**
 * Turns what people say about HA groups into exact commands.
 *
 * People tell the difference ("add pve3 to prod"), and `ha group set` takes the whole list of nodes. They also say "put db in prod"
 * whether or not HA manages db already, for which there are two commands.
 */
import type { Settle } from '../../core/command.ts'
import { formatRankedNodes } from './affinity.ts'

/** `+pve3,-pve1` becomes the group's new list. The other nodes keep their priorities, and a new one gets the lowest of them. `first` gets the highest. */
export const settleNodes: Settle = (values, { inventory }) => {
  const group = inventory.groups?.find(({ name }) => name === values.name)
  if (group && values.first !== undefined) {
    const rest = group.nodes.filter(({ node }) => node !== values.first)
    const first = { node: values.first, priority: Math.max(0, ...rest.map(({ priority }) => priority)) + 1 }
    return { values: { ...values, nodes: formatRankedNodes([first, ...rest]) } }
  }
  if (!/^[+-]/.test(values.nodes ?? '')) return { values }

  const { nodes: difference = '', ...others } = values
  if (!group) return { values: others }

  const changes = difference.split(',')
  const priority = Math.min(...group.nodes.map((member) => member.priority))
  const kept = group.nodes.filter(({ node }) => !changes.includes(`-${node}`))
  const added = changes
    .filter((change) => change.startsWith('+') && !kept.some(({ node }) => change === `+${node}`))
    .map((change) => ({ node: change.slice(1), priority }))

  const nodes = formatRankedNodes([...kept, ...added])
  return { values: nodes === '' ? others : { ...others, nodes } }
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
