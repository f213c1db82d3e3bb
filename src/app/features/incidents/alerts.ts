/**
 * Links chat conversations to the incidents that they are about. This serves two purposes:
 *
 * - A user who replies in an alert's thread doesn't have to specify the incident or its cluster.
 * - If a user requests a change in a direct message during an incident, we mirror it in the incident's thread so that
 *   their colleagues can see it. That copy is called a trace.
 */
import type { ChatSender } from '../../../engine/messaging/delivery.ts'
import { AlertThreads } from '../../../features/incidents/cards/alert-threads.ts'
import { ChangeTraces } from '../../../features/incidents/change-traces.ts'
import { readPageCards } from '../../../features/incidents/oncall/page-cards.ts'
import { listOncall } from '../../../features/incidents/oncall/pages/find-recipient.ts'
import { isResponder } from '../../../features/incidents/oncall/responders.ts'
import type { Alerts } from '../../../orders/alerts.ts'
import type { DispatchServices } from '../../../orders/events.ts'
import type { Runtime } from '../../runtime.ts'
import { findThreadBelow } from '../../thread-below.ts'

interface OpenAlerts {
  alerts: Alerts
  /**
   * Modifies a sender so that it updates a message's traces, if there are any, before it posts or edits the message.
   */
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
      isResponder: (person, cluster) => isResponder(person, cluster, services),
      traceChange: (order) => traces.begin(order),
      async showInThread(id, note) {
        const incident = await services.incidents.get(id)
        if (incident) await traces.showNote(incident, note)
      },
    },
    withTraces(sender: ChatSender): ChatSender {
      const post = sender.post.bind(sender)
      const edit = sender.edit.bind(sender)
      return Object.assign(sender, {
        post: (...args: Parameters<typeof post>) => traces.follow(args[0]).then(() => post(...args)),
        edit: (...args: Parameters<typeof edit>) => traces.follow(args[0]).then((): unknown => edit(...args)),
      })
    },
  }
}
