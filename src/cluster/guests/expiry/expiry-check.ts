/**
 * The periodic check of temporary guests and snapshots, such as a VM that was created with `for:3d`.
 *
 * Before a guest's date, the channel in which it was ordered is asked whether it is still needed. Without an answer it
 * is shut down in the name of the person who set the date. A snapshot is only asked about, once a week. Nothing is ever
 * deleted.
 *
 * Redis holds only a reminder. The date that counts is in the description on Proxmox, where an admin may have changed
 * it, so the two are compared first. A reminder is updated only after its message or job is stored. A crash in between
 * repeats that, but with the same key, so no second message or job results.
 */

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
import { toMessageError } from '../../../syntax/error-message.ts'
import { isOwnGuest } from '../../hosts/own-place.ts'
import { guestTitle } from '../guest.ts'
import { guestButton } from '../guest-job.ts'
import { filterText, joinGuestNames } from '../selection.ts'
import { readGuestSnapshot } from '../snapshots/snapshots.ts'
import { parseExpiry } from './expiry.ts'
import { type ExpiryStore, noticeSeconds, type ScheduledExpiry } from './expiry-store.ts'

/** The VMIDs of all guests in a question must fit into the command of a button. */
const guestsPerQuestion = 150
const askAgainSeconds = 7 * 86_400
/** A shutdown that is later than this is announced again instead. */
const maxDelaySeconds = 3600

/**
 * Handles every reminder that is due. All workers may run this at
 * once: the keys of cards and jobs follow from the expiry, so each is made once.
 * @param nowSeconds seconds since the epoch
 */
export async function checkExpiries(store: ExpiryStore, services: DispatchServices, nowSeconds: number): Promise<void> {
  const due = (await store.list()).filter(
    ({ dueAt, order }) => dueAt <= nowSeconds && services.clusterNames.includes(order.cluster),
  )

  const errors: unknown[] = []
  for (const card of new Set(due.map(({ order }) => order.card))) {
    try {
      const dueForCard = due.filter(({ order }) => order.card === card)
      const expiries = await dropOutdated(dueForCard, store, services)

      const isAnnounced = ({ next, dueAt }: ScheduledExpiry) =>
        next === 'shut-down' && nowSeconds - dueAt < maxDelaySeconds
      const unasked = expiries.filter((expiry) => !isAnnounced(expiry))
      while (unasked.length > 0)
        await askWhetherToKeep(unasked.splice(0, guestsPerQuestion), store, services, nowSeconds)
      for (const expiry of expiries.filter(isAnnounced)) await shutDown(expiry, store, services)
    } catch (error) {
      // A cluster that does not answer is asked again with the next check.
      if (!services.explain(error)) errors.push(error)
    }
  }
  if (errors.length > 0) throw errors[0]
}

/** Returns the expiries whose guest is the same and still has the date in its description on Proxmox. Guests on offline nodes wait. */
async function dropOutdated(expiries: ScheduledExpiry[], store: ExpiryStore, { clusters }: DispatchServices) {
  const proxmox = clusters.get(expiries[0]!.order.cluster)
  const { guests, nodes } = await proxmox.resources()

  const online = new Set(listUpNodes(nodes))
  const reachable = guests.filter(
    ({ vmid, node }) => online.has(node) && expiries.some((expiry) => expiry.vmid === vmid),
  )
  const reachableVmids = reachable.map(({ vmid }) => vmid)
  const eventsByVmid = await readVmidEvents(proxmox, { guests, nodes }, reachableVmids)

  const valid = await requestEach(expiries, async (expiry) => {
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

/** Posts one question for all guests of an order. */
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

  // Guests are selected by VMID, because tags and nodes may have changed since the order.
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
    // People get at least half of the notice, also if no worker was running when the question was due.
    const dueAt = Math.max(first.at, Math.ceil(nowSeconds + noticeSeconds(first) / 2))
    let text = interpolate(texts.guestText, { time: timestampMarkup(dueAt * 1000, order) })
    const own = expiries.find(({ vmid }) => isOwnGuest(services.power.findOwnPlace(order.cluster), vmid))
    if (own) text += `\n${interpolate(strings.hosts.ownGuest.expires, { vmid: own.vmid })}`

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

/** Orders `vm shutdown` in the name of the person who set the date. If they may no longer do that, the card says so. */
async function shutDown(expiry: ScheduledExpiry, store: ExpiryStore, services: DispatchServices) {
  const { vmid, order } = expiry
  const strings = services.strings[order.language]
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
    const located = await locateOrder(shutdown, services)
    await requireRequesterRole(located, services)
    const plan = await planOrder(located, services)
    if (plan.kind === 'run') await carryOutPlan(located, plan, services)
  } catch (error) {
    if (!(error instanceof UserError)) throw error

    // The guest is locked by a backup, for example. The next check tries again.
    if (error.code === 'guest-locked') return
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

async function postCard({ order, vmid, dueAt }: ScheduledExpiry, message: Message, services: DispatchServices) {
  const { target, language, cluster, requester } = order
  const key = `e-${services.hash([order.card, vmid, dueAt])}`
  const fields = [{ name: services.strings[language].common.asker, value: services.access.nameOf(requester) }]
  const seenAtSeconds = await readButtonTimestamp(message, () => services.clusters.get(cluster))

  await services.outbox.put({
    key,
    target,
    language,
    cluster,
    seenAtSeconds,
    message: { ...message, fields },
    order: CardStage.final,
  })
}
