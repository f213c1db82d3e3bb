/**
 * Decides who reads the reply to a command, on all chat platforms.
 *
 * A change is shown to the channel. An answer is too, unless it needs more than the role viewer or the asker has no
 * role there. In the web chat, a card's `audience` also keeps it from roles that don't cover what it is about.
 */

import { answersPrivately, audienceOf, needsMoreThanViewer } from '../core/cards/audience.ts'
import { type Card, CardStage } from '../core/cards/outbox.ts'
import type { Plan } from '../core/command.ts'
import { isDirectMessage } from '../core/direct-messages.ts'
import type { Audience } from '../core/message.ts'
import { bestEffort } from '../core/observed.ts'
import type { Order } from '../core/order.ts'
import { any, type Identity } from '../core/roles.ts'
import type { DispatchServices } from './events.ts'
import { requesterRights } from './rights.ts'

/** Returns whether the result of a plan goes only to the requester. */
export function isPrivateResult(order: Order, plan: Plan, { catalogue }: Pick<DispatchServices, 'catalogue'>): boolean {
  const command = catalogue.commandAt(order.path)
  if (plan.kind === 'answer') return plan.answer.isPrivate === true || answersPrivately(command)
  if (order.explain) return needsMoreThanViewer(command)
  if (plan.kind === 'action' && plan.isPrivate) return true

  const onlyReads = (plan.risk ?? command.risk) === 'reads'
  return onlyReads && needsMoreThanViewer(command)
}

/** Returns the audience of an order's own card. */
export function findAudience(order: Order, { catalogue }: Pick<DispatchServices, 'catalogue'>): Audience {
  // A command that needs no cluster, such as `job list`, can show any cluster that the requester may see.
  const isAboutOneCluster = (catalogue.get(order.path)?.command.scope ?? 'cluster') === 'cluster'
  return isAboutOneCluster ? audienceOf(order) : { asker: order.requester }
}

/** Like `findAudience`, but a list that was limited to the requester's pools is for everybody who has those pools. */
export async function findAnswerAudience(order: Order, services: DispatchServices): Promise<Audience> {
  const audience = findAudience(order, services)
  const isList = services.catalogue.commandAt(order.path).pools === 'shown'
  if (!isList || audience.cluster === undefined || !services.access.knowsPools) return audience

  return { ...audience, pools: (await requesterRights(order, services)).pools }
}

/**
 * Stores a reply that a user without a role can cause, such as a refusal or the answer to `help`. Such a user writes in
 * no channel, so only they see it. Returns `false` if a later state of the card is already stored.
 */
export async function putReply(card: Card, asker: Identity, services: ReplyServices): Promise<boolean> {
  const { outbox } = services
  if (isDirectMessage({ identity: asker, target: card.target })) return outbox.put(card)
  if (await bestEffort(hasRoleIn(card, asker, services), 'the reply is then private')) return outbox.put(card)

  // Skip a progress note, because Slack couldn't replace a private note with the answer.
  if (card.stage === CardStage.interim) return true
  return outbox.put({ ...card, onlyTo: asker, isConfidential: true })
}

export type ReplyServices = Pick<DispatchServices, 'outbox' | 'access' | 'teaching'>

/** Returns whether the user has any role in the card's channel. For the `class` commands, teaching counts as one. */
async function hasRoleIn({ target }: Card, identity: Identity, { access, teaching }: ReplyServices): Promise<boolean> {
  if (await access.may(identity, 'viewer', { channel: target, cluster: any, pools: any })) return true
  return (await teaching?.isTeacher(identity)) === true
}
