import type { CardClicks } from './events.ts'
import { executeOrder } from './execute.ts'
import { readOrder } from './read-order.ts'

/** Runs the command of a button as if the person who clicked had typed it. The line is taken from the signed card. */
export const commandClicks: CardClicks = async (clicked, locale, services) => {
  const card = await services.outbox.find(clicked.card)
  const offered = card?.message.actions?.find(({ id }) => id === clicked.action)?.line
  if (!card || offered === undefined) return undefined
  // The same VMID is another guest in the default cluster of the channel.
  const line = card.cluster && services.clusterNames.length > 1 ? `${offered} cluster:${card.cluster}` : offered
  // A message that only one person sees cannot have a thread.
  const thread = card.thread ?? (card.onlyTo === undefined ? card.key : undefined)
  const { event, at = services.now(), identity, target, locales } = clicked
  const typed = { event, at, identity, target, locales, text: `/pve ${line}`, ...(thread && { thread }) }
  return {
    line,
    isRepeatable: true,
    take: async () => executeOrder(await readOrder(typed, locale, services), services),
  }
}
