/**
 * Collects the incidents and Quorum jobs that disturbed a cluster during a round of background health checks.
 * `explained.ts` uses them to hold back findings that are only side effects, such as a late replication while a node is
 * down.
 *
 * A round takes minutes, so it may read the cluster during a failure and finish after the incident has been resolved.
 * We therefore also list incidents and jobs that have ended, along with how long ago that was.
 *
 * Both incidents and jobs are described by the problem keys from `incidents/effects.ts`, such as `node pve1`.
 */
import { z } from 'zod'
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { observe } from '../../core/observed.ts'
import type { Services } from '../../core/services.ts'
import type { NodeOutage, OwnJob, WorkFilter } from '../../core/work/own-work.ts'
import { listNames } from '../../core/work/subjects.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import type { Incident } from '../incidents/incidents.ts'
import { findCutStorage } from '../incidents/own-acts.ts'
import { findProblemKey } from '../watch/ceph/findings.ts'
import { ceph } from './checks/ceph.ts'
import { listFindings, listReadings, type Report } from './report.ts'

export interface Disturbance {
  problemKeys: readonly string[]
  /** The guests that the incident or job has stopped, moved or changed. */
  vmids: readonly string[]
  /** How long before the start of the round it ended, or 0 if it lasted into the round. */
  endedMsAgo: number
}

/** When a round began. Incidents use the clock of `atMs`, which may be simulated, while jobs use the real clock. */
export interface RoundStart {
  atMs: number
  realAtMs: number
}

/** Extra problem keys, for effects of jobs that no incident's problem corresponds to. */
export const workKeys = {
  cephSetup: 'job ceph-setup',
  moves: 'job moves',
  guests: 'job guests',
  update: 'job update',
} as const

/** Ceph's warning about the `noout` flag, which keeps it from rebalancing while a node is down on purpose. */
const nooutKey = 'ceph.unhealthy OSDMAP_FLAGS'

/**
 * The problems that each type of job causes, apart from taking a node down. `margin` is about the quorum's spare votes.
 */
const keysByWorker: Readonly<Record<string, readonly string[]>> = {
  drill: [nooutKey],
  'node-power': [nooutKey],
  'node-update': [nooutKey],
  'blueprint-validate': [nooutKey],
  'blueprint-apply': [workKeys.cephSetup, 'margin'],
  'ceph-setup': [workKeys.cephSetup],
  'ceph-osd-replace': ['ceph.degraded'],
  'cluster-create': ['margin'],
  'cluster-join': ['margin'],
  'cluster-remove': ['margin'],
  'cluster-start': ['quorum', nooutKey],
  'node-drain': [workKeys.moves],
  'node-undrain': [workKeys.moves],
  'ha-failback': [workKeys.moves],
}

const maxIncidents = 200

export async function listDisturbances(
  { incidents, work }: Pick<Services, 'incidents' | 'work'>,
  cluster: string,
  start: RoundStart,
): Promise<Disturbance[]> {
  const changesCluster: WorkFilter = ({ worker }) => worker in keysByWorker
  // Read the running jobs first, so that we don't miss a job that finishes between the two requests.
  const running = await work.listRunning(cluster)
  const [ended, outages, recentIncidents] = await Promise.all([
    work.listEnded(cluster, changesCluster),
    work.listOutages(cluster),
    incidents.list({ cluster, limit: maxIncidents }),
  ])

  return [
    ...recentIncidents.map((incident) => describeIncident(incident, start)),
    ...[...running, ...ended].map((job) => describeWork(job, outages, start.realAtMs)),
  ]
}

function describeIncident({ problems, affected, resolved }: Incident, { atMs }: RoundStart): Disturbance {
  const problemKeys = problems.map(({ key }) => key)
  const guestReferences = [...affected.map(({ guest }) => guest), ...problemKeys]
  return {
    problemKeys,
    // Extract the VMIDs from texts such as `vm:100` or `backup ct:101`.
    vmids: guestReferences.flatMap((text) => /\b(?:vm|ct):(\d+)/.exec(text)?.[1] ?? []),
    endedMsAgo: resolved ? Math.max(0, atMs - Date.parse(resolved.at)) : 0,
  }
}

/** Returns the effects of each running job, by job ID. */
export async function readRunningWork(
  { work }: Pick<Services, 'work'>,
  cluster: string,
): Promise<Map<string, Disturbance>> {
  const jobs = await work.listRunning(cluster)
  const outages = jobs.length === 0 ? [] : await work.listOutages(cluster)
  return new Map(jobs.map((job) => [job.id, describeWork(job, outages, Date.now())]))
}

const NodeUpdate = z.object({ nodes: z.array(z.string()) })

function describeWork(job: OwnJob, outages: readonly NodeOutage[], realAtMs: number): Disturbance {
  const problemKeys = [...(keysByWorker[job.worker] ?? [])]
  const vmids = listNames(job.subjects.changes, 'guest')
  if (vmids.length > 0) problemKeys.push(workKeys.guests)

  const updatedNodes = job.worker === 'node-update' ? NodeUpdate.safeParse(job.payload).data?.nodes : []
  for (const node of updatedNodes ?? []) problemKeys.push(`${workKeys.update} ${node}`)

  const cutStorage = findCutStorage(job)
  // Add the nodes that the job took down, and their guests. A storage drill only cuts the node off from one storage.
  for (const { node, guests } of outages.filter((outage) => outage.job.id === job.id)) {
    problemKeys.push(cutStorage === undefined ? `node ${node}` : `storage ${cutStorage} ${node}`)
    vmids.push(...guests.map((sid) => String(vmidOfSid(sid))))
  }

  return { problemKeys, vmids, endedMsAgo: Math.max(0, realAtMs - (job.endedAt ?? realAtMs)) }
}

/**
 * Returns the failures that the round has seen itself and that the cluster watcher also reports: offline nodes and Ceph
 * problems. They may not have an incident yet, because the watcher gives Ceph several minutes to heal.
 */
export async function readSeenFailures(proxmox: Proxmox, report: Report): Promise<Disturbance> {
  const cephFindings = listFindings(report).filter(({ check }) => check === ceph)
  const problemKeys = cephFindings.flatMap(({ finding }) => findProblemKey(finding.subject) ?? [])

  const unknowns = listReadings(report).flatMap((reading) => reading.unknowns)
  const absentNodes = unknowns.filter(({ reason }) => reason === 'offline').map(({ subject }) => subject)

  // The report only has the nodes that were offline when the round began, so check again. `unseen` is the problem key
  // for a cluster that can't be read.
  const status = await observe(proxmox.clusterStatus())
  if (status.isKnown) {
    const { members } = status.value
    const upNodes = listUpNodes(members)
    absentNodes.push(...members.map(({ name }) => name).filter((name) => !upNodes.includes(name)))
  } else {
    problemKeys.push('unseen')
  }

  problemKeys.push(...new Set(absentNodes.map((node) => `node ${node}`)))
  return { problemKeys, vmids: [], endedMsAgo: 0 }
}
