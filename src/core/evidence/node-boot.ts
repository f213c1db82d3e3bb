/**
 * Determines whether a node is still booting.
 *
 * A node starts voting in the cluster long before it is usable. Its API comes up next, then its HA service (the LRM),
 * and finally the `startall` task starts the guests that have `onboot` set. Each stage can take minutes. During that
 * time the node looks broken: Proxmox lists it as online, but requests to it fail with HTTP 595 and its LRM status is
 * "old timestamp - dead?".
 *
 * We therefore consider a boot complete when its `startall` task has finished. That task runs on every boot, even on a
 * node without guests. Elapsed time is only used to decide that a boot has stalled.
 */
import { judgeLrm } from './ha-protection.ts'

/** The stages of a boot, in chronological order. */
const bootStages = ['vote', 'api', 'ha', 'guests'] as const
export type BootStage = (typeof bootStages)[number]

/** A boot that hasn't completed yet. */
export interface OpenBoot {
  verdict: 'booting' | 'stalled'
  /** The stage that we are waiting for. */
  awaits: BootStage
}

export type Boot = { verdict: 'booted' } | OpenBoot

/**
 * How long a boot may take before it is considered stalled. This allows three minutes for each stage after the vote,
 * plus five for the longest `startall-onboot-delay`. The timer restarts with each guest that `startall` starts, because
 * a node can have hundreds.
 */
export const bootLimitMs = 15 * 60_000

/** The fields of a Proxmox task that this file needs. */
interface BootTask {
  node: string
  type: string
  user: string
  tokenid?: string | undefined
  starttime: number
  endtime?: number | undefined
}

/** What a node has done since it booted. The lists may include other nodes. All times use Proxmox's clock. */
interface BootTraces {
  node: string
  /** May be omitted if `secondsSinceVote` is known and `tasks` contains no `startall` from an earlier boot. */
  bootedAtSeconds?: number
  nowSeconds: number
  haEntries: readonly { type?: string; node: string; status?: string; timestamp?: number }[]
  tasks: readonly BootTask[]
}

interface BootFacts {
  /** The node's activity since it booted, or the reason why we couldn't fetch it. */
  seen: BootTraces | 'no-vote' | 'no-api'
  /**
   * How long the node has been voting, if the caller is monitoring the boot. If omitted, `bootLimitMs` is measured from
   * `bootedAtSeconds`.
   */
  secondsSinceVote?: number | undefined
}

/** Returns whether the node has booted, is still booting or has stalled, and which stage it is waiting for. */
export function judgeBoot({ seen, secondsSinceVote }: BootFacts): Boot {
  if (seen === 'no-vote') return judgeWait('vote', secondsSinceVote ?? 0)
  if (seen === 'no-api') return judgeWait('api', secondsSinceVote ?? 0)

  const { node, bootedAtSeconds = 0, nowSeconds, haEntries, tasks } = seen
  const waitedSeconds = secondsSinceVote ?? nowSeconds - bootedAtSeconds
  const startAllTask = findBootStart(seen)
  // `startall` hasn't begun. If the LRM looks dead or hasn't reported since the boot, we are still waiting for HA.
  if (!startAllTask) {
    const lrm = haEntries.find((entry) => entry.type === 'lrm' && entry.node === node)
    const isStatusOld = lrm?.timestamp !== undefined && lrm.timestamp <= bootedAtSeconds
    const isLrmAwaited = isStatusOld || (lrm !== undefined && judgeLrm(lrm).verdict === 'dead')
    return judgeWait(isLrmAwaited ? 'ha' : 'guests', waitedSeconds)
  }
  if (startAllTask.endtime !== undefined) return { verdict: 'booted' }

  // `startall` is still running. Each guest that it starts is progress and restarts the timer.
  const guestStartTasks = tasks.filter(
    (task) => task.node === node && /^(qm|vz)start$/.test(task.type) && isByRoot(task),
  )
  const progressAtSeconds = Math.max(startAllTask.starttime, ...guestStartTasks.map(({ starttime }) => starttime))
  return judgeWait('guests', Math.min(waitedSeconds, nowSeconds - progressAtSeconds))
}

const judgeWait = (awaits: BootStage, waitedSeconds: number): OpenBoot => ({
  verdict: waitedSeconds * 1000 < bootLimitMs ? 'booting' : 'stalled',
  awaits,
})

/** Returns whether the task was run by `root@pam` itself rather than by an API token or another user. */
export const isByRoot = ({ user, tokenid }: BootTask): boolean => user === 'root@pam' && tokenid === undefined

/**
 * Returns the `startall` task that belongs to this boot, if there is one. That is the first one since the boot; any
 * later one is a user's bulk start.
 */
export function findBootStart(traces: Pick<BootTraces, 'node' | 'bootedAtSeconds' | 'tasks'>): BootTask | undefined {
  // Allow one second of slack, because task times and uptimes are both rounded to seconds.
  const earliestSeconds = (traces.bootedAtSeconds ?? 0) - 1
  const bulkStarts = traces.tasks.filter(({ node, type }) => node === traces.node && type === 'startall')
  const tasksSinceBoot = bulkStarts.filter((task) => isByRoot(task) && task.starttime >= earliestSeconds)
  return tasksSinceBoot.sort((a, b) => a.starttime - b.starttime)[0]
}

/**
 * The uptime up to which we expect the boot's `startall` to be listed. Proxmox drops old tasks, so a missing `startall`
 * means nothing on a node that has been up for longer.
 */
const recentBootSeconds = 3600

export const isRecentBoot = (uptimeSeconds: number): boolean => uptimeSeconds < recentBootSeconds

export const hasPassedStage = (boot: Boot, stage: BootStage): boolean =>
  boot.verdict === 'booted' || bootStages.indexOf(boot.awaits) > bootStages.indexOf(stage)
