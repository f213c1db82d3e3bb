/**
 * Finds the Quorum job that explains why a node is off or a guest isn't running, for commands such as `status`, `down`
 * and `why`. Such deliberate changes are Quorum's "own acts".
 *
 * Proxmox can't tell us this. A node that a failover drill has taken down looks like a failed node, and the guests that
 * a node's reboot has stopped appear to have been stopped by root. So we look at Quorum's own job records.
 *
 * A job that goes wrong opens an incident, so we never attribute to a job a node or guest that an open incident reports
 * as failed.
 */
import { z } from 'zod'
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { shortJobId } from '../../core/job-id.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Services } from '../../core/services.ts'
import type { NodeOutage, OwnJob, WorkFilter } from '../../core/work/own-work.ts'
import type { Proxmox, Task } from '../../proxmox/port.ts'
import { isByHa } from '../watch/tasks.ts'
import { guestsStillDown } from './affected.ts'
import { activeFaultsOf } from './faults/guest-fault.ts'
import { type Incident, isActive } from './incidents.ts'
import { isByNodeShutdown } from './read-cluster.ts'

export const actTexts = defineTexts({
  en: {
    job: '“{title}”, requested by {who} (job {id})',
    onRequest: 'On request',
    lastJob: 'Last job',
    runs: 'A job is working on it: {job}.',
    tookOff: 'It is off on request: {job}.',
    wait: 'Wait for job {id}, which takes care of this.',
    follow: 'Follow the job.\n`/pve job show {id}`',
  },
  es: {
    job: '«{title}», solicitado por {who} (trabajo {id})',
    onRequest: 'A pedido',
    lastJob: 'Último trabajo',
    runs: 'Hay un trabajo en curso: {job}.',
    tookOff: 'Se apagó a pedido: {job}.',
    wait: 'Espera al trabajo {id}, que se encarga de esto.',
    follow: 'Sigue el trabajo.\n`/pve job show {id}`',
  },
})

export type NamedJob = Pick<OwnJob, 'id' | 'title' | 'requester' | 'requesterName'>

/**
 * Describes a job and who requested it. We strip question marks, because a drill's title is its confirmation question.
 */
export const describeJob = (
  { id, title, requester, requesterName = requester }: NamedJob,
  language: Language,
): string =>
  interpolate(actTexts[language].job, { title: title.replace(/^¿|\?$/g, ''), who: requesterName, id: shortJobId(id) })

export const isUnderWay = (job: OwnJob | undefined): boolean => job !== undefined && job.endedAt === undefined

const StorageDrill = z.object({ kind: z.literal('storage'), storage: z.string() })

/**
 * Returns the storage that a drill disconnects its node from. Returns `undefined` for other jobs with an outage, which
 * take the whole node down.
 */
export const findCutStorage = ({ payload }: OwnJob): string | undefined => StorageDrill.safeParse(payload).data?.storage

export const describeAct = (job: OwnJob, language: Language): string =>
  interpolate(actTexts[language][isUnderWay(job) ? 'runs' : 'tookOff'], { job: describeJob(job, language) })

export const adviseToFollow = ({ id }: OwnJob, language: Language): string =>
  interpolate(actTexts[language].follow, { id: shortJobId(id) })

export function listNodeActFields({ byNode }: OwnActs, language: Language): Field[] {
  const lines = [...byNode].map(([node, job]) => `${node}: ${describeJob(job, language)}`)
  return lines.length === 0 ? [] : [{ name: actTexts[language].onRequest, value: lines.join('\n') }]
}

interface Context {
  proxmox: Proxmox
  services: Pick<Services, 'work' | 'incidents'>
  cluster: string
  signal: AbortSignal
}

interface Question {
  offlineNodes: readonly string[]
  /** The guests to explain, such as `vm:100`. */
  sids: readonly string[]
  /** The open incidents. */
  incidents: readonly Incident[]
  /** Recent tasks, which show who stopped each guest. Only pass them if the guests are off. */
  tasks?: readonly Task[] | undefined
}

interface OwnActs {
  byNode: Map<string, OwnJob>
  bySid: Map<string, OwnJob>
}

/** Returns the job responsible for each node and guest that has one. Returns empty maps if the lookup fails. */
export function readOwnActs(context: Context, question: Question): Promise<OwnActs> {
  const none: OwnActs = { byNode: new Map(), bySid: new Map() }
  return bestEffort(findActs(context, question), 'nothing is put down to a job', none)
}

async function findActs(context: Context, question: Question): Promise<OwnActs> {
  const { services, cluster } = context
  const { incidents, tasks = [] } = question
  const faults = incidents.flatMap(activeFaultsOf).map(({ fault }) => fault)
  const failedSids = new Set([...incidents.flatMap(guestsStillDown), ...faults].map(({ guest }) => guest))
  const sids = question.sids.filter((sid) => !failedSids.has(sid))

  const [outages, runningJobs] = await Promise.all([services.work.listOutages(cluster), readRunningJobs(context, sids)])
  const currentOutages = await filterCurrentOutages(context, outages, question)
  const stopJobs = await readStopJobs(context, sids, tasks, outages)

  const bySid = new Map<string, OwnJob>()
  // Prefer a running job that changes the guest, then one that has taken its node down, then the job that stopped it.
  for (const sid of sids) {
    const outage = currentOutages.find(({ job, guests }) => isUnderWay(job) && guests.includes(sid))
    const job = runningJobs.get(sid) ?? outage?.job ?? stopJobs.get(sid)
    if (job) bySid.set(sid, job)
  }
  // Outages are listed newest first. Reverse them, so that each node's newest one ends up in the map.
  return { byNode: new Map(currentOutages.toReversed().map(({ node, job }) => [node, job])), bySid }
}

