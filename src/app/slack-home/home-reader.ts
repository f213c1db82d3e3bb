/**
 * Collects what a user sees in the Home tab of Quorum's Slack app: the status of each cluster, the open incidents, and
 * the requests (orders) that are waiting for this user's confirmation or approval.
 *
 * The tab has no permission rules of its own. Instead we act as if the user had typed `status` or clicked a request's
 * button, run the same checks, and leave out whatever is rejected. For the status, the user has the same rights as in a
 * direct message.
 */
import { AnswerCache } from '../../chat/answer-cache.ts'
import type { GetCardStyle } from '../../chat/cards.ts'
import type { HomeContent, HomeEntry, ReadHome } from '../../chat/slack/home.ts'
import { translate } from '../../chat/texts.ts'
import type { PendingOrder } from '../../core/cards/pending-order.ts'
import { isDirectMessage } from '../../core/direct-messages.ts'
import { Unavailable, UserError } from '../../core/errors.ts'
import { interpolate, type Locale } from '../../core/language.ts'
import type { Message, Target } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Order } from '../../core/order.ts'
import type { Identity } from '../../core/roles.ts'
import { timestampMarkup } from '../../core/time.ts'
import { scanKeys } from '../../engine/store/scan.ts'
import { describeState, isOffOnPurpose } from '../../features/incidents/cards/incident-card.ts'
import { createRenderContext } from '../../features/incidents/cards/incident-lines.ts'
import { incidentTitle } from '../../features/incidents/cards/incident-title.ts'
import { cardKey } from '../../features/incidents/cards/post-incident.ts'
import { buildShutdownNotice, isNoAnswer } from '../../features/power/planned-outage.ts'
import { listRequestsInOtherChannels } from '../../orders/approvals.ts'
import { knownClusters } from '../../orders/choose-cluster.ts'
import type { Click, DispatchServices } from '../../orders/events.ts'
import { checkDecider } from '../../orders/flow/deciders.ts'
import { finishReply } from '../../orders/middleware.ts'
import { shortTitle } from '../../orders/order-card.ts'
import { planOrder } from '../../orders/planning.ts'
import { readLocale, readOrder } from '../../orders/read-order.ts'
import { requesterRights } from '../../orders/rights.ts'
import { withCache } from '../../proxmox/cache.ts'
import { waitLimitsMs } from '../../proxmox/http/time-limits.ts'
import { errorMessage } from '../../syntax/error-message.ts'
import type { Runtime } from '../runtime.ts'

/** How long a cluster's status is cached for each language and role, so that more viewers don't mean more requests. */
const statusFreshMs = 15_000

interface Viewer extends Locale {
  identity: Identity
}

interface Status {
  message: Message
  readAt: number
}

const isInSlack = (target: Target): boolean => target.startsWith('slack:')

/** Returns the promise's result, or `undefined` if it rejects with a `UserError`. Other errors are rethrown. */
async function unlessRefused<T>(work: Promise<T>): Promise<T | undefined> {
  try {
    return await work
  } catch (error) {
    if (error instanceof UserError) return undefined
    throw error
  }
}

export class HomeReader {
  readonly #services: DispatchServices
  /** The services with cached Proxmox clients. Checking a role that is limited to pools has to query the cluster. */
  readonly #cachedServices: DispatchServices
  readonly #runtime: Runtime
  readonly #getCardStyle: GetCardStyle
  readonly #statuses: AnswerCache<Status>

