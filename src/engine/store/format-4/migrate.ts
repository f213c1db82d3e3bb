/**
 * Finds the records in format 4 that format 5 stores differently. Formats 2 and 3 store them in the same way as 4.
 *
 * To change another kind of record in format 5, add a generator here. It must only yield records that still have the
 * old shape, so that an interrupted migration can resume.
 */
import type { Conversion } from '../migration.ts'
import { findDownloadJobs } from './download-jobs.ts'
import { findIncidentClusters } from './incident-clusters.ts'
import type { WebChatContext } from './old-channel.ts'
import { findCommonShift, type ShiftContext } from './shift.ts'
import { findWebMessages } from './web-messages.ts'

export type Format4Context = WebChatContext & ShiftContext

export async function* findFormat4Records(context: Format4Context): AsyncGenerator<Conversion> {
  yield* findWebMessages(context)
  yield* findCommonShift(context)
  yield* findDownloadJobs(context)
  yield* findIncidentClusters(context)
}
