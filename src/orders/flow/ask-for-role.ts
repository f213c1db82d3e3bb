/**
 * Lets a user who lacks the role for a command ask users who have it.
 *
 * We add a button such as "Ask an admin" to the `not-allowed` error. It posts the rejected command in a channel and
 * mentions the role's holders. That request has a button which runs the command as if the user who clicks it had typed
 * it. So the asker gains no permissions, and a risky change still needs its confirmation and approvals.
 *
 * During an incident, the "Ask" button also pages one holder of the role. page-for-role.ts decides when and whom.
 * role-request.ts follows a request to its end.
 */

import { answerCardKey, originalCard } from '../../core/cards/card-keys.ts'
import { joinFirstNames } from '../../core/cards/name-list.ts'
import type { Card } from '../../core/cards/outbox.ts'
import { directTargetOf, isDirectMessage, type Speaker } from '../../core/direct-messages.ts'
import { Unavailable, UserError } from '../../core/errors.ts'
import { readButtonTimestamp } from '../../core/guests/guest-identity.ts'
import { defineTexts, interpolate, type Locale } from '../../core/language.ts'
import type { Action, ActionId, Message, Target } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import { any, type Identity, roles, roleToRequest } from '../../core/roles.ts'
import { assignArguments } from '../../syntax/parse.ts'
import { unwrapLine } from '../../syntax/pasted.ts'
import { isComplete } from '../../syntax/repair-hint.ts'
import type { Conversation } from '../alerts.ts'
import { chooseCluster, takesCommands } from '../choose-cluster.ts'
import type { CardClicks, Click, DispatchServices, TypedLine } from '../events.ts'
import { canMention } from '../notify.ts'
import { findImpliedIncident, readLine, readOrder } from '../read-order.ts'
import { formatFormLine } from '../request.ts'
import { toCommandScope } from '../rights.ts'
import { executeLine, executeOrder } from './execute.ts'
import { askLabels, findRolePage, type RolePage, toAskAction, type Wish } from './page-for-role.ts'
import { reserveRequest } from './request-slots.ts'
import { findOpenRoleRequest, reviewRoleRequest, showRoleRequest } from './role-request.ts'
import { describeRoleRequest, type RoleRequest, takeAction } from './role-request-cards.ts'

const texts = defineTexts({
  en: {
    here: 'Your request for {who} goes to this channel',
    elsewhere: 'Your request for {who} goes to {channel}',
    direct: 'Your request goes to {who} as a direct message',
    repeated: 'You have already asked for this, so nobody is asked again',
    urgent: 'If it is urgent, call them too.',
    silent: 'It notifies nobody. If it is urgent, call them too.',
    pageReason: 'Please run: {line}',
    notPaged: 'No page was sent to {person}, who may have been paged too often just now. If it is urgent, call them.',
  },
  es: {
    here: 'Tu solicitud para {who} va a este canal',
    elsewhere: 'Tu solicitud para {who} va a {channel}',
    direct: 'Tu solicitud va a {who} como mensaje directo',
    repeated: 'Ya pediste esto, así que no se vuelve a pedir',
    urgent: 'Si es urgente, llama también por teléfono.',
    silent: 'No genera ninguna notificación. Si es urgente, llama también por teléfono.',
    pageReason: 'Por favor, ejecuta: {line}',
    notPaged:
      'No se avisó a {person}, que quizá acaba de recibir demasiados avisos. Si es urgente, llama por teléfono.',
  },
})

/** The longest command that can be requested. We never truncate it, so that nobody runs a part they haven't seen. */
const maxLineLength = 300
/** How many of the role's holders a request lists by name. */
const maxNamedCount = 3
/** How much of the command a page quotes, since the page's whole reason is limited to 300 characters. */
const maxPagedLineLength = 120

/** The message or click that was rejected. For a click, `thread` is the key of the card with the button. */
interface Attempt extends Conversation {
  line: string
  action?: ActionId
  locale: Locale
}

type Refusal = Pick<Card, 'message' | 'cluster' | 'seenAtSeconds'>

/**
 * Adds the "Ask" button to the card of a `not-allowed` error. Returns the card unchanged for other errors, or if there
 * is nobody to ask.
 */
