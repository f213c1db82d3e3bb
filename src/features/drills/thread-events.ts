/**
 * Removes the downtime from the cluster events that are posted in the chat thread of a drill (a node failure caused on
 * purpose), so that users don't see two different figures for the same guest.
 *
 * The watcher, which monitors the cluster and produces these events, has to estimate when a node failed. A drill knows
 * that time and later refines it with the node's own tasks, so the two figures differ by a few seconds. We only show
 * the drill's figure, in its chat message and its report.
 */
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { drillWorkers } from './find.ts'

/** Returns the event without its downtime if the job that expected the event is a drill, and unchanged otherwise. */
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
