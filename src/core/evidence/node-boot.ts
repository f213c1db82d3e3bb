/**
 * Decides whether a node is still booting.
 *
 * A node votes long before it works. Its API follows, then its HA service (the LRM), and last the task `startall`,
 * which starts the guests with `onboot`. Each can take minutes. Meanwhile Proxmox lists the node as online, calls to it
 * fail with 595, and its LRM is "old timestamp - dead?", all of which also describes a broken node.
 *
 * So a boot ends with its `startall`, which every boot runs, also without guests. Time decides only that it has stalled.
 */
import { judgeLrm } from './ha-protection.ts'

/** In the order in which they come. */
const bootStages = ['vote', 'api', 'ha', 'guests'] as const
export type BootStage = (typeof bootStages)[number]

export interface OpenBoot {
  verdict: 'booting' | 'stalled'
  awaits: BootStage
}

export type Boot = { verdict: 'booted' } | OpenBoot

/**
 * It leaves three minutes for each stage after the vote, and five for the longest `startall-onboot-delay`. It begins
 * again with each guest that `startall` starts, since a node can have hundreds.
 */
export const bootLimitMs = 15 * 60_000

/** A task of Proxmox fits as it is. */
interface BootTask {
  node: string
  type: string
  user: string
  tokenid?: string | undefined
  starttime: number
  endtime?: number | undefined
}

/** What a node has done since it booted. The lists may include other nodes, and times are on Proxmox's clock. */
interface BootTraces {
  node: string
  /** Not needed if `tasks` has no `startall` of an earlier boot, and the time of the vote is known. */
  bootedAtSeconds?: number
  nowSeconds: number
  haEntries: readonly { type?: string; node: string; status?: string; timestamp?: number }[]
  tasks: readonly BootTask[]
}

interface BootFacts {
  /** The traces, or why there are none. */
  seen: BootTraces | 'no-vote' | 'no-api'
  /** For a reader that follows the boot. Without it, the limit counts from the start of the system. */
  secondsSinceVote?: number | undefined
}

export function judgeBoot({ seen, secondsSinceVote }: BootFacts): Boot {
  if (seen === 'no-vote') return judgeWait('vote', secondsSinceVote ?? 0)
  if (seen === 'no-api') return judgeWait('api', secondsSinceVote ?? 0)

  const { node, bootedAtSeconds = 0, nowSeconds, haEntries, tasks } = seen
  const waitedSeconds = secondsSinceVote ?? nowSeconds - bootedAtSeconds
  const bootStart = findBootStart(seen)
  if (!bootStart) {
    const lrm = haEntries.find((entry) => entry.type === 'lrm' && entry.node === node)
    const isStatusOld = lrm?.timestamp !== undefined && lrm.timestamp <= bootedAtSeconds
    const isLrmAwaited = isStatusOld || (lrm !== undefined && judgeLrm(lrm).verdict === 'dead')
    return judgeWait(isLrmAwaited ? 'ha' : 'guests', waitedSeconds)
  }
  if (bootStart.endtime !== undefined) return { verdict: 'booted' }

  const starts = tasks.filter((task) => task.node === node && /^(qm|vz)start$/.test(task.type) && isByRoot(task))
  const progressAtSeconds = Math.max(bootStart.starttime, ...starts.map(({ starttime }) => starttime))
  return judgeWait('guests', Math.min(waitedSeconds, nowSeconds - progressAtSeconds))
}

const judgeWait = (awaits: BootStage, waitedSeconds: number): OpenBoot => ({
  verdict: waitedSeconds * 1000 < bootLimitMs ? 'booting' : 'stalled',
  awaits,
})

export const isByRoot = ({ user, tokenid }: BootTask): boolean => user === 'root@pam' && tokenid === undefined

/** The `startall` of the boot is the first. A later one is somebody's bulk start. */
export function findBootStart(traces: Pick<BootTraces, 'node' | 'bootedAtSeconds' | 'tasks'>): BootTask | undefined {
  // A task's time and an uptime are both rounded to seconds.
  const earliestSeconds = (traces.bootedAtSeconds ?? 0) - 1
  const bulkStarts = traces.tasks.filter(({ node, type }) => node === traces.node && type === 'startall')
  const ofThisBoot = bulkStarts.filter((task) => isByRoot(task) && task.starttime >= earliestSeconds)
  return ofThisBoot.sort((a, b) => a.starttime - b.starttime)[0]
}

/** Proxmox forgets old tasks, so a missing `startall` says nothing about a node that has run for longer. */
const recentBootSeconds = 3600

export const isRecentBoot = (uptimeSeconds: number): boolean => uptimeSeconds < recentBootSeconds

export const hasPassedStage = (boot: Boot, stage: BootStage): boolean =>
  boot.verdict === 'booted' || bootStages.indexOf(boot.awaits) > bootStages.indexOf(stage)