export async function withAskButton(
  refusal: Refusal,
  error: UserError | Unavailable,
  attempt: Attempt,
  services: DispatchServices,
): Promise<Refusal> {
  // `services.student` is only set in a student's lab, where there is no such button.
  if (!(error instanceof UserError) || error.code !== 'not-allowed' || services.student) return refusal

  const wish = await bestEffort(buildRoleRequest(error, attempt, services), 'only a button is lost')
  const audience = wish && (await bestEffort(findAudience(wish, attempt, services), 'only a button is lost'))
  if (!wish || !audience) return refusal

  const { action, thread = '', locale } = attempt
  const { line, cluster, role } = wish
  const labels = askLabels[locale.language]
  const label = labels[role]
  // If a click was rejected, reuse its card's timestamp, so that the request refers to the same guests.
  const clickedCard = action && (await services.outbox.find(thread))
  // Without `offeredTo`, a chat would hide the button from everybody who lacks the role of its command.
  const offeredTo = { user: attempt.identity }
  const button: Action = { id: toAskAction(role), label, line, style: 'primary', offeredTo }
  const message: Message = { ...refusal.message, actions: [button] }

  const page = await bestEffort(findRolePage(wish, attempt, services), 'only a remark is lost')
  if (page) message.text ??= interpolate(labels.pages, { ask: label, person: services.access.nameOf(page.person) })
  return { message, cluster, seenAtSeconds: clickedCard?.seenAtSeconds }
}

/**
 * Works out the command, cluster and role to request. Returns `undefined` if the command is incomplete, can't be shown
 * in full, or has no definite cluster although it needs one.
 */
async function buildRoleRequest(
  error: UserError,
  attempt: Attempt,
  services: DispatchServices,
): Promise<Wish | undefined> {
  const { catalogue, clusterNames } = services
  const line = await findRefusedLine(attempt, services)
  if (line === undefined || !canShowWhole(line) || !isComplete(line, catalogue)) return undefined

  const { entry, rest } = readLine(line, catalogue)
  const { command } = entry
  const given = assignArguments(rest, command)
  const cluster = await chooseCluster(given.cluster, attempt, services)
  if (cluster === undefined && command.scope === 'cluster') return undefined

  // The request may be posted elsewhere, so spell out the incident and cluster that the thread and channel implied.
  const words = [line]
  const incident = await findImpliedIncident(command, given.values, attempt, services)
  if (incident !== undefined) words.push(`incident:${incident}`)
  if (cluster !== undefined && given.cluster === undefined && clusterNames.length > 1) words.push(`cluster:${cluster}`)

  // Use the higher of the two roles. A card may have rejected the click before the command's stricter role was checked.
  const role = roles.findLast((candidate) => candidate === error.values.needs || candidate === roleToRequest(command))
  return role && { line: words.join(' '), cluster, role }
}

