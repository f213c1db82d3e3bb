/**
 * The periodic check that acts on temporary guests and snapshots, such as a VM that was created with `for:3d`.
 *
 * Shortly before a guest expires, we ask in the channel where it was requested whether it is still needed. If nobody
 * answers, we shut it down on behalf of the user who set the date. For an expired snapshot we only ask, once a week.
 * Nothing is ever deleted.
 *
 * Redis only holds reminders. The authoritative date is in the description on Proxmox, where an admin may have changed
 * it, so we compare the two first. A reminder is updated only after its chat message or job has been stored. After a
 * crash in between, we store that again under the same key, so no duplicate results.
 */

import { audienceOf } from '../../../core/cards/audience.ts'
import { orderCardKey } from '../../../core/cards/card-keys.ts'
import { CardStage } from '../../../core/cards/outbox.ts'
import { UserError } from '../../../core/errors.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { isSameGuestSince, readVmidEvents } from '../../../core/guests/guest-history.ts'
import { readButtonTimestamp } from '../../../core/guests/guest-identity.ts'
import { interpolate } from '../../../core/language.ts'
import { commandButton, type Message } from '../../../core/message.ts'
import type { Order } from '../../../core/order.ts'
import { requestEach } from '../../../core/parallel.ts'
import { timestampMarkup } from '../../../core/time.ts'
import { carryOutPlan } from '../../../orders/carry-out.ts'
import type { DispatchServices } from '../../../orders/events.ts'
import { planOrder } from '../../../orders/planning.ts'
import { locateOrder, requireRequesterRole } from '../../../orders/rights.ts'
import type { Clusters } from '../../../proxmox/port.ts'
import { toMessageError } from '../../../syntax/error-message.ts'
import { isOwnGuest } from '../../hosts/own-place.ts'
import { guestTitle, lockedCodes } from '../guest.ts'
import { guestButton } from '../guest-job.ts'
import { filterText, joinGuestNames } from '../selection.ts'
import { readGuestSnapshot } from '../snapshots/snapshots.ts'
import { parseExpiry } from './expiry.ts'
import { type ExpiryStore, noticeSeconds, type ScheduledExpiry } from './expiry-store.ts'

/** The most guests that one message can ask about, because all their VMIDs must fit into a button's command. */
const guestsPerQuestion = 150
const askAgainSeconds = 7 * 86_400
/** If a shutdown is overdue by this much, we announce it again instead of carrying it out. */
const maxDelaySeconds = 3600

/**
 * Handles every reminder that is due. All workers can safely run this at the same time, because the keys of the
 * resulting messages and jobs are derived from the reminder, so each is only created once.
 * @param nowSeconds the current Unix time
 */
export async function checkExpiries(
  store: ExpiryStore,
  services: DispatchServices,
  clusters: Pick<Clusters, 'get'>,
  nowSeconds: number,
): Promise<void> {
  const due = (await store.list()).filter(
    ({ dueAt, order }) => dueAt <= nowSeconds && services.clusterNames.includes(order.cluster),
  )

  const errors: unknown[] = []
  // Handle the reminders of each original command together. `order.card`, the key of its chat message, identifies it.
  for (const card of new Set(due.map(({ order }) => order.card))) {
    try {
      const dueForCard = due.filter(({ order }) => order.card === card)
      const expiries = await dropOutdated(dueForCard, store, clusters)

      const isReadyToShutDown = ({ next, dueAt }: ScheduledExpiry) =>
        next === 'shut-down' && nowSeconds - dueAt < maxDelaySeconds
      const toAskAbout = expiries.filter((expiry) => !isReadyToShutDown(expiry))
      while (toAskAbout.length > 0)
        await askWhetherToKeep(toAskAbout.splice(0, guestsPerQuestion), store, services, nowSeconds)
      for (const expiry of expiries.filter(isReadyToShutDown)) await shutDown(expiry, store, services)
    } catch (error) {
      // Ignore expected errors, such as an unreachable cluster. The next check tries again.
      if (!services.explain(error)) errors.push(error)
    }
  }
  if (errors.length > 0) throw errors[0]
}

/**
 * Returns the reminders that are still valid, and deletes those whose guest was removed or replaced or whose date on
 * Proxmox has changed. Reminders for guests on offline nodes are neither returned nor deleted, so they are retried
 * later.
 */
async function dropOutdated(expiries: ScheduledExpiry[], store: ExpiryStore, clusters: Pick<Clusters, 'get'>) {
  const proxmox = clusters.get(expiries[0]!.order.cluster)
  const { guests, nodes } = await proxmox.resources()

  const online = new Set(listUpNodes(nodes))
  const reachable = guests.filter(
    ({ vmid, node }) => online.has(node) && expiries.some((expiry) => expiry.vmid === vmid),
  )
  const reachableVmids = reachable.map(({ vmid }) => vmid)
  // A VMID can be reused, so fetch each one's history to check that it still refers to the same guest.
  const eventsByVmid = await readVmidEvents(proxmox, { guests, nodes }, reachableVmids)

  const valid = await requestEach(expiries, async (expiry) => {
    // Without `seenAtSeconds`, only the date in the description tells whether this is still the same guest.
    const { vmid, snapshot, at, seenAtSeconds = Number.POSITIVE_INFINITY } = expiry
    const guest = guests.find((candidate) => candidate.vmid === vmid)
    if (guest && !online.has(guest.node)) return []

    if (guest?.kind === expiry.kind && isSameGuestSince(eventsByVmid.get(vmid)!, seenAtSeconds)) {
      const guestOrSnapshot = await (snapshot === undefined
        ? proxmox.guestConfig(guest)
        : readGuestSnapshot(proxmox, guest, snapshot))
      if (parseExpiry(guestOrSnapshot?.description) === at) return [{ ...expiry, name: guest.name }]
    }

    await store.remove(expiry)
    return []
  })
  return valid.flat()
}

