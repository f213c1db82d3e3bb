/**
 * Fetches all the data for a recap ("what happened since…?"): Proxmox's tasks, Quorum's audit trail and incidents, and
 * the periods when Quorum wasn't watching the cluster. The number of requests grows with the number of nodes, not with
 * guests or changes.
 *
 * Each source has limits: Proxmox drops old tasks, an offline node returns none, and lists are capped. Anything that
 * may be missing is returned as a `RecapGap`, so that the recap doesn't mistake missing data for a quiet night.
 */

import { readSpareNodes } from '../../cluster/hosts/spare-nodes.ts'
import type { AuditRecord } from '../../core/audit.ts'
import { bestEffort } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Services } from '../../core/services.ts'
import { withoutStoppedTasks } from '../../core/work/own-work.ts'
import type { Node, Proxmox, Resources, Task } from '../../proxmox/port.ts'
import { readTasks } from '../../proxmox/tasks/task-history.ts'
import type { Incident } from '../incidents/incidents.ts'
import type { ClusterSignals } from '../watch/signals/signals.ts'
import { type BackupLogs, isEndedBackup, readBackupLogs } from './failed-backups.ts'
import type { RecapGap } from './recap.ts'

export interface Sources {
  cluster: string
  sinceMs: number
  nowMs: number
  /** How far the cluster's clock is ahead of the clock that timestamps the audit trail. */
  clockOffsetMs: number
  /** Both lists are empty if the cluster doesn't respond. */
  resources: Pick<Resources, 'guests' | 'nodes'>
  /** `records`, `tasks` and `incidents` are sorted oldest first, and also reach back before `sinceMs`. */
  records: AuditRecord[]
  tasks: Task[]
  incidents: Incident[]
  /** The finished backups among `tasks`, except those that Quorum stopped at a user's request. */
  backups?: Task[]
  backupLogs: BackupLogs
  /** The IDs of Quorum's own Proxmox API tokens. */
  ownTokens: string[]
  /** The nodes that are powered off on purpose. */
  spares?: readonly string[]
  /** The IDs of failed HA drills. If such a drill managed to restore its node, its job only ends with a warning. */
  failedDrills?: readonly string[]
  signals?: ClusterSignals | undefined
  gaps: RecapGap[]
}

export interface RecapContext {
  proxmox: Proxmox
  services: Pick<Services, 'trail' | 'incidents' | 'ownTokens' | 'health' | 'oncall' | 'signals' | 'drills' | 'work'>
  cluster: string
}

/** The cluster's current time and resources. `resources` is undefined if the cluster doesn't respond. */
export interface ClusterNow {
  nowMs: number
  clockOffsetMs: number
  resources: Resources | undefined
}

/** Clock differences below this are ignored, because they could just be request latency. */
const clockToleranceMs = 5000

/** How far before the period we start reading, because something that began earlier may have ended within it. */
const lookBehindMs = 6 * 3600_000
/** How many periods without monitoring we list. More wouldn't fit in the chat message. */
const maxUnwatched = 3
const maxAuditEntries = 20_000
const maxTasksPerNode = 2000
/** The task limit for all nodes together, which bounds the time and memory needed on a large cluster. */
const maxTasks = 16_000
/** How many of the cluster's newest incidents we read. Older ones are only included while they are open. */
const maxIncidents = 500
/**
 * If a node has fewer tasks than this, it hasn't dropped any. Proxmox keeps tasks in two 50 kB files and discards the
 * older file.
 */
const minKeptTasks = 250

export async function readClusterNow({ proxmox, services }: RecapContext): Promise<ClusterNow> {
  const options = { wait: 'probe' } as const
  const [resources, clusterSeconds] = await Promise.all([
    bestEffort(proxmox.resources(options), 'the recap names the gap'),
    bestEffort(proxmox.nodeTime('localhost', options), 'our own clock will do'),
  ])

  // Proxmox reports whole seconds. Round up, so that the period includes what happened in the current second.
  const nowMs = clusterSeconds === undefined ? services.oncall.now() : clusterSeconds * 1000 + 999
  const offsetMs = nowMs - Date.now()
  return { nowMs, resources, clockOffsetMs: Math.abs(offsetMs) < clockToleranceMs ? 0 : offsetMs }
}

