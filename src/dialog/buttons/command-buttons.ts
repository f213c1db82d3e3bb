/**
 * Takes the clicks on buttons that run a command, such as Start on the card of a stopped VM.
 *
 * The command runs as if the person who clicked had typed it, so their own role is checked. Its line comes from the
 * stored, signed card, never from the click.
 *
 * A button can be days old, and Proxmox gives the VMID of a deleted guest to a new one. So the command is bound to the
 * guests as they were when the card was shown (`seenAtSeconds`).
 */

import type { Card } from '../../core/cards/outbox.ts'
import { readVmidEvents } from '../../core/guests/guest-history.ts'
import type { Locale } from '../../core/language.ts'
import { type ActionId, asksBack, isProposal, type Message, opensForm } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Order } from '../../core/order.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import type { CardClicks, Click, DispatchServices, TypedLine } from '../../orders/events.ts'
import { executeOrder } from '../../orders/flow/execute.ts'
import { needsForm, showForm } from '../../orders/form.ts'
import { bindToSeenGuests, readNamedVmids } from '../../orders/order-guests.ts'
import { readOrder, tryReadLine } from '../../orders/read-order.ts'
import { listMissingArguments, readArguments } from '../../syntax/parse.ts'
import { spellLine } from '../../syntax/spell-line.ts'

export const commandClicks: CardClicks = async (clicked, locale, services) => {
  const card = await services.outbox.find(clicked.card)
  const buttonLine = card?.message.actions?.find(({ id }) => id === clicked.action)?.line
  if (!card || buttonLine === undefined) return undefined

  return {
    line: withClusterOf(card, buttonLine, services),
    isRepeatable: true,
    async take() {
      const order = await readButtonOrder(card, buttonLine, clicked, locale, services)
      const follow = opensForm(clicked.action) && needsForm(order, card.message, services) ? showForm : executeOrder
      await follow(order, services)
    },
  }
}

/** The line names the card's cluster, because the same VMID is another guest in the default cluster of the channel. */
export function withClusterOf({ cluster }: Card, line: string, { catalogue, clusterNames }: DispatchServices): string {
  if (!cluster || clusterNames.length <= 1) return line

  const read = tryReadLine(line, catalogue)
  const namedCluster = read && readArguments(read.rest, read.entry.command).given.cluster
  return namedCluster === undefined ? `${line} cluster:${cluster}` : line
}

/** The thread in which a click on this card is answered. A message that only one person sees cannot have a thread. */
export const threadOfAnswer = ({ key, thread, onlyTo }: Card): string | undefined =>
  thread ?? (onlyTo === undefined ? key : undefined)

/** The order that a button of this card gives. @throws UserError */
export async function readButtonOrder(
  card: Card,
  buttonLine: string,
  { event, at, action, identity, target: clickTarget, locales }: Click,
  locale: Locale,
  services: DispatchServices,
): Promise<Order> {
  const text = `/pve ${spellLine(withClusterOf(card, buttonLine, services), locale.language, services.catalogue)}`

  // A private picture can arrive as a direct message. Its buttons act where it was asked for, or Share would reach nobody.
  const isOwnPicture = card.onlyTo === identity && card.message.image !== undefined
  const target = isOwnPicture ? card.target : clickTarget
  const typed: TypedLine = { event, at: at ?? services.now(), identity, target, locales, text }
  const thread = threadOfAnswer(card)
  if (thread) typed.thread = thread

  const order = await readOrder(typed, locale, services)
  if (isProposal(action)) order.isProposed = true
  if (isSingleStep(card.message, action, order, services)) order.pressed = { card: card.key, action }
  return bindToSeenGuests(order, card.seenAtSeconds ?? (await estimateSeenAt(card.key, order, services)), services)
}

/** Returns whether a button stands for one step, so that its card must stop offering it once the step is taken. */
function isSingleStep(message: Message, action: ActionId, order: Order, { catalogue }: DispatchServices): boolean {
  // An offer is closed as a whole when it is accepted.
  if (asksBack(message)) return false

  // A button such as "New group" leaves its subject to a form and can serve many, unless it is the site's next step.
  const isComplete = listMissingArguments(order, catalogue.commandAt(order.path)).length === 0
  const isNextStep = message.actions?.find(({ id }) => id === action)?.style === 'primary'
  return isComplete || isNextStep
}

/** Older cards are no longer stored. */
const cardLifetimeSeconds = 14 * 86_400

/**
 * Dates a card that has no date, such as one of an earlier release, by the end of its job's last task. Any other card is taken to
 * be older than the last deletion of its guests, so that its buttons never reach a successor.
 */
async function estimateSeenAt(card: string, order: Order, services: DispatchServices): Promise<number> {
  const vmids = await readNamedVmids(order, services)
  if (vmids.length === 0) return services.now() / 1000

  const proxmox = services.clusters.get(order.cluster)
  const upids = (await services.jobs.ofCard(card))?.upids ?? []
  return (await findLastTaskEnd(proxmox, upids)) ?? findTimeBeforeDeletions(proxmox, vmids)
}

async function findLastTaskEnd(proxmox: ProxmoxPort, upids: readonly string[]): Promise<number | undefined> {
  // A UPID begins with `UPID:node:`.
  const node = upids.at(-1)?.split(':')[1]
  if (node === undefined) return undefined

  const newestFirst = await bestEffort(
    proxmox.tasks(node, { source: 'all', limit: 1000 }),
    'the caller then takes an earlier time',
    [],
  )
  return newestFirst.find(({ upid }) => upids.includes(upid))?.endtime
}

/** Finds the time of the first deletion of these guests that a stored card can have seen. Without one, it is now. */
async function findTimeBeforeDeletions(proxmox: ProxmoxPort, vmids: readonly number[]): Promise<number> {
  const nowSeconds = await proxmox.nodeTime('localhost')
  const eventsByVmid = await readVmidEvents(proxmox, await proxmox.resources(), vmids)

  const deletions = [...eventsByVmid.values()]
    .flat()
    .filter(({ kind, atSeconds }) => kind === 'deleted' && atSeconds > nowSeconds - cardLifetimeSeconds)
  return Math.min(nowSeconds, ...deletions.map(({ atSeconds }) => atSeconds))
}
