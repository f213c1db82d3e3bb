/**
 * Finds the records in format 4 that format 5 stores differently. Formats 2 and 3 store them in the same way as 4.
 *
 * To change another kind of record in format 5, add a generator here. It must only yield records that still have the
 * old shape, so that an interrupted migration can resume.
 */
import type { Conversion } from '../migration.ts'
import { findCards, findChannelMessages } from './cards.ts'
import { findDownloadJobs } from './download-jobs.ts'
import { findExpiringDrafts } from './draft-expiry.ts'
import { findHealthReports } from './health-reports.ts'
import { findInboxEvents } from './inbox-events.ts'
import { findIncidentClusters } from './incident-clusters.ts'
import { findIncidents } from './incidents.ts'
import type { WebChatContext } from './old-channel.ts'
import { findJobs, findPendingOrders, findTurns } from './orders.ts'
import { findOutages } from './outages.ts'
import { findCommonShift, type ShiftContext } from './shift.ts'
import { findJobSteps } from './steps.ts'
import { findWebMessages } from './web-messages.ts'

export type Format4Context = WebChatContext & ShiftContext

export async function* findFormat4Records(context: Format4Context): AsyncGenerator<Conversion> {
  // `findWebMessages` reads the cards in their old shape, so it must come before the two that convert them.
  yield* findWebMessages(context)
  yield* findCards(context)
  yield* findChannelMessages(context)

  yield* findPendingOrders(context)
  yield* findJobs(context)
  yield* findTurns(context)
  yield* findInboxEvents(context)
  yield* findCommonShift(context)
  yield* findDownloadJobs(context)
  yield* findJobSteps(context)
  yield* findIncidentClusters(context)
  yield* findIncidents(context)
  yield* findHealthReports(context)
  yield* findOutages(context)
  yield* findExpiringDrafts(context)
}