/** Fetches the data for the period since `sinceMs`. `present` is the result of `readClusterNow`. */
export async function readSources(context: RecapContext, present: ClusterNow, sinceMs: number): Promise<Sources> {
  const { proxmox, services, cluster } = context
  const { nowMs, clockOffsetMs, resources = { guests: [], nodes: [] } } = present

  const [history, trail, incidents, tokens, spares] = await Promise.all([
    readTaskHistory(proxmox, resources.nodes, sinceMs),
    services.trail.since(sinceMs - clockOffsetMs - lookBehindMs, maxAuditEntries),
    services.incidents.list({ cluster, limit: maxIncidents }),
    services.ownTokens(cluster),
    readSpareNodes({ proxmox, services, cluster }),
  ])

  // Collect the gaps. Mark those that only concern spare nodes, which are off on purpose.
  const gaps = history.gaps.map(
    (gap): RecapGap =>
      gap.kind === 'nodes' && gap.nodes.every((node) => spares.includes(node)) ? { ...gap, areSpares: true } : gap,
  )
  // List the newest periods without monitoring individually, and summarize all older ones as a single gap.
  const unwatched = (await services.health.unwatched(cluster)).filter(({ untilMs }) => untilMs > sinceMs)
  const newestOmitted = unwatched.at(-maxUnwatched - 1)
  if (newestOmitted) gaps.push({ kind: 'oldUnwatched', beforeMs: newestOmitted.untilMs })
  for (const period of unwatched.slice(-maxUnwatched)) gaps.push({ kind: 'unwatched', period })

  if (!present.resources) gaps.push({ kind: 'cluster' })
  if (trail.hasModifiedEntries) gaps.push({ kind: 'modifiedTrail' })

  const trailStartMs = trail.completeSinceMs + clockOffsetMs
  if (trailStartMs > sinceMs) gaps.push({ kind: 'oldTrail', beforeMs: trailStartMs })

  // If the incident list is full, there may be older incidents that it doesn't include.
  const oldestListed = incidents[maxIncidents - 1]
  const incidentsStartMs = oldestListed ? Date.parse(oldestListed.openedAt) : 0
  if (incidentsStartMs > sinceMs) gaps.push({ kind: 'oldIncidents', beforeMs: incidentsStartMs })

  const hasDrill = trail.records.some(({ path }) => path?.startsWith('drill '))
  const drills = hasDrill ? await services.drills.list(cluster) : []

  return {
    cluster,
    sinceMs,
    nowMs,
    clockOffsetMs,
    resources,
    records: trail.records,
    tasks: history.tasks,
    incidents: incidents.toReversed(),
    backups: await withoutStoppedTasks(history.tasks.filter(isEndedBackup), { work: services.work, cluster }),
    backupLogs: history.backupLogs,
    ownTokens: tokens.all,
    failedDrills: drills.filter(({ verdict }) => verdict === 'failed').map(({ id }) => id),
    spares,
    signals: await services.signals?.read(cluster),
    gaps,
  }
}

async function readTaskHistory(
  proxmox: Proxmox,
  nodes: readonly Node[],
  sinceMs: number,
): Promise<Pick<Sources, 'tasks' | 'backupLogs' | 'gaps'>> {
  const since = Math.max(0, Math.floor((sinceMs - lookBehindMs) / 1000))
  const limit = Math.min(maxTasksPerNode, Math.ceil(maxTasks / nodes.length))
  const { tasks: newestFirst, unreadNodes } = await readTasks(proxmox, nodes, { since, limit })
  const tasks = newestFirst.toReversed()

  const [backupLogs, historyStarts] = await Promise.all([
    readBackupLogs(proxmox, tasks, sinceMs),
    requestEach(nodes, async ({ name }) => {
      const nodeTasks = tasks.filter(({ node }) => node === name)
      return { name, startMs: await findHistoryStart(proxmox, nodeTasks, { sinceMs, limit }) }
    }),
  ])

  const gaps: RecapGap[] = []
  if (unreadNodes.length > 0) gaps.push({ kind: 'nodes', nodes: unreadNodes })

  const truncatedNodes = historyStarts.filter(({ startMs }) => startMs > sinceMs)
  if (truncatedNodes.length > 0) {
    const beforeMs = Math.max(...truncatedNodes.map(({ startMs }) => startMs))
    gaps.push({ kind: 'oldTasks', nodes: truncatedNodes.map(({ name }) => name), beforeMs })
  }
  return { tasks, backupLogs, gaps }
}

/**
 * Returns the time from which one node's `tasks` (oldest first) are known to be complete. A result later than `sinceMs`
 * means that tasks from the period may be missing.
 */
async function findHistoryStart(
  proxmox: Proxmox,
  tasks: readonly Task[],
  { sinceMs, limit }: { sinceMs: number; limit: number },
): Promise<number> {
  const [oldest] = tasks
  if (!oldest || tasks.length < Math.min(minKeptTasks, limit)) return sinceMs

  const oldestMs = oldest.starttime * 1000
  if (oldestMs <= sinceMs || tasks.length >= limit) return oldestMs

  // Proxmox may have discarded tasks from the period, unless it still has one from before the period.
  const filter = { until: Math.floor(sinceMs / 1000), limit: 1 }
  const earlier = await bestEffort(proxmox.tasks(oldest.node, filter, { wait: 'probe' }), 'the recap names the gap', [])
  return earlier.length > 0 ? sinceMs : oldestMs
}