/** Returns the command line equivalent to the rejected message or click, or `undefined` if it can't be requested. */
async function findRefusedLine(
  { line, action, thread: card = '' }: Attempt,
  { jobs, pendingOrders }: DispatchServices,
): Promise<string | undefined> {
  // Strip the leading slash, since Discord slash commands arrive as `/vm start`.
  if (action === undefined) return unwrapLine(line).replace(/^\//, '')

  // Skip cards that are already waiting for someone with the role. Running their command would duplicate the order.
  if (action === takeAction || (await pendingOrders.find(originalCard(card)))) return undefined
  // If `line` is just the action's name, such as `retry` on a job's card, build the matching `job` command.
  if (line !== action) return line

  const job = await jobs.ofCard(originalCard(card))
  return job && `job ${action} ${job.id}`
}

/** Returns whether a command line can be shown verbatim: not too long, and without invisible characters. */
const canShowWhole = (line: string): boolean => line.length <= maxLineLength && !/\p{C}/u.test(line)

/** Where a request is posted, and the accounts that have the role there. */
interface Audience {
  kind: 'here' | 'elsewhere' | 'direct'
  target: Target
  accounts: Identity[]
}

/**
 * Finds the first place in which someone has the role. Tries the asker's channel, then the cluster's channels, then a
 * direct message.
 */
async function findAudience(wish: Wish, asker: Speaker, services: DispatchServices): Promise<Audience | undefined> {
  const { access, catalogue, channels, pages } = services
  const { line, role, cluster = '' } = wish
  const { command } = readLine(line, catalogue).entry
  const listHolders = (target: Target): string[] =>
    access.whoMay(role, toCommandScope(command, cluster, target), asker.identity)

  // A user without a role writes in no channel, so we don't post their request anywhere.
  if ((await access.grantsOf(asker.identity)).length === 0) return undefined

  const hasRoleHere = await access.may(asker.identity, 'viewer', { channel: asker.target, cluster: any, pools: any })
  const targets = hasRoleHere && !isDirectMessage(asker) ? [asker.target] : []
  targets.push(...channels.posts(cluster))

  for (const target of targets) {
    const [platform] = target.split(':')
    const accounts = [...new Set(listHolders(target).flatMap((who) => access.accountsOf(who)))].filter((account) =>
      account.startsWith(`${platform}:`),
    )
    if (accounts.length === 0 || !takesCommands({ identity: asker.identity, target }, services)) continue
    return { kind: target === asker.target ? 'here' : 'elsewhere', target, accounts }
  }

  // No channel has a holder of the role, so look for a person who has it in their own direct messages.
  for (const account of access.people.flatMap(({ name }) => pages.reachOf(name).accounts)) {
    if (access.samePerson(account, asker.identity)) continue
    const target = directTargetOf(account)
    const hasRole = await access.may(account, role, toCommandScope(command, cluster, target))
    if (hasRole) return { kind: 'direct', target, accounts: [account] }
  }
  return undefined
}

/**
 * Returns the handler for the "Ask" button on an error or the "Run" button on a request. The command line always comes
 * from the stored card, never from the click.
 */
export const askClicks: CardClicks = async (clicked, locale, services) => {
  const role = roles.find((candidate) => toAskAction(candidate) === clicked.action)
  if (role === undefined && clicked.action !== takeAction) return undefined

  const card = await services.outbox.find(clicked.card)
  const line = card?.message.actions?.find(({ id }) => id === clicked.action)?.line
  if (!card || line === undefined) return undefined

  if (role) {
    const take = () => postRequest(card, { line, role, cluster: card.cluster }, clicked, locale, services)
    return { line, isRepeatable: true, take }
  }

  // A page carries the button too, so go on to the request's own card.
  const request = card.roleRequest
  if (!request) return undefined
  const take = () => runRequestedCommand(request.card, clicked, locale, services)
  return { line, isRepeatable: true, take }
}

/**
 * Posts the request and, during an incident, pages a holder of the role.
 *
 * If we page someone, the reply to the asker is the page's card, which tracks its delivery. Otherwise the reply says
 * where the request is going. It doesn't claim that it has arrived, because the outbox delivers it later.
 */
async function postRequest(
  refusal: Card,
  wish: Wish,
  clicked: Click,
  locale: Locale,
  services: DispatchServices,
): Promise<void> {
  const { access, alerts, conversations } = services
  const { line } = wish
  const { identity, event } = clicked
  if (refusal.onlyTo !== undefined && !access.samePerson(identity, refusal.onlyTo))
    throw new UserError('not-yours', { who: access.nameOf(refusal.onlyTo), line })

  const conversation = { identity, target: refusal.target, thread: refusal.thread }
  const audience = await findAudience(wish, conversation, services)
  if (!audience) throw new UserError('nothing-waits')

  // `claim` is true only for the first click, and for its redeliveries, so a repeated request isn't posted again.
  const labels = texts[locale.language]
  const openCard = await findOpenRoleRequest(identity, line, services)
  const key = openCard?.key ?? (await reserveRequest(identity, line, services))
  const isNew = await conversations.claim(`${key}.asked`, event)
  // Page at most once per request. A request from before the incident can still page once.
  const page = openCard?.roleRequest?.taker ? undefined : await findRolePage(wish, conversation, services)
  const mustPage = page !== undefined && (await conversations.claim(`${key}.paged`, event))
  if (!isNew && !mustPage)
    return answerAsker({ title: labels.repeated, state: 'info', text: labels.urgent }, refusal, clicked, services)

  const card = openCard ?? (await draftRequestCard({ key, wish, audience, refusal }, clicked, locale, services))
  const replyKey = answerCardKey(clicked, services)
  const draft = card.roleRequest!
  const request: RoleRequest = {
    ...draft,
    replies: [...new Set([...draft.replies, replyKey])],
    incident: page?.incident ?? draft.incident ?? (await alerts?.incidentOfThread(conversation)),
    // A page has the key of the reply that shows its status.
    page: mustPage ? replyKey : draft.page,
  }
  await showRoleRequest(card, request, services)

  // Reply to the asker, or send the page, whose card is then the reply.
  const title = interpolate(labels[audience.kind], { who: request.who, channel: audience.target })
  if (!mustPage) {
    const text = card.mentions?.length ? labels.urgent : labels.silent
    return answerAsker({ title, state: 'info', text }, refusal, clicked, services)
  }

  const shortLine = line.length > maxPagedLineLength ? `${line.slice(0, maxPagedLineLength)}…` : line
  try {
    await sendPage(
      { ...page, text: interpolate(labels.pageReason, { line: shortLine }) },
      refusal,
      clicked,
      locale,
      services,
    )
    await services.pages.followRoleRequest(replyKey, key)
  } catch (error) {
    if (!(error instanceof UserError)) throw error
    const text = interpolate(labels.notPaged, { person: access.nameOf(page.person) })
    await answerAsker({ title, state: 'warning', text }, refusal, clicked, services)
  }
}

/** Builds the card of a new request, which mentions those who are asked. */
async function draftRequestCard(
  { key, wish, audience, refusal }: { key: string; wish: Wish; audience: Audience; refusal: Card },
  { identity: asker }: Click,
  { language }: Locale,
  { access, clusters, now }: DispatchServices,
): Promise<Omit<Card, 'message' | 'stage'>> {
  const { line, role, cluster } = wish
  const { target, accounts } = audience
  const names = accounts.map((account) => access.nameOf(account))
  const who = joinFirstNames(names, language, maxNamedCount)
  const askerName = access.nameOf(asker)
  const roleRequest: RoleRequest = { card: key, line, role, asker, askerName, who, askedAtMs: now(), replies: [] }

  const message = describeRoleRequest(roleRequest, language)
  const seenAtSeconds =
    refusal.seenAtSeconds ?? (await readButtonTimestamp(message, () => clusters.withoutNames(cluster ?? '')))
  const mentions = accounts.filter((account) => canMention(account, target))
  return { key, target, language, mentions, cluster, seenAtSeconds, roleRequest, audience: { cluster, asker } }
}

/** Runs the `page` command as the asker, so that its role check, rate limits and audit trail apply. */
async function sendPage(
  { person, incident, text }: RolePage & { text: string },
  { target, thread, cluster }: Card,
  { event, identity, locales }: Click,
  locale: Locale,
  services: DispatchServices,
): Promise<void> {
  const line = formatFormLine({ path: 'page', values: { person, text, incident } })
  const namesCluster = cluster && services.clusterNames.length > 1
  const typed: TypedLine = {
    event,
    identity,
    target,
    locales,
    text: namesCluster ? `${line} cluster:${cluster}` : line,
  }
  if (thread !== undefined) typed.thread = thread
  await executeOrder(await readOrder(typed, locale, services), services)
}

/** Replies to the "Ask" click with a message addressed only to the asker. */
async function answerAsker(message: Message, refusal: Card, clicked: Click, services: DispatchServices): Promise<void> {
  await services.outbox.put({
    ...refusal,
    key: answerCardKey(clicked, services),
    message,
    onlyTo: clicked.identity,
  })
}

/**
 * Runs a requested command as the user who clicked "Run". Several users may have been asked, so only the first click
 * takes effect. A second click must not add another 10 GB to a disk, for example.
 */
async function runRequestedCommand(
  key: string,
  clicked: Click,
  locale: Locale,
  services: DispatchServices,
): Promise<void> {
  const { access, conversations, outbox } = services
  // The request may be over without the loop having noticed yet.
  await reviewRoleRequest(key, services)
  const card = await outbox.find(key)
  const request = card?.roleRequest
  if (!card || !request) throw new UserError('nothing-waits')

  const { line } = request
  // Check the role before claiming the request, so that a user without the role can't block those who have it.
  await readOrder({ ...clicked, text: line }, locale, services)
  if (!(await conversations.claim(card.key, clicked.event))) throw new UserError('nothing-waits')

  try {
    await executeLine(line, clicked, locale, services, card.seenAtSeconds)
  } catch (error) {
    // Release the claim unless we lost Redis. In that case the job may have been queued, and the click is redelivered.
    const isUncertain = error instanceof Unavailable && error.code === 'redis-gone'
    if (!isUncertain) await conversations.release(card.key)
    throw error
  }

  const taker = { name: access.nameOf(clicked.identity), card: answerCardKey(clicked, services) }
  await showRoleRequest(card, { ...request, taker }, services)
}