async function readRunningJobs({ services, cluster }: Context, sids: readonly string[]): Promise<Map<string, OwnJob>> {
  const sidBySubject = new Map(sids.map((sid) => [`guest:${vmidOfSid(sid)}`, sid]))
  const changesAny: WorkFilter = ({ subjects }) => subjects.changes.some((subject) => sidBySubject.has(subject))
  const jobs = sids.length === 0 ? [] : await services.work.listRunning(cluster, changesAny)

  const bySid = new Map<string, OwnJob>()
  for (const job of jobs) {
    for (const sid of job.subjects.changes.flatMap((subject) => sidBySubject.get(subject) ?? [])) bySid.set(sid, job)
  }
  return bySid
}

/**
 * Keeps the outages that still explain a node's state. A node that a job shut down may have come back and failed since.
 * We can tell that it hasn't if its loss is still one of the job's expected problems.
 */
async function filterCurrentOutages(
  { services, cluster }: Context,
  outages: readonly NodeOutage[],
  { offlineNodes, incidents }: Question,
): Promise<NodeOutage[]> {
  const problems = incidents.flatMap((incident) => incident.problems).filter(isActive)
  const failedNodes = problems.filter(({ kind }) => kind.startsWith('node.')).map(({ node }) => node)
  const expectedProblems = offlineNodes.length === 0 ? [] : await services.incidents.listExpectedProblems(cluster)

  return outages.filter(({ node, job, isExpected }) => {
    if (failedNodes.includes(node)) return false
    // The node is online, so only a job that is still running and expects it to be off has anything to explain.
    if (!offlineNodes.includes(node)) return isExpected && isUnderWay(job)
    return (
      isExpected || expectedProblems.some((problem) => problem.job === job.id && problem.event.kind === 'node.lost')
    )
  })
}

/** The tolerance when comparing with a node's clock, which we read in whole seconds and with some delay. */
const clockToleranceMs = 10_000

/** Matches the payload of a job that has asked HA to stop or disable a guest. */
const StopThroughHa = z.object({ awaits: z.object({ sid: z.string(), state: z.enum(['stopped', 'disabled']) }) })

/**
 * Finds the job behind the last stop of each guest. Usually that is the job that started the stop task. If HA stopped
 * the guest, we look for a job that shut down its node or set its HA state.
 */
async function readStopJobs(
  { services, proxmox, cluster, signal }: Context,
  sids: readonly string[],
  tasks: readonly Task[],
  outages: readonly NodeOutage[],
): Promise<Map<string, OwnJob | undefined>> {
  const stopsByVmid = findLastStops(tasks)
  let clusterSeconds: Promise<number | undefined> | undefined
  let haJobs: Promise<OwnJob[]> | undefined

  /** Finds the job of a command like `ha set web1 state:stopped`. It starts no task, and HA stops the guest as root. */
  async function findRequestedState(sid: string): Promise<Pick<NodeOutage, 'job' | 'untilMs'> | undefined> {
    haJobs ??= services.work.listEnded(cluster, ({ worker, values }) => worker === 'ha-config' && 'state' in values)
    const job = (await haJobs).find(({ payload }) => StopThroughHa.safeParse(payload).data?.awaits.sid === sid)
    return job && { job, untilMs: job.endedAt! }
  }

  async function findJob(sid: string): Promise<OwnJob | undefined> {
    const stop = stopsByVmid.get(vmidOfSid(sid))!
    if (!isByHa(stop)) return services.work.findByTask(cluster, stop.upid)

    const cause = isByNodeShutdown(stop, tasks)
      ? outages.find(({ node, guests }) => node === stop.node && guests.includes(sid))
      : await findRequestedState(sid)
    if (!cause) return services.work.findByTask(cluster, stop.upid)
    if (Date.now() < cause.untilMs) return cause.job

    // A stop after the job ended has another cause. Compare ages instead of times, because the clocks may differ.
    clusterSeconds ??= bestEffort(proxmox.nodeTime('localhost', { signal, wait: 'probe' }), 'no job is named')
    const nowSeconds = await clusterSeconds
    if (nowSeconds === undefined) return undefined

    const stopAgeMs = (nowSeconds - stop.starttime) * 1000
    return stopAgeMs + clockToleranceMs >= Date.now() - cause.untilMs ? cause.job : undefined
  }

  const stoppedSids = sids.filter((sid) => stopsByVmid.has(vmidOfSid(sid)))
  return new Map(await Promise.all(stoppedSids.map(async (sid) => [sid, await findJob(sid)] as const)))
}

/** Returns the last stop task of each guest that hasn't been started or replaced since, by VMID. */
function findLastStops(tasks: readonly Task[]): Map<number, Task> {
  const stops = new Map<number, Task>()
  // Replay the tasks in order. Their types begin with `qm` for a VM, `vz` for a container and `ha` for a request to HA.
  for (const task of tasks.toSorted((a, b) => a.starttime - b.starttime)) {
    const vmid = Number(task.id)
    // Count a shutdown even if its task timed out or was stopped, because the guest continues to shut down.
    const isStop =
      /^(qm|vz)shutdown$/.test(task.type) || (/^(qm|vz|ha)(stop|suspend)$/.test(task.type) && hasSucceeded(task))
    // When HA carries out a user's `hastop` request, keep the request, since it shows who asked.
    const carriesOutRequest = isByHa(task) && stops.get(vmid)?.type === 'hastop'

    if (/^(qm|vz|ha)(start|resume|create|restore|destroy)$/.test(task.type)) stops.delete(vmid)
    else if (isStop && !carriesOutRequest) stops.set(vmid, task)
  }
  return stops
}
