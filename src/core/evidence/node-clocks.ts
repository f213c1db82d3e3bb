/**
 * Makes the times of tasks on different nodes comparable if a node's clock is wrong.
 *
 * A task is timestamped by the node that runs it. If a guest stops on pve1 and starts on pve2, whose clock is 45 s
 * behind, its downtime would come out 45 s too short. The offsets come from the HA status (see `listClockOffsets`).
 */

/** How many seconds each wrong clock is ahead, by node name. Negative if it is behind. */
export type ClockOffsets = ReadonlyMap<string, number>

/** Returns the offsets that the client has noted on the entries of the HA status. */
export const listClockOffsets = (entries: readonly { node: string; clockOffset?: number }[] = []): ClockOffsets =>
  new Map(entries.flatMap(({ node, clockOffset }) => (clockOffset ? [[node, clockOffset]] : [])))

/** Returns the task with the times that a correct clock would have given it. `offset` is that of its node's clock. */
export function correctTaskTimes<T extends { starttime: number; endtime?: number | undefined }>(
  task: T,
  offset: number,
): T {
  if (offset === 0) return task

  const corrected = { ...task, starttime: task.starttime - offset }
  return task.endtime === undefined ? corrected : { ...corrected, endtime: task.endtime - offset }
}
