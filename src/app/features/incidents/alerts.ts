/**
 * Connects the conversations about alerts to their incidents.
 *
 * Somebody who answers in the thread of an alert means that incident and its cluster, without naming them.
 *
 * A change that somebody orders in a direct message during an incident gets a trace, a message in the incident's thread
 * for their colleagues to see.
 */
import type { ChatSender } from '../../../engine/messaging/delivery.ts'
import { AlertThreads } from '../../../features/incidents/cards/alert-threads.ts'
import { ChangeTraces } from '../../../features/incidents/change-traces.ts'
import { readPageCards } from '../../../features/incidents/oncall/page-cards.ts'
import { listOncall } from '../../../features/incidents/oncall/pages/find-recipient.ts'
import type { Alerts } from '../../../orders/alerts.ts'
import type { DispatchServices } from '../../../orders/events.ts'
import type { Runtime } from '../../runtime.ts'
import { findThreadBelow } from '../../thread-below.ts'

interface OpenAlerts {
  alerts: Alerts
  /** Makes a sender update the traces of a card before it delivers the card. */
  withTraces(sender: ChatSender): ChatSender
}

export function openAlerts(runtime: Runtime, services: DispatchServices): OpenAlerts {
  const { queueRedis: redis, prefix, recordCrypto, now } = runtime
  const threads = new AlertThreads({
    incidents: services.incidents,
    pageCards: (incident) => readPageCards(incident, { redis, prefix, recordCrypto }),
    threadBelow: (key) => findThreadBelow(key, runtime),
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
      subjectsAbove: (conversation) => threads.subjectsAbove(conversation, services.channels),
      listPeopleOnCall: () => listOncall(services),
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
