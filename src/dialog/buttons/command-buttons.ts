/**
 * Handles clicks on buttons that run a command, such as Start on the chat card of a stopped VM.
 *
 * The command runs as if the user who clicked had typed it, so their role is checked. The command line comes from our
 * stored, signed copy of the card, never from the click's payload.
 *
 * A button can be days old, and Proxmox reuses the VMIDs of deleted guests. To avoid acting on the wrong guest, we bind
 * the command to the guests that existed when the card was shown (`seenAtSeconds`).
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
import { openCluster } from '../../orders/rights.ts'
import { listMissingArguments, readArguments } from '../../syntax/parse.ts'
import { spellLine } from '../../syntax/spell-line.ts'

/** Returns the handler for a click, or `undefined` if the button doesn't run a command. */
export const commandClicks: CardClicks = async (clicked, locale, services) => {
  const card = await services.outbox.find(clicked.card)
  const buttonLine = card?.message.actions?.find(({ id }) => id === clicked.action)?.line
  if (!card || buttonLine === undefined) return undefined

  return {
    line: withClusterOf(card, buttonLine, services),
    isRepeatable: true,
    async take() {
      const order = await readButtonOrder(card, buttonLine, clicked, locale, services)
      // Some buttons open a form for the command's arguments instead of running it right away.
      const handleOrder =
        opensForm(clicked.action) && needsForm(order, card.message, services) ? showForm : executeOrder
      await handleOrder(order, services)
    },
  }
}

/**
 * Appends `cluster:<name>` to a button's command if there are several clusters and it doesn't specify one. Otherwise it
 * would run in the channel's default cluster, where the same VMID is a different guest.
 */
export function withClusterOf({ cluster }: Card, line: string, { catalogue, clusterNames }: DispatchServices): string {
  if (!cluster || clusterNames.length <= 1) return line

  const parsed = tryReadLine(line, catalogue)
  const namedCluster = parsed && readArguments(parsed.rest, parsed.entry.command).given.cluster
  return namedCluster === undefined ? `${line} cluster:${cluster}` : line
}

/**
 * Returns the thread for the reply to a click: the card's own thread, or else a new one under the card. A private card
 * can't start a thread, so this returns `undefined` if it isn't already in one.
 */
export const threadOfAnswer = ({ key, thread, onlyTo }: Card): string | undefined =>
  thread ?? (onlyTo === undefined ? key : undefined)

/**
 * Builds the order (the parsed request) for a button's command, on behalf of the user who clicked.
 * @throws UserError if the command is invalid or the user may not run it
 */
export async function readButtonOrder(
  card: Card,
  buttonLine: string,
  { event, at, action, identity, target: clickTarget, locales }: Click,
  locale: Locale,
  services: DispatchServices,
): Promise<Order> {
  const text = `/pve ${spellLine(withClusterOf(card, buttonLine, services), locale.language, services.catalogue)}`

  // A private image may have been delivered as a direct message. Run its buttons in the channel where it was requested,
  // or the Share button would reach no one.
  const isOwnPicture = card.onlyTo === identity && card.message.image !== undefined
  const target = isOwnPicture ? card.target : clickTarget
  const typed: TypedLine = { event, at: at ?? services.now(), identity, target, locales, text }
  const thread = threadOfAnswer(card)
  if (thread) typed.thread = thread

  const order = await readOrder(typed, locale, services)
  // If Quorum chose the command's values, the user must confirm it even if it isn't risky.
  if (isProposal(action)) order.isProposed = true
  if (isSingleStep(card.message, action, order, services)) order.pressed = { card: card.key, action }
  return bindToSeenGuests(order, card.seenAtSeconds ?? (await estimateSeenAt(card.key, order, services)), services)
}

/** Returns whether the button is a one-time step, which the card should stop offering once it has been taken. */
function isSingleStep(message: Message, action: ActionId, order: Order, { catalogue }: DispatchServices): boolean {
  // A card that proposes a command for a free-text message is closed entirely when it is accepted.
  if (asksBack(message)) return false

  // A button such as "New group" gets its arguments from a form, so it is reusable unless it is the suggested next
  // step.
  const isComplete = listMissingArguments(order, catalogue.commandAt(order.path)).length === 0
  const isNextStep = message.actions?.find(({ id }) => id === action)?.style === 'primary'
  return isComplete || isNextStep
}

/** How long we store cards. */
const cardLifetimeSeconds = 14 * 86_400

/**
 * Estimates when a card without `seenAtSeconds` was shown. We use the end of its job's last task if possible. Otherwise
 * we assume that the card predates the deletions of its VMIDs, so that its buttons can't act on a guest that has reused
 * one.
 */
async function estimateSeenAt(card: string, order: Order, services: DispatchServices): Promise<number> {
  const vmids = await readNamedVmids(order, services)
  if (vmids.length === 0) return services.now() / 1000

  const { proxmox } = await openCluster(order, services, services.clusters)
  const upids = (await services.jobs.ofCard(card))?.upids ?? []
  return (await findLastTaskEnd(proxmox, upids)) ?? findTimeBeforeDeletions(proxmox, vmids)
}

async function findLastTaskEnd(proxmox: ProxmoxPort, upids: readonly string[]): Promise<number | undefined> {
  // The node is the second field of a task ID (UPID), as in `UPID:pve1:…`.
  const node = upids.at(-1)?.split(':')[1]
  if (node === undefined) return undefined

  const newestFirst = await bestEffort(
    proxmox.tasks(node, { source: 'all' }),
    'the caller then takes an earlier time',
    [],
  )
  return newestFirst.find(({ upid }) => upids.includes(upid))?.endtime
}

/**
 * Returns the time of the earliest deletion of these VMIDs within a card's lifetime, or the current time if there is
 * none.
 */
async function findTimeBeforeDeletions(proxmox: ProxmoxPort, vmids: readonly number[]): Promise<number> {
  const nowSeconds = await proxmox.nodeTime('localhost')
  const eventsByVmid = await readVmidEvents(proxmox, await proxmox.resources(), vmids)

  const deletions = [...eventsByVmid.values()]
    .flat()
    .filter(({ kind, atSeconds }) => kind === 'deleted' && atSeconds > nowSeconds - cardLifetimeSeconds)
  return Math.min(nowSeconds, ...deletions.map(({ atSeconds }) => atSeconds))
}
