/**
 * Puts a lead at the top of a command's card: something that matters more than the answer itself, such as a power cut.
 *
 * A lead does not come from Proxmox. So it is also on the card that waits for a slow cluster, on the one that says that
 * the cluster does not answer, and on the question which of several clusters is meant.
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

export async function withLead(message: Message, order: Order, services: DispatchServices): Promise<Message> {
  const { lead } = services.catalogue.commandAt(order.path)
  return lead ? lead(message, { cluster: order.cluster, locale: order, services }) : message
}

/** Adds to the answer about an error the lead of each cluster that the line may mean, and that the person may ask about. */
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

/** The card belongs to no cluster, so a click adds none to its line. */
function nameClusterOnNewButtons(message: Message, before: Message, cluster: string): Message {
  if (!message.actions) return message

  const actions = message.actions.map((action) => {
    if (before.actions?.includes(action)) return action
    return { ...action, ...commandButton(`${action.line} cluster:${cluster}`, `${action.label}: ${cluster}`) }
  })
  return { ...message, actions }
}
