/**
 * Follows a role request (see ask-for-role.ts) to its end, and shows each step wherever the request appears.
 *
 * A request is taken by a click on its button, or by somebody who types the same command. It then ends with that
 * user's order. If nobody takes it, it ends when it expires, its incident is resolved or its asker is removed. Taking
 * it and ending it untaken both claim the card, so only one of them happens.
 */
import { isOrderCardKey } from '../../core/cards/card-keys.ts'
import { type Card, CardStage, canEditUnasked } from '../../core/cards/outbox.ts'
import type { Identity } from '../../core/roles.ts'
import type { OwnJob } from '../../core/work/own-work.ts'
import { readArguments } from '../../syntax/parse.ts'
import type { DispatchServices } from '../events.ts'
import { tryReadLine } from '../read-order.ts'
import { readOutcome } from '../waiting/order-outcome.ts'
import { retireSlot } from './request-slots.ts'
import {
  awaitsTaker,
  describeRoleRequest,
  type RoleRequest,
  type RoleRequestEnd,
  roleRequestLifetimeMs,
} from './role-request-cards.ts'

const checkIntervalMs = 1000
/** Added to the stages of the asker's replies, so that a page's status can't replace the request's outcome there. */
const replyStageOffset = 1000

function getStage({ taker, end }: RoleRequest): number {
  if (end) return CardStage.final
  return taker ? CardStage.decided : CardStage.waiting
}

/** Stores the request on its card, and updates the other cards that show it. Safe to repeat. */
export async function showRoleRequest(
  card: Omit<Card, 'message' | 'stage'>,
  request: RoleRequest,
  services: DispatchServices,
): Promise<void> {
  const { outbox, pages, pendingOrders, now } = services
  const message = describeRoleRequest(request, card.language ?? 'en')
  // Schedule first, so that no request is left unwatched after a crash.
  await pendingOrders.reviews.schedule(card.key, now() + checkIntervalMs)
  if (!(await outbox.put({ ...card, message, roleRequest: request, stage: getStage(request) }))) return

  await showElsewhere(request, services)
  if (request.page !== undefined) await pages.followRoleRequest(request.page, card.key)
}

/** Tells the asker and the incident's thread that the request was taken or has ended. */
async function showElsewhere(request: RoleRequest, services: DispatchServices): Promise<void> {
  const { alerts, outbox } = services
  if (awaitsTaker(request)) return

  const stage = getStage(request)
  const replies = (await Promise.all(request.replies.map((key) => outbox.find(key)))).filter(
    (card) => card !== undefined,
  )
  for (const reply of replies) {
    // If an edit would arrive as a new message, only the outcome is worth one.
    if (!request.end && !canEditUnasked(reply)) continue
    const message = describeRoleRequest(request, reply.language ?? 'en')
    await outbox.put({ ...reply, message, stage: replyStageOffset + stage })
  }

  if (request.incident === undefined) return
  await alerts?.showInThread(request.incident, {
    key: request.card,
    stage,
    write: (language) => describeRoleRequest(request, language),
    shownOn: replies.filter(({ onlyTo }) => onlyTo === undefined),
  })
}

/** Moves a request on if its time is up, somebody has run its command, or the taker's order has ended. */
export async function reviewRoleRequest(key: string, services: DispatchServices): Promise<void> {
  const { outbox, pages, pendingOrders, now } = services
  const card = await outbox.find(key)
  const request = card?.roleRequest
  if (!card || !request) return

  // This is the last review. It completes the other cards, in case we crashed while ending the request.
  if (request.end) {
    await showElsewhere(request, services)
    if (request.page !== undefined) await pages.followRoleRequest(request.page, key)
    return
  }

  await pendingOrders.reviews.schedule(key, now() + checkIntervalMs)
  if (request.taker) {
    const end = await readTakersResult(request.taker.card, services)
    if (end) await finish(card, { ...request, end }, services)
    return
  }

  const job = await findTypedJob(card, request, services)
  if (job && (await services.conversations.claim(key, job.id))) {
    const taker = { name: services.access.nameOf(job.requester), card: job.card }
    return showRoleRequest(card, { ...request, taker }, services)
  }

  const end = await findReasonToEnd(request, services)
  if (end) await endRoleRequest(card, end, services)
}

/** Ends a request that nobody has taken. Returns `false` if somebody is just taking it. */
export async function endRoleRequest(card: Card, end: RoleRequestEnd, services: DispatchServices): Promise<boolean> {
  if (!card.roleRequest || !(await services.conversations.claim(card.key, 'end'))) return false

  await finish(card, { ...card.roleRequest, end }, services)
  return true
}

async function finish(card: Card, request: RoleRequest, services: DispatchServices): Promise<void> {
  await retireSlot(card.key, services)
  await showRoleRequest(card, request, services)
}

async function findReasonToEnd(request: RoleRequest, services: DispatchServices): Promise<RoleRequestEnd | undefined> {
  if (services.now() > request.askedAtMs + roleRequestLifetimeMs) return 'expired'
  if (request.incident === undefined) return undefined

  const incident = await services.incidents.get(request.incident)
  return incident?.state === 'resolved' ? 'resolved' : undefined
}

/** Returns how the taker's order ended, or `undefined` if it hasn't. */
async function readTakersResult(key: string, services: DispatchServices): Promise<RoleRequestEnd | undefined> {
  const { state } = await readOutcome(key, services)
  if (state === 'open') return undefined
  if (state !== 'done') return state === 'refused' ? 'failed' : state

  // A scheduled job counts as done too, so go by what the order's card says.
  const shownState = (await services.outbox.find(key))?.message.state
  if (shownState === 'queued' || shownState === 'running' || shownState === 'waiting') return undefined
  return shownState === 'ok' || shownState === 'warning' || shownState === 'failed' ? shownState : 'answered'
}

/** Returns a job for the requested command that somebody has ordered since, without pressing the request's button. */
async function findTypedJob(
  { cluster }: Card,
  { line, askedAtMs }: RoleRequest,
  { catalogue, work }: DispatchServices,
): Promise<OwnJob | undefined> {
  const parsed = tryReadLine(line, catalogue)
  if (!parsed || cluster === undefined) return undefined

  const wanted = Object.entries(readArguments(parsed.rest, parsed.entry.command).given.values)
  // A guest may be given by VMID in the request and by name in the job.
  const hasValue = ({ values, subjects }: OwnJob, [name, value]: [string, string]): boolean =>
    values[name] === value || (name === 'guest' && subjects.changes.includes(`guest:${value.toLowerCase()}`))
  const isSameCommand = (job: OwnJob): boolean =>
    job.path === parsed.entry.path &&
    Object.keys(job.values).length === wanted.length &&
    wanted.every((argument) => hasValue(job, argument))

  return (await work.listCurrent(cluster)).find((job) => job.createdAt >= askedAtMs && isSameCommand(job))
}

/** Returns the card of a user's request for this command line, unless it has ended. */
export async function findOpenRoleRequest(
  asker: Identity,
  line: string,
  services: DispatchServices,
): Promise<Card | undefined> {
  const { access, outbox, pendingOrders } = services
  const keys = (await pendingOrders.reviews.list()).filter((key) => !isOrderCardKey(key))

  for (const key of keys) {
    const request = (await outbox.find(key))?.roleRequest
    if (request?.line !== line || request.end || !access.samePerson(request.asker, asker)) continue

    // The request may be over without the loop having noticed yet.
    await reviewRoleRequest(key, services)
    const card = await outbox.find(key)
    if (!card?.roleRequest?.end) return card
  }
  return undefined
}
