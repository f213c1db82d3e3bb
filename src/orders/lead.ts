/**
 * Adds a command's lead to its card. The lead is a notice that is more urgent than the command's result, such as a
 * power outage.
 *
 * Leads don't depend on Proxmox, so we also show them while waiting for a slow cluster, on the error for an unreachable
 * cluster, and on the question of which cluster the user meant.
 */
import type { Card } from '../core/cards/outbox.ts'
import { UserError } from '../core/errors.ts'
import type { Locale } from '../core/language.ts'
import { commandButton, type Message } from '../core/message.ts'
import { bestEffort } from '../core/observed.ts'
import type { Order } from '../core/order.ts'
import type { DispatchServices, TypedLine } from './events.ts'
import { readOrder } from './read-order.ts'

type Answer = Pick<Card, 'message' | 'cluster'>

/** Returns the message with the command's lead added, or unchanged if the command defines no `lead`. */
export async function withLead(message: Message, order: Order, services: DispatchServices): Promise<Message> {
  const { lead } = services.catalogue.commandAt(order.path)
  return lead ? lead(message, { cluster: order.cluster, locale: order, services }) : message
}

/**
 * Adds leads to an error reply. If the user didn't specify which cluster they meant, adds the lead of every cluster on
 * which they may run the command.
 */
export async function withLeadsOnError(
  answer: Answer,
  { typed, locale, error }: { typed: TypedLine; locale: Locale; error: Error },
  services: DispatchServices,
): Promise<Answer> {
  const tryOrder = (text: string): Promise<Order | undefined> =>
    bestEffort(readOrder({ ...typed, text }, locale, services), 'somebody who may not ask learns nothing')

  const lacksCluster = error instanceof UserError && error.code === 'which-cluster'
  if (!lacksCluster) {
    const order = await tryOrder(typed.text)
    if (!order) return answer
    return { message: await withLead(answer.message, order, services), cluster: order.cluster }
  }

  let { message } = answer
  for (const cluster of services.clusterNames) {
    const order = await tryOrder(`${typed.text} cluster:${cluster}`)
    if (order) message = nameClusterOnNewButtons(await withLead(message, order, services), message, cluster)
  }
  return { message }
}

/**
 * Appends the cluster to the command line and label of each button that wasn't in `before`. The card doesn't belong to
 * any cluster, so a click wouldn't supply one.
 */
function nameClusterOnNewButtons(message: Message, before: Message, cluster: string): Message {
  if (!message.actions) return message

  const actions = message.actions.map((action) => {
    if (before.actions?.includes(action)) return action
    return { ...action, ...commandButton(`${action.line} cluster:${cluster}`, `${action.label}: ${cluster}`) }
  })
  return { ...message, actions }
}
