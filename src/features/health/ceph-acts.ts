/**
 * Finds the Quorum jobs that cause the problems shown by `ceph status`, so that the command doesn't advise users to do
 * what a job will do itself. In this file, "acts" are what Quorum's own jobs are doing.
 *
 * For example, a node that a drill has switched off on purpose looks to Ceph like a failed node. A colleague who
 * follows the usual advice and powers it on would spoil the drill, so we tell them to wait for the job instead.
 *
 * We only attribute a problem to a job if jobs explain all of it. If a disk in another node fails during the drill, the
 * usual advice for the OSDs that are down remains.
 */
import { holdsNoout } from '../../cluster/ceph/noout.ts'
import { followsFromOutage } from '../../cluster/ceph/outage-checks.ts'
import type { CephProblem } from '../../cluster/ceph/problems.ts'
import type { CephReading } from '../../cluster/ceph/read.ts'
import { Replacement } from '../../cluster/ceph/replace/replacement.ts'
import { shortJobId } from '../../core/job-id.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Services } from '../../core/services.ts'
import type { OwnJob } from '../../core/work/own-work.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import type { CephOsd } from '../../proxmox/replies/ceph.ts'
import type { CephStatus } from '../../proxmox/replies/ceph-status.ts'
import { type Incident, isActive } from '../incidents/incidents.ts'
import { actTexts, describeAct, findCutStorage, isUnderWay, readOwnActs } from '../incidents/own-acts.ts'
import { isPowerJob } from '../power/planned-outage.ts'
import { findProblemKey } from '../watch/ceph/findings.ts'

const texts = defineTexts({
  en: {
    leaveNode: 'Leave {node} to job {id}.',
    stopNoNode: 'Do not shut down or reboot another node until all copies are back.',
  },
  es: {
    leaveNode: 'Deja {node} a cargo del trabajo {id}.',
    stopNoNode: 'No apagues ni reinicies otro nodo hasta que vuelvan todas las copias.',
  },
})

interface Context {
  proxmox: Proxmox
  services: Pick<Services, 'work' | 'incidents' | 'power'>
  cluster: string
  signal: AbortSignal
}

/** What the `ceph status` command has read. */
export interface CephFacts {
  reading: CephReading
  /** The OSDs that are down. Also empty if the list couldn't be read. */
  downOsds: readonly CephOsd[]
  offlineNodes: readonly string[]
}

/** What Quorum's jobs are doing to Ceph. */
export interface CephActs {
  /** The job that has taken each node down. A finished shutdown job stays in the map while its node is off. */
  byNode: ReadonlyMap<string, OwnJob>
  /** The job that is replacing each OSD. */
  byOsdId: ReadonlyMap<number, OwnJob>
  /** The job that has set each Ceph flag, which Quorum will clear again. */
  byFlag: ReadonlyMap<string, OwnJob>
  /** A job that is setting up Ceph. */
  setup?: OwnJob | undefined
  /** A job that is shutting down or starting the whole cluster. */
  power?: OwnJob | undefined
  /** The open incidents. */
  incidents: readonly Incident[]
}

export function readCephActs(context: Context, facts: CephFacts): Promise<CephActs> {
  const none: CephActs = { byNode: new Map(), byOsdId: new Map(), byFlag: new Map(), incidents: [] }
  return bestEffort(findActs(context, facts), 'nothing is put down to a job', none)
}

async function findActs(context: Context, { reading, offlineNodes }: CephFacts): Promise<CephActs> {
  const { services, cluster } = context
  const [jobs, incidents] = await Promise.all([
    services.work.listRunning(cluster),
    services.incidents.list({ cluster, live: true }),
  ])

  // Leave out drills that only cut a node off from a storage, since they don't stop any Ceph daemon.
  const acts = await readOwnActs(context, { offlineNodes, sids: [], incidents })
  const byNode = new Map([...acts.byNode].filter(([, job]) => findCutStorage(job) === undefined))

  const byOsdId = new Map<number, OwnJob>()
  for (const job of jobs.filter(({ worker }) => worker === 'ceph-osd-replace')) {
    byOsdId.set(Replacement.pick({ osdId: true }).parse(job.payload).osdId, job)
  }

  // A blueprint sets up Ceph in one of its steps. As long as Ceph has no pool, that step hasn't finished.
  const lacksPool = reading.state === 'running' && reading.status.poolCount === 0
  const setup = jobs.find(({ worker }) => worker === 'ceph-setup' || (worker === 'blueprint-apply' && lacksPool))
  return { byNode, byOsdId, byFlag: await readFlags(context, jobs), setup, power: jobs.find(isPowerJob), incidents }
}

