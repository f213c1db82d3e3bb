/**
 * Wires incidents into the bot and worker processes. An incident collects the events of one failure, such as a node
 * going down, in a single chat message.
 *
 * Workers open and update incidents. The bot handles the buttons on those messages and the conversations in their
 * threads.
 */

import { incidentClicks } from '../../../features/incidents/cards/incident-clicks.ts'
import type { Incidents } from '../../../features/incidents/incidents.ts'
import type { Alerts } from '../../../orders/alerts.ts'
import type { Feature } from '../types.ts'
import { addWatchedFacts } from '../watch/watch.ts'
import { openAlerts } from './alerts.ts'
import { openIncidents } from './incidents.ts'
import { startIncidentUpdaters, startVerdictPosters } from './updaters.ts'

declare module '../../../core/services.ts' {
  interface Services {
    incidents: Incidents
    /** Links alert threads to their incidents. Only the installation's bot has this service. */
    alerts?: Alerts
  }
}

export const incidentsFeature = {
  services: ({ runtime, lab }): { incidents: Incidents } => ({ incidents: openIncidents(runtime, lab).incidents }),
  clicks: () => incidentClicks,

  extendBot({ runtime, services }) {
    const { alerts, withTraces } = openAlerts(runtime, services)
    return { services: { alerts }, wrapSender: withTraces }
  },

  startInWorker({ runtime, environment, readers, lab, restMs }) {
    const updaters = startIncidentUpdaters(runtime, addWatchedFacts(runtime, readers), lab, {
      labControl: environment.labControl,
      restMs,
    })
    // A "verdict" is the explanation of why a node went down.
    const verdictPosters = startVerdictPosters(runtime, readers, lab)

    return {
      async close() {
        await Promise.all(updaters.map((updater) => updater.stop()))
        await Promise.all(verdictPosters.map((poster) => poster.stop()))
      },
    }
  },
} satisfies Feature
