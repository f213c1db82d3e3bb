/**
 * Connects the conversations about alerts to their incidents.
 *
 * Somebody who answers in the thread of an alert means that incident and its cluster, without naming them. Slack and
 * Discord identify a thread by their own id of the posted message, so this file maps cards to those ids.
 *
 * A change that somebody orders in a direct message during an incident gets a trace, a message in the incident's thread
 * for their colleagues to see.
 */
import * as discord from '../../../chat/discord/place.ts'
import * as slack from '../../../chat/slack/place.ts'
import type { ChatSender } from '../../../engine/messaging/delivery.ts'
import { platformOf, type StoredCard } from '../../../engine/messaging/outbox.ts'
import { AlertThreads } from '../../../features/incidents/cards/alert-threads.ts'
import { ChangeTraces } from '../../../features/incidents/change-traces.ts'
import { readPageCards } from '../../../features/incidents/oncall/page-cards.ts'
import type { Alerts } from '../../../orders/alerts.ts'
import type { DispatchServices } from '../../../orders/events.ts'
import type { Runtime } from '../../runtime.ts'

interface OpenAlerts {
  alerts: Alerts
  /** Makes a sender update the traces of a card before it delivers the card. */
  withTraces(sender: ChatSender): ChatSender
}

export function openAlerts(runtime: Runtime, services: DispatchServices): OpenAlerts {
  const { cards, queueRedis: redis, prefix, recordCrypto, now } = runtime
  const threads = new AlertThreads({
    incidents: services.incidents,
    pageCards: (incident) => readPageCards(incident, { redis, prefix, recordCrypto }),
    threadBelow: async (key) => findThreadKey(await cards.get(key)),
    now,
  })
  const traces = new ChangeTraces({ ...services, threads })

  return {
    alerts: {
      clusterOfThread: async (conversation) => (await threads.incidentOfThread(conversation))?.cluster,
      incidentOfThread: async (conversation) => (await threads.incidentOfThread(conversation))?.id,
      clustersAlerting: async (speaker) => [
        ...new Set((await threads.alerting(speaker)).map(({ cluster }) => cluster)),
      ],
      traceChange: (order) => traces.begin(order),
    },
    withTraces(sender: ChatSender): ChatSender {
      const post = sender.post.bind(sender)
      const edit = sender.edit.bind(sender)
      return Object.assign(sender, {
        post: (...call: Parameters<typeof post>) => traces.follow(call[0]).then(() => post(...call)),
        edit: (...call: Parameters<typeof edit>) => traces.follow(call[0]).then((): unknown => edit(...call)),
      })
    },
  }
}

/** In the web chat a thread is named by the key of its card, so nothing needs to be looked up there. */
function findThreadKey(card: StoredCard | undefined): string | undefined {
  if (card?.posted === undefined) return undefined

  switch (platformOf(card.target)) {
    case 'slack': {
      const { channel, ts } = slack.parsePlace(card.posted)
      return slack.threadKey(channel, ts)
    }
    case 'discord':
      return discord.threadKey(discord.parsePlace(card.posted).message)
    default:
      return undefined
  }
}