/** The job types that may set the `noout` flag, which keeps Ceph from rebuilding the copies of a node that is down. */
const nooutWorkers = ['drill', 'node-power', 'node-update', 'blueprint-validate']

/**
 * Returns the job that owns each flag. A job leaves a flag alone if an admin had already set it, so we check its stored
 * steps to see whether it set the flag itself.
 */
async function readFlags({ services, cluster }: Context, jobs: readonly OwnJob[]): Promise<Map<string, OwnJob>> {
  const byFlag = new Map<string, OwnJob>()
  for (const job of jobs) {
    if (isPowerJob(job)) {
      const record = await services.power.readShutdown(cluster)
      for (const flag of record?.cephFlags ?? []) byFlag.set(flag, job)
    } else if (nooutWorkers.includes(job.worker) && holdsNoout(await services.work.readSteps(job.id))) {
      byFlag.set('noout', job)
    }
  }
  return byFlag
}

/** Returns a sentence for each job that is working on Ceph or has left one of its nodes off. */
export function describeCephActs({ byNode, byOsdId, byFlag, setup, power }: CephActs, language: Language): string[] {
  const jobs = [setup, power, ...byOsdId.values(), ...byFlag.values()].filter((job) => job !== undefined)
  const nodeJobIds = [...byNode.values()].map(({ id }) => id)
  const otherJobs = jobs.filter(({ id }) => !nodeJobIds.includes(id))

  const nodeSentences = [...byNode].map(([node, job]) => `${node}: ${describeAct(job, language)}`)
  return [...new Set([...nodeSentences, ...otherJobs.map((job) => describeAct(job, language))])]
}

/** Returns the running job that has stopped this OSD or is creating it. */
export function findOsdJob({ id, node = '' }: CephOsd, acts: CephActs, facts: CephFacts): OwnJob | undefined {
  return acts.byOsdId.get(id) ?? findNodeJob(node, acts) ?? acts.power ?? findSetupJob('OSD_DOWN', acts, facts)
}

/** Returns the advice for a problem: wait for the running job that takes care of it, or else the usual next step. */
export function adviseOnCeph(problem: CephProblem, acts: CephActs, facts: CephFacts, language: Language): string {
  const job = findJob(problem, acts, facts)
  if (job) {
    const wait = interpolate(actTexts[language].wait, { id: shortJobId(job.id) })
    return problem.code === 'PG_DEGRADED' ? `${wait} ${texts[language].stopNoNode}` : wait
  }

  // The usual advice is to bring back everything that is down, so point out the nodes that a job is responsible for.
  const advisesRestoringNodes = followsFromOutage(problem.code) && problem.severity === 'warning'
  const busyNodes = advisesRestoringNodes ? [...acts.byNode].filter(([, nodeJob]) => isUnderWay(nodeJob)) : []
  const exceptions = busyNodes.map(([node, { id }]) =>
    interpolate(texts[language].leaveNode, { node, id: shortJobId(id) }),
  )
  return [...exceptions, problem.next].join(' ')
}

/** Returns the running job that explains the problem, if any. Checks for flags, a setup and an outage. */
function findJob(problem: CephProblem, acts: CephActs, facts: CephFacts): OwnJob | undefined {
  const { code } = problem
  const { reading } = facts
  if (code === 'OSDMAP_FLAGS' && reading.state === 'running') return findFlagJob(reading.status, acts)
  // Ceph raises these two warnings while it is still being set up.
  if (code === 'TOO_FEW_OSDS' || code === 'POOL_APP_NOT_ENABLED') return acts.setup
  return followsFromOutage(code) ? findOutageJob(problem, acts, facts) : undefined
}

