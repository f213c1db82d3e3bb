/**
 * Decides which replies begin with a notice about the UPS (a "lead"), because that is more urgent than their content.
 * power-lead.ts writes the notices.
 *
 * Leads don't depend on Proxmox, so we also show them while waiting for a slow cluster, on the error for an unreachable
 * cluster, and on the question of which cluster the user meant.
 */
import { commandButton, type Message } from '../../../core/message.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { Order } from '../../../core/order.ts'
import type { DispatchServices } from '../../../orders/events.ts'
import type { FailedLine, Reply } from '../../../orders/middleware.ts'
import { buildOrder } from '../../../orders/read-order.ts'
import { type Lead, leadWithCountdown, leadWithPowerCut, leadWithUps } from './power-lead.ts'

export const leadsByCommand: ReadonlyMap<string, Lead> = new Map([
  ['status', leadWithUps],
  ['down', leadWithUps],
  ['health', leadWithUps],
  ['why', leadWithPowerCut],
  // `ups` describes the battery itself, and only lacks the deadline and the Abort button.
  ['ups', leadWithCountdown],
])

/** Returns the message with the lead of the order's command, or unchanged if that command has none. */
export async function addLead(message: Message, order: Order, services: DispatchServices): Promise<Message> {
  const lead = leadsByCommand.get(order.path)
  return lead ? lead(message, { cluster: order.cluster, locale: order, services }) : message
}

/**
 * Adds leads to an error reply. If the user didn't specify which cluster they meant, adds the lead of every cluster on
 * which they may run the command.
 */
export async function addLeadsToError(reply: Reply, failed: FailedLine, services: DispatchServices): Promise<Reply> {
  const { typed, parsed } = failed.line
  if (!parsed.entry || !leadsByCommand.has(parsed.entry.path)) return reply

  const findOrderOn = (cluster: string | undefined): Promise<Order | undefined> => {
    const given = cluster === undefined ? parsed.given : { ...parsed.given, cluster }
    const order = buildOrder({ typed, parsed: { ...parsed, given } }, failed.locale, services)
    return bestEffort(order, 'somebody who may not ask learns nothing')
  }

  async function addOwnLead(): Promise<Reply> {
    const order = await findOrderOn(undefined)
    if (!order) return reply
    return { ...reply, message: await addLead(reply.message, order, services), cluster: order.cluster }
  }

  async function addEveryLead(): Promise<Reply> {
    let { message } = reply
    for (const cluster of services.clusterNames) {
      const order = await findOrderOn(cluster)
      if (order) message = nameClusterOnNewButtons(await addLead(message, order, services), message, cluster)
    }
    return { ...reply, message }
  }

  const withLeads = failed.error.code === 'which-cluster' ? addEveryLead() : addOwnLead()
  return bestEffort(withLeads, 'the error must be answered, and is not green', reply)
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