/**
 * Posts one message with "keep" buttons for all these reminders, which come from the same command, and reschedules
 * them.
 */
async function askWhetherToKeep(
  expiries: ScheduledExpiry[],
  store: ExpiryStore,
  services: DispatchServices,
  nowSeconds: number,
) {
  const [first] = expiries
  if (!first) return

  const { snapshot, order } = first
  const strings = services.strings[order.language]
  const { expiry: texts } = strings.guests

  // Select the guests by VMID, because their tags and nodes may have changed since the original command.
  const selector = filterText({ pool: first.pool, vmids: expiries.map(({ vmid }) => vmid).join() })
  const isSingle = expiries.length === 1
  const subject = isSingle ? first.vmid : selector
  const guest = isSingle ? guestTitle(first) : joinGuestNames(expiries, strings)

  const keepCommand = `vm keep ${subject}${snapshot === undefined ? '' : ` snapshot:${snapshot}`}`
  const actions = [
    commandButton(`${keepCommand} for:7d`, texts.keepWeek),
    commandButton(keepCommand, texts.keepForever),
  ]

  if (snapshot === undefined) {
    // Give users at least half the usual notice, even if we are asking late because no worker was running.
    const dueAt = Math.max(first.at, Math.ceil(nowSeconds + noticeSeconds(first) / 2))
    let text = interpolate(texts.guestText, { time: timestampMarkup(dueAt * 1000, order) })
    // Add a warning if Quorum itself runs in one of these guests.
    const quorumGuest = expiries.find(({ vmid }) => isOwnGuest(services.power.findOwnPlace(order.cluster), vmid))
    if (quorumGuest) text += `\n${interpolate(strings.hosts.ownGuest.expires, { vmid: quorumGuest.vmid })}`

    await postCard(
      first,
      { title: interpolate(texts.guestTitle, { guest }), state: 'waiting', text, actions },
      services,
    )
    for (const expiry of expiries) await store.save({ ...expiry, next: 'shut-down', dueAt })
  } else {
    actions.push(commandButton(`vm delsnapshot ${subject} name:${snapshot}`, strings.guests.buttons['vm delete']))
    const title = interpolate(texts.snapshotTitle, { snapshot, guest })
    await postCard(first, { title, state: 'waiting', text: texts.snapshotText, actions }, services)
    for (const expiry of expiries) await store.save({ ...expiry, dueAt: Math.ceil(nowSeconds) + askAgainSeconds })
  }
}

/**
 * Queues `vm shutdown` on behalf of the user who set the date. If their role no longer allows it, we post that instead.
 */
async function shutDown(expiry: ScheduledExpiry, store: ExpiryStore, services: DispatchServices) {
  const { vmid, order } = expiry
  const strings = services.strings[order.language]
  // Build the request as if that user had typed it. The key is the same after a crash, so no second job results.
  const shutdown: Order = {
    ...order,
    card: orderCardKey(services.hash(['expired', order.card, vmid])),
    path: 'vm shutdown',
    values: { guest: String(vmid), timeout: '180', force: 'true' },
    line: `vm shutdown ${vmid} timeout:180 force:true`,
    askedAt: services.now(),
  }
  const message: Message = {
    title: interpolate(strings.guests.expiry.expiredTitle, { guest: guestTitle(expiry) }),
    state: 'info',
    text: strings.guests.expiry.expiredText,
    actions: [guestButton('vm delete', vmid, strings), guestButton('vm show', vmid, strings)],
  }

  try {
    // Take the same path as a typed command: check the user's role, plan, and queue the job.
    const located = await locateOrder(shutdown, services)
    await requireRequesterRole(located, services)
    const plan = await planOrder(located, services)
    if (plan.kind === 'job') await carryOutPlan(located, plan, services)
  } catch (error) {
    if (!(error instanceof UserError)) throw error

    // The guest is locked, for example by a backup. Keep the reminder so that the next check tries again.
    if (lockedCodes.includes(error.code)) return
    // A guest that is already off still gets the plain "has expired" message.
    if (error.code !== 'not-running') {
      message.state = 'warning'
      message.text = strings.guests.expiry.notShutDown
      const { errors } = services.catalogue.commandAt(shutdown.path).text[order.language]
      message.error = toMessageError(strings, errors, error)
    }
  }

  await postCard(expiry, message, services)
  await store.remove(expiry)
}

/** Queues a message for the channel of the original command. The same reminder always produces the same key. */
async function postCard({ order, vmid, dueAt }: ScheduledExpiry, message: Message, services: DispatchServices) {
  const { target, language, cluster, requester } = order
  const key = `e-${services.hash([order.card, vmid, dueAt])}`
  const fields = [{ name: services.strings[language].common.asker, value: services.access.nameOf(requester) }]
  // Record the time, so that a button isn't later applied to another guest that has taken over the VMID.
  const seenAtSeconds = await readButtonTimestamp(message, () => services.clusters.withoutNames(cluster))

  await services.outbox.put({
    key,
    target,
    language,
    cluster,
    audience: audienceOf(order),
    seenAtSeconds,
    message: { ...message, fields },
    // This message is never updated.
    stage: CardStage.final,
  })
}
