/**
 * Adapts the watcher's events for the thread of a drill, so that a guest has only one downtime there.
 *
 * The watcher has to estimate when a node failed. A drill knows that time, and later corrects it by the node's own
 * tasks, so the two figures differ by some seconds. Only the drill's figure is shown, on its card and in its report.
 */
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { drillWorkers } from './find.ts'

/** Returns the event without the watcher's downtime if the job that expected it is a drill, and else unchanged. */
export async function omitDowntimeInDrill(
  event: ClusterEvent,
  readJob: () => Promise<{ worker: string } | undefined>,
): Promise<ClusterEvent> {
  const { downSeconds, uncertaintySeconds: _, ...withoutDowntime } = event
  if (downSeconds === undefined) return event

  const job = await readJob()
  const isDrill = job !== undefined && drillWorkers.includes(job.worker)
  return isDrill ? withoutDowntime : event
}
