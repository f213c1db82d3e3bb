/**
 * Collects what disturbed a cluster during a background round of the health checks: its incidents and Quorum's own
 * jobs. explained.ts decides which findings each of them explains.
 *
 * A round takes minutes, so it can read the cluster during a failure and end after the incident was resolved. Incidents
 * and jobs that have ended are therefore listed too, with the time since their end.
 *
 * Incidents and jobs are both described by the keys of problems from incidents/effects.ts, such as `node pve1`.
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
  /** The guests that it has stopped, moved or changed. */
  vmids: readonly string[]
  /** How long before the round it ended. It is 0 if it lasted into the round. */
  endedMsAgo: number
}

/** When a round began. Jobs are dated by the real clock, and incidents by one that is simulated in the lab. */
export interface RoundStart {
  atMs: number
  realAtMs: number
}

/** The keys for work that no problem of an incident corresponds to. */
export const workKeys = {
  cephSetup: 'job ceph-setup',
  moves: 'job moves',
  guests: 'job guests',
  update: 'job update',
} as const

const nooutKey = 'ceph.unhealthy OSDMAP_FLAGS'

/** What each kind of job does to the cluster, apart from taking a node down. */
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
  // The running jobs are read first, so that a job that ends between the two reads is not missed.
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
  const sids = [...affected.map(({ guest }) => guest), ...problemKeys]
  return {
    problemKeys,
    vmids: sids.flatMap((text) => /\b(?:vm|ct):(\d+)/.exec(text)?.[1] ?? []),
    endedMsAgo: resolved ? Math.max(0, atMs - Date.parse(resolved.at)) : 0,
  }
}

/** Returns what each running job does, by its id. */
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
  for (const { node, guests } of outages.filter((outage) => outage.job.id === job.id)) {
    problemKeys.push(cutStorage === undefined ? `node ${node}` : `storage ${cutStorage} ${node}`)
    vmids.push(...guests.map((sid) => String(vmidOfSid(sid))))
  }

  return { problemKeys, vmids, endedMsAgo: Math.max(0, realAtMs - (job.endedAt ?? realAtMs)) }
}

/**
 * Returns the failures that the round has seen itself and that the watcher reports too: nodes that are away, and
 * problems of Ceph. Their incident may not be open yet, because the watcher gives Ceph minutes to heal.
 */
export async function readSeenFailures(proxmox: Proxmox, report: Report): Promise<Disturbance> {
  const cephFindings = listFindings(report).filter(({ check }) => check === ceph)
  const problemKeys = cephFindings.flatMap(({ finding }) => findProblemKey(finding.subject) ?? [])

  const unknowns = listReadings(report).flatMap((reading) => reading.unknowns)
  const absentNodes = unknowns.filter(({ reason }) => reason === 'offline').map(({ subject }) => subject)

  // The report knows only the nodes that were offline when the round began.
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