/**
 * Returns the job that explains a side effect of an outage. Checks first for a job that affects the whole cluster, and
 * then for jobs on the monitors, OSDs or nodes that are down.
 */
function findOutageJob({ code, severity }: CephProblem, acts: CephActs, facts: CephFacts): OwnJob | undefined {
  const { reading } = facts
  if (reading.state === 'unreadable') return undefined

  const clusterWideJob = acts.power ?? findSetupJob(code, acts, facts)
  if (clusterWideJob) return clusterWideJob

  // A job on one node or OSD is never meant to make data unavailable, so users must act on a critical problem.
  if (severity === 'critical' || reading.state !== 'running') return undefined

  if (code === 'MON_DOWN') return findDownMonitorsJob(reading.status, acts)
  // Codes about OSDs, placement groups and objects come from disks being down. Put any other down to offline nodes.
  const isAboutOsds = /^(?:OSD|PG|OBJECT)_/.test(code)
  return isAboutOsds ? findDownOsdsJob(reading.status, acts, facts) : findOfflineNodesJob(acts, facts)
}

function findDownMonitorsJob({ monitors }: CephStatus, acts: CephActs): OwnJob | undefined {
  const downMonitors = monitors.filter(({ isInQuorum }) => !isInQuorum)
  return findCommonJob(downMonitors.map(({ name }) => findNodeJob(name, acts)))
}

function findDownOsdsJob({ upOsdCount, osdCount }: CephStatus, acts: CephActs, facts: CephFacts): OwnJob | undefined {
  // Once all OSDs are up again, the job is still waiting for Ceph to restore the copies.
  if (upOsdCount === osdCount)
    return [...acts.byOsdId.values(), ...acts.byNode.values(), ...acts.byFlag.values()].find(isUnderWay)

  const isOsdListMissing = facts.downOsds.length === 0 && upOsdCount < osdCount
  if (isOsdListMissing) return findOfflineNodesJob(acts, facts)
  return findCommonJob(facts.downOsds.map((osd) => findOsdJob(osd, acts, facts)))
}

function findOfflineNodesJob(acts: CephActs, { offlineNodes }: CephFacts): OwnJob | undefined {
  return findCommonJob(offlineNodes.map((node) => findNodeJob(node, acts)))
}

/** Returns the first job if every item has one, and `undefined` if any item is unexplained. */
const findCommonJob = (jobs: readonly (OwnJob | undefined)[]): OwnJob | undefined =>
  jobs.includes(undefined) ? undefined : jobs[0]

function findNodeJob(node: string, { byNode }: CephActs): OwnJob | undefined {
  const job = byNode.get(node)
  return isUnderWay(job) ? job : undefined
}

/**
 * Returns the setup job, which starts daemons one by one and so can explain some being down. It doesn't apply if a node
 * is offline or an incident has reported the problem.
 */
function findSetupJob(code: string, { setup, incidents }: CephActs, { offlineNodes }: CephFacts): OwnJob | undefined {
  const problemKey = findProblemKey(code)
  const problems = incidents.flatMap((incident) => incident.problems).filter(isActive)
  const hasIncident = problemKey !== undefined && problems.some(({ key }) => key.startsWith(problemKey))
  return hasIncident || offlineNodes.length > 0 ? undefined : setup
}

/**
 * Returns a job if jobs have set all the flags, which Ceph only lists in its message: `noout,norecover flag(s) set`.
 */
function findFlagJob({ checks }: CephStatus, { byFlag }: CephActs): OwnJob | undefined {
  const message = checks.find(({ code }) => code === 'OSDMAP_FLAGS')?.message ?? ''
  const flags = message.split(' ')[0]!.split(',')
  return findCommonJob(flags.map((flag) => byFlag.get(flag)))
}
