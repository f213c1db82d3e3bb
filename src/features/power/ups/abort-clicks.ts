/**
 * Handles the Abort button, which stops the countdown to an automatic shutdown during a power cut.
 *
 * The button appears on the incident's message, on the direct messages to the people on call, and on the countdown
 * notice. Each of them identifies its outage by start time, so a button from an earlier outage can't abort the current
 * one. The user must have the `operator` role. For a click in their own direct message, having it in any of the
 * incident's channels is enough.
 */

import { replyCardKey } from '../../../core/cards/card-keys.ts'
import { CardStage } from '../../../core/cards/outbox.ts'
import type { CardClicks, Click, DispatchServices } from '../../../orders/events.ts'
import { requireClickRight } from '../../incidents/cards/click-rights.ts'
import { newestEvent } from '../../incidents/outage.ts'
import { parseOutageCard } from './ups-cards.ts'

/** Returns the handler for a click on Abort, or `undefined` for any other click. */
export const abortClicks: CardClicks = async (clicked, { language }, services) => {
  const beganAtMs = clicked.action === 'cancel' ? await findOutageOfCard(clicked, services) : undefined
  if (beganAtMs === undefined) return undefined

  const cluster = (await services.outbox.find(clicked.card))?.cluster
  if (cluster === undefined) return undefined

  // Carries out the click: checks the role, aborts the countdown, and replies in the message's thread.
  const take = async (): Promise<void> => {
    const { identity, target, card, event } = clicked
    await requireClickRight(clicked, { cluster, command: 'cluster abort', language }, services)

    const message = await services.upsCountdowns.abort({ cluster, beganAtMs, who: identity, target, card }, language)

    const key = replyCardKey(services.hash(event))
    await services.outbox.put({ key, target, thread: card, cluster, language, message, stage: CardStage.final })
  }
  // Running `take` twice is safe, since a second abort only reports that it was already aborted.
  return { line: 'cancel', isRepeatable: true, take }
}

/** Returns the start time of the outage that the clicked message is about, or `undefined` if it isn't about one. */
async function findOutageOfCard({ card }: Click, { incidents }: DispatchServices): Promise<number | undefined> {
  const incident = await incidents.ofCard(card)
  const cut = incident && newestEvent(incident, 'ups.on-battery')
  // An incident's `ups.on-battery` event stores the outage's start time. A notice has it in its key instead.
  return cut ? Number(cut.values?.outage) : parseOutageCard(card)
}
