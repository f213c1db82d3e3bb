/**
 * Describes who may read a card in the web chat, where Quorum decides that for each message. In Slack and Discord,
 * every member of a channel reads its cards unless they have `onlyTo`.
 */
import type { Command } from '../command.ts'
import type { Audience } from '../message.ts'
import type { Order } from '../order.ts'
import { isRoleAtLeast, roleToRequest } from '../roles.ts'
import { findChangingArgument } from '../values/args.ts'

/** Returns the audience of the cards about an order or its job. */
export function audienceOf(order: Pick<Order, 'requester' | 'cluster' | 'everything' | 'within'>): Audience {
  const { requester: asker, cluster, everything, within } = order
  if (everything || cluster === '') return { asker }
  if (within === undefined) return { asker, cluster }

  const pools = [...within.guests.map(({ pool }) => pool), ...within.pools]
  // No role that is limited to pools covers a guest without a pool.
  return pools.every((pool) => pool !== undefined) ? { asker, cluster, pools } : { asker, cluster }
}

/** Returns whether a viewer is refused this command. */
export const needsMoreThanViewer = (command: Pick<Command, 'role' | 'alsoNeeds'>): boolean =>
  !isRoleAtLeast('viewer', roleToRequest(command))

/**
 * Returns whether a command's answers go only to the asker. An operator's command that is only for changes doesn't
 * qualify, because its answers, such as "already running", show nothing that a viewer couldn't read.
 */
export function answersPrivately(command: Pick<Command, 'role' | 'alsoNeeds' | 'risk' | 'args'>): boolean {
  const canRead = command.risk === 'reads' || findChangingArgument(command.args) !== undefined
  return canRead ? needsMoreThanViewer(command) : roleToRequest(command) === 'admin'
}
