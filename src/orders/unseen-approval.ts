/**
 * Rejects a request that needs approval if only its requester can see it.
 *
 * This happens, for example, in a direct message when the cluster has no channel to which the request could be copied.
 * Without this check, the request would wait unnoticed until it expired.
 */
import { CardStage } from '../core/cards/outbox.ts'
import { defineTexts } from '../core/language.ts'
import { bestEffort } from '../core/observed.ts'
import { approvalsNeeded, mayDecideAlone } from './approvals.ts'
import type { DispatchServices } from './events.ts'
import { showChange } from './order-card.ts'
import { auditOrder, planOrder } from './planning.ts'

const code = 'approval-unseen'

const texts = defineTexts({
  en: {
    says: 'Another person must approve this, but nobody else can see the request here. Nothing was done.',
    hint: 'Send the command again in a channel that Quorum has joined.',
  },
  es: {
    says: 'Otra persona debe aprobar esto, pero nadie más puede ver la solicitud aquí. No se hizo nada.',
    hint: 'Envía el comando de nuevo en un canal del que Quorum sea miembro.',
  },
})

/**
 * Rejects the pending order on a card if it needs an approval that wouldn't be requested in any other channel. Call
 * this for cards that only the requester can see.
 * @returns whether the order was rejected
 */
export async function refuseUnseenApproval(card: string, services: DispatchServices): Promise<boolean> {
  const pending = await services.pendingOrders.find(card)
  if (!pending || pending.kind === 'form') return false

  const { order } = pending
  const hasOtherChannel = services.channels.posts(order.cluster).some((channel) => channel !== order.target)
  if (hasOtherChannel || mayDecideAlone(order, services)) return false

  // If planning fails, leave the question open. The next click on the card plans again and reports the error.
  const plan = await bestEffort(planOrder(order, services), 'the question stays open')
  if (!plan || plan.kind === 'answer') return false
  if (approvalsNeeded(order, plan, services) === 0) return false

  const wasStillWaiting = await services.pendingOrders.remove(pending)
  if (!wasStillWaiting) return false

  const error = { code, ...texts[order.language] }
  await showChange(order, { title: plan.title, state: 'refused', error }, CardStage.decided, services)
  await auditOrder('refused', order, services, { result: code })
  return true
}