  constructor(services: DispatchServices, runtime: Runtime, getCardStyle: GetCardStyle) {
    const { clusters, now, report } = services
    const caching = { maxAgeMs: statusFreshMs, staleAfterMs: waitLimitsMs.routine, now }

    this.#services = services
    this.#cachedServices = { ...services, clusters: clusters.decorate((proxmox) => withCache(proxmox, caching)) }
    this.#runtime = runtime
    this.#getCardStyle = getCardStyle
    this.#statuses = new AnswerCache({
      freshMs: statusFreshMs,
      now,
      onError: (error) => report(error, { view: 'home' }),
    })
  }

  read: ReadHome = async ({ identity, locales }) => {
    const services = this.#services
    // A target equal to the user's own identity stands for a direct message with them.
    const locale = await readLocale({ identity, target: identity, locales }, services)
    const style = this.#getCardStyle({ target: identity, language: locale.language })
    const updated = timestampMarkup(services.now(), locale)

    try {
      const clusters = await knownClusters({ identity, target: identity }, services)
      if (clusters.length === 0) return { look: style, updated, content: 'no-role' }

      const { content, readAt } = await this.#readContent(clusters, { identity, ...locale })
      return { look: style, updated: timestampMarkup(readAt, locale), content }
    } catch (error) {
      services.report(error, { view: 'home' })
      return { look: style, updated, content: 'unreadable' }
    }
  }

  async #readContent(names: readonly string[], person: Viewer): Promise<{ content: HomeContent; readAt: number }> {
    const statuses = await Promise.all(names.map((name) => this.#readStatus(name, person)))
    const clusters = names.flatMap((name, index) => (statuses[index] ? { name, status: statuses[index].message } : []))
    // The tab's timestamp is that of its oldest status.
    const readAt = Math.min(this.#services.now(), ...statuses.flatMap((status) => status?.readAt ?? []))

    const content: HomeContent = { clusters, waiting: await this.#readWaiting(person) }
    if (clusters.length > 0) content.incidents = await this.#readIncidents(clusters, person)
    return { content, readAt }
  }

  /** Returns the output of `status` for the cluster, or `undefined` if this user may not run that command. */
  async #readStatus(cluster: string, { identity, ...locale }: Viewer): Promise<Status | undefined> {
    const services = this.#services
    const typedCommand = { event: 'home', identity, target: identity, text: `status cluster:${cluster}`, locales: [] }
    const order = await unlessRefused(readOrder(typedCommand, locale, services))
    if (!order) return undefined

    // Add urgent notices (`finishReply`) after the cache, so that a power cut shows up immediately.
    const status = await this.#readCachedStatus(order, locale)
    return { ...status, message: await finishReply(status.message, order, services) }
  }

  /**
   * Returns the status from the cache or the cluster. If the cluster doesn't respond in time, returns a notice that it
   * has been shut down on purpose or, failing that, a message that it isn't responding.
   */
  async #readCachedStatus(order: Order, locale: Locale): Promise<Status> {
    const services = this.#services
    const { cluster } = order
    // The output depends on the user's rights, so only users with the same rights and locale share a cache entry.
    const rights = await requesterRights(order, services)
    const key = JSON.stringify([cluster, locale, rights])
    const statusPromise = this.#statuses.get(key, () => this.#runStatusCommand(order))
    const status = await bestEffort(
      services.clusters.withoutNames(cluster).pace.within('routine', () => statusPromise),
      'the tab says that the cluster does not answer',
    )
    if (status && !isNoAnswer(status.message.error?.code)) return status

    const outage = await buildShutdownNotice(services.power, cluster, locale)
    if (outage) return { message: outage, readAt: services.now() }

    const title = interpolate(translate('clusterSilent', [locale.language]), { name: cluster })
    return status ?? { message: { title, state: 'stale' }, readAt: services.now() }
  }

  /**
   * Runs the `status` command. A failure is returned as an error message, so that it is cached like a normal result.
   */
  async #runStatusCommand(order: Order): Promise<Status> {
    const services = this.#services
    const readAt = services.now()
    try {
      const plan = await planOrder(order, services)
      if (plan.kind !== 'answer') throw new Error(`${order.path} has planned a change`)
      return { message: { state: 'info', ...plan.answer }, readAt }
    } catch (thrown) {
      const isExpected = thrown instanceof UserError || thrown instanceof Unavailable
      const known = isExpected ? thrown : services.explain(thrown)
      const error = known ?? new UserError('internal', { incident: services.report(thrown, { view: 'home' }) })
      const title = interpolate(translate('clusterUnreadable', [order.language]), { name: order.cluster })
      const context = { title, command: order.path, line: order.line }
      return { message: errorMessage(services.strings[order.language], undefined, error, context), readAt }
    }
  }

  /** Lists the clusters' open incidents, each with the location of its Slack message if the user may see one. */
  async #readIncidents(clusters: HomeContent['clusters'], person: Viewer): Promise<HomeEntry[]> {
    const { incidents, strings, access, channels } = this.#services
    const context = createRenderContext(strings, access, person)
    const entries: HomeEntry[] = []

    for (const { name: cluster } of clusters) {
      // Find a Slack channel of this cluster in which the user has at least the viewer role.
      const channel = await findAsync(channels.posts(cluster).filter(isInSlack), (channel) =>
        access.may(person.identity, 'viewer', { cluster, channel }),
      )
      for (const incident of await incidents.list({ cluster, live: true })) {
        const card = channel === undefined ? undefined : await this.#runtime.cards.get(cardKey(incident.id, channel))
        const text = [cluster, describeState(incident, context), timestampMarkup(Date.parse(incident.openedAt), person)]
        const state = card?.message.state ?? (isOffOnPurpose(incident) ? 'info' : 'warning')
        entries.push({
          message: {
            ...card?.message,
            title: incidentTitle(incident, context),
            state,
            incidentState: incident.state,
            text: text.join(' · '),
          },
          posted: card?.posted,
        })
      }
    }
    return entries
  }

  /** Lists the requests that this user can confirm or approve, starting with the one that expires first. */
  async #readWaiting(person: Viewer): Promise<HomeEntry[]> {
    const { requestRedis, prefix } = this.#runtime
    const { pendingOrders, catalogue, now } = this.#services
    const openOrders: PendingOrder[] = []

    for await (const { id } of scanKeys(requestRedis, `${prefix}:pending:`, 'hash')) {
      const pending = await pendingOrders.find(id)
      if (!pending || pending.kind === 'form' || pending.expiresAt < now()) continue
      if (catalogue.get(pending.order.path)) openOrders.push(pending)
    }

    openOrders.sort((a, b) => a.expiresAt - b.expiresAt)
    const entries = await Promise.all(openOrders.map((pending) => this.#describeWaiting(pending, person)))
    return entries.filter((entry) => entry !== undefined)
  }

  /**
   * Returns the entry for a pending request, or `undefined` if this user can't decide on it or has already approved it.
   */
  async #describeWaiting(pending: PendingOrder, person: Viewer): Promise<HomeEntry | undefined> {
    const { access } = this.#services
    const { order, kind, solo, approvedBy, expiresAt } = pending
    const { identity, language } = person
    // With `solo`, nobody else could approve, so the requester confirms a second time instead.
    const action = kind === 'approve' && !solo ? 'approve' : 'confirm'
    if (approvedBy.some((approver) => access.samePerson(approver, identity))) return undefined

    // Simulates a click on the button in `target`, and returns whether it would be accepted.
    const mayDecideIn = async (target: Target): Promise<boolean> => {
      const click: Click = { event: 'home', identity, target, card: order.card, action, locales: [] }
      const checking = checkDecider(click, pending, language, this.#cachedServices)
      return (await unlessRefused(checking.then(() => true))) === true
    }
    // We can only link to a message that is in Slack, and not in another user's direct messages.
    const isReachable = ({ target, requester }: Order): boolean =>
      isInSlack(target) && (requester === identity || !isDirectMessage({ identity: requester, target }))

    // An approval request is also copied to the cluster's other channels. Find a Slack message on which this user may
    // click. Without one, we still list the request if their role in a direct message allows the decision.
    const shownOrders =
      action === 'approve' ? [order, ...listRequestsInOtherChannels(pending, this.#services)] : [order]
    const slackOrder = await findAsync(shownOrders.filter(isReachable), ({ target }) => mayDecideIn(target))
    if (!slackOrder && !(await mayDecideIn(identity))) return undefined

    const card = await this.#runtime.cards.get((slackOrder ?? order).card)
    // The stored title is in one language only. If that isn't the user's language, show the command line instead.
    const title = card?.language === language ? card.message.title : shortTitle(order.line)
    const values = {
      who: card?.message.request?.by ?? access.nameOf(order.requester),
      time: timestampMarkup(expiresAt, person),
    }
    const sentences = [
      interpolate(translate(action === 'approve' ? 'awaitsApproval' : 'awaitsConfirmation', [language]), values),
    ]
    if (!slackOrder) sentences.push(translate('cardElsewhere', [language]))
    return { message: { title, state: 'waiting', text: sentences.join(' ') }, posted: slackOrder && card?.posted }
  }
}

async function findAsync<T>(items: readonly T[], isWanted: (item: T) => Promise<boolean>): Promise<T | undefined> {
  for (const item of items) if (await isWanted(item)) return item
  return undefined
}
