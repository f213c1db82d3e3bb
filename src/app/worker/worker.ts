import { MembershipFacts } from '../../cluster/nodes/membership/membership-facts.ts'
import { answerVolumeLists } from '../../cluster/storage/volume-lists.ts'
import type { Config, Environment } from '../../config.ts'
import { pause } from '../../core/pause.ts'
import type { Membership } from '../../core/roles.ts'
import type { Secrets } from '../../core/secrets.ts'
import { steadyNow } from '../../core/time.ts'
import { JobRunner } from '../../engine/jobs/job-runner.ts'
import { RedisTaskBoard } from '../../engine/jobs/task-board.ts'
import { RightsBoard } from '../../features/doctor/rights-board.ts'
import type { DrillServices } from '../../features/drills/drills.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { replan } from '../../orders/replan.ts'
import { stillAllowed } from '../../orders/rights.ts'
import { OutcomeUnknown, PveError } from '../../proxmox/errors/errors.ts'
import { explainLine } from '../../proxmox/errors/explain.ts'
import { TaskPoller, type TaskPollerOptions } from '../../proxmox/tasks/task-poller.ts'
import { keepAudit, readEnds } from '../audit.ts'
import { limitDrillsTo, nameOnlyCluster } from '../cluster-entries.ts'
import { keepNodesKnown, openReaders, openWriters } from '../clusters.ts'
import { reportRights } from '../doctor.ts'
import { openDrillSchedules, openDrills } from '../drills.ts'
import { explainer } from '../explain-error.ts'
import { openIncidents } from '../incidents.ts'
import { watchForLostRecords } from '../lost-records.ts'
import { createMembership } from '../membership.ts'
import { startOncall } from '../oncall.ts'
import { connectRuntime, openJobService, openSecrets, type Runtime, strings } from '../runtime.ts'
import { StoreAlarm } from '../store-alarm/store-alarm.ts'
import { deliverToPhones } from '../store-alarm/to-phones.ts'
import { openTokenTest } from '../tokens.ts'
import { startWatchers } from '../watch.ts'
import { openAccess } from './access.ts'
import { waitForClosing } from './closing.ts'
import { startScheduleManager } from './drill-schedules.ts'
import { startExpiryChecks } from './expiries.ts'
import { startHandovers } from './handovers.ts'
import { startBriefs, startHealthChecks } from './health.ts'
import { startIncidentUpdaters, startVerdictPosters } from './incidents.ts'
import { openPlanning } from './planning.ts'
import { watchForReturnedNodes } from './returned-nodes.ts'
import { openRoot } from './root.ts'
import { RootAnswers } from './root-answers.ts'
import { startUpsMonitors } from './ups.ts'

interface WorkerOptions {
  config: Config
  environment: Environment
  /** Also runs jobs that need root's password. The configuration must be loaded for the role `root-worker`. */
  root?: boolean
  /** If no channel is configured, the lab posts incidents to its own chat. */
  lab?: boolean
  /** For tests on a fast simulator: how much more often jobs read what they wait for. @default 1 */
  tempo?: number
}

/**
 * The worker process: runs jobs on Proxmox, watches the clusters and calls people on call. Any number can run, on any
 * host. `labTime` is the simulated clock, in milliseconds.
 */
export async function startWorker(
  options: WorkerOptions & { key: Buffer; membership: Membership; labTime?: () => number },
): Promise<{ close(): Promise<void> }> {
  const membership = createMembership(options.membership)
  const runtime = await connectRuntime({ ...options, membership, name: 'worker' })
  const alarm = new StoreAlarm(runtime, { ...options, role: 'worker', listDeliveries: deliverToPhones(runtime) })
  await alarm.startAndLoadStore()
  await alarm.waitUntilWritable()

  const lab = options.lab === true
  const queues = queueAccess(runtime)

  // Only the bot has the chat tokens, so workers ask it who is in which group.
  const facts = new MembershipFacts(queues, ['slack', 'discord'])
  membership.add(facts)

  const writers = openWriters(runtime)
  const worker = await runWorker(runtime, { ...options, writers, secrets: openSecrets(runtime, runtime.queueRedis) })
  const oncall = startOncall(runtime, openIncidents(runtime, lab))
  const volumeLists = answerVolumeLists(queues, writers, (error) =>
    runtime.log.warn({ error: error.message }, 'volume lists'),
  )

  const stopLearning = keepNodesKnown(writers)
  const stopAudit = keepAudit(runtime)
  const stopMonitor = watchForLostRecords(runtime)
  const stopHealthChecks = startHealthChecks(runtime, worker.services, lab)
  const stopHandovers = startHandovers(runtime, worker.services, openIncidents(runtime, lab).posts)

  const closeAll = async (): Promise<void> => {
    alarm.stop()
    stopHealthChecks()
    stopHandovers()
    stopAudit()
    stopMonitor()
    stopLearning()
    await oncall.close()
    await worker.close()
    await volumeLists.close()
    await facts.close()
    await runtime.close()
  }
  return { close: () => waitForClosing(closeAll(), worker.hasRunningJobs) }
}

type Writers = ReturnType<typeof openWriters>

interface RunningWorker {
  /** The services with which it plans a job again. */
  services: DispatchServices
  drills: DrillServices
  hasRunningJobs(): boolean
  close(): Promise<void>
}

interface WorkerParts {
  writers: Writers
  secrets: Secrets
  /** No other process works on its store, as for a student. It then looks less often for what others may have left there. */
  isAlone?: boolean
}

/** The pause of a worker that is alone, in those loops that have nothing to do. */
const restMsAlone = 5000

/** Runs jobs and watches the clusters, but calls nobody. The caller closes the runtime. */
export async function runWorker(runtime: Runtime, options: WorkerOptions & WorkerParts): Promise<RunningWorker> {
  const { config, writers } = options
  const lab = options.lab === true
  const jobService = openJobService(runtime, writers)
  const restMs = options.isAlone ? restMsAlone : undefined
  const tasks = startTaskPollers(runtime, writers, { tempo: options.tempo, restMs })
  const access = openAccess(runtime)
  const rootOf = options.root ? (cluster: string) => openRoot(config, runtime.nodes, writers, cluster) : undefined
  const rootAnswers = rootOf && new RootAnswers(runtime, rootOf, writers)
  if (!options.isAlone) rootAnswers?.start()

  const auditedEnds = readEnds(runtime, options.environment.dataDir, restMs)
  // No job may start before the ended ones are known, or it could run twice.
  await auditedEnds.catchUp()

  const schedules = openDrillSchedules(runtime)
  const drills = openDrills(runtime, schedules, { ...options.environment, lab })
  const planning = openPlanning(runtime, { ...options, jobs: jobService, schedules, ends: auditedEnds, writers })
  if (options.isAlone) rootAnswers?.startWithFirstQuestionOf(planning.services)

  const expiries = startExpiryChecks(runtime, planning.services)
  const briefs = startBriefs(runtime, planning.services)
  const stopStartOffers = watchForReturnedNodes(runtime, planning.services)

  const { drafts, drains, power } = planning.services
  const jobServices = { drills, drafts, drains, power, expiries: expiries.store }
  const drillsOf = (cluster: string) =>
    limitDrillsTo(cluster, drills, runtime, { clients: writers, labControl: options.environment.labControl })

  const worker = new JobRunner({
    redis: runtime.queueRedis,
    subscriber: runtime.subscriber,
    prefix: runtime.prefix,
    catalogue: runtime.catalogue,
    jobs: jobService,
    locks: runtime.locks,
    ports: {
      runs: runtime.runs,
      takeoverMs: options.environment.takeoverMs,
      tempo: options.tempo,
      actedJobs: runtime.actedJobs,
      expectations: runtime.expectations,
      audit: runtime.audit.log.append,
      outbox: runtime.outbox,
      secrets: options.secrets,
      root: rootOf?.(nameOnlyCluster(config)),
      access,
      services: jobServices,
      forCluster: (cluster) => ({ root: rootOf?.(cluster), services: { ...jobServices, drills: drillsOf(cluster) } }),
      strings,
      nameOf: (identity) => runtime.access.nameOf(identity),
      isOutcomeUnknown: (error) =>
        error instanceof OutcomeUnknown || (error instanceof PveError && error.mayHaveTakenEffect),
      explain: explainer(config),
      explainLine,
      now: Date.now,
    },
    proxmox: (cluster) => writers.get(cluster),
    board: (cluster) => tasks.boards.get(cluster)!,
    replan: (record, mayGoOn, history) => replan(record, planning.services, mayGoOn, history),
    whyNotAllowed: (record) => stillAllowed({ ...runtime, proxmox: writers }, record),
    report: runtime.report,
    log: runtime.log,
    endedJobs: runtime.ended,
    auditedEnds,
  })

  const readers = openReaders(runtime)
  const incidentUpdaters = startIncidentUpdaters(runtime, readers, lab, { ...options.environment, restMs })
  const verdictPosters = startVerdictPosters(runtime, readers, lab)
  const watchers = startWatchers(runtime, config, readers)
  const scheduleManager = startScheduleManager(runtime, {
    ...options,
    schedules,
    drills,
    jobs: jobService,
  })
  const upsMonitors = startUpsMonitors(runtime, { enqueue: jobService.enqueue, lab })
  const rightsReports = reportRights({
    testTokens: options.isAlone ? undefined : openTokenTest(runtime, planning.services, { writers, lab }),
    config,
    nodes: runtime.nodes,
    board: new RightsBoard(runtime.queueRedis, runtime.prefix, runtime.recordCrypto),
    writers,
    access,
    onError: (error) => runtime.log.warn({ error: String(error) }, 'the report on the acting token'),
  })

  runtime.log.info({ clusters: writers.names, root: options.root === true }, 'worker ready')
  return {
    services: planning.services,
    drills,
    hasRunningJobs: () => worker.hasRunningJobs(),
    async close() {
      expiries.stop()
      stopStartOffers()
      rightsReports.stop()
      await Promise.all(incidentUpdaters.map((updater) => updater.stop()))
      await Promise.all(verdictPosters.map((poster) => poster.stop()))
      await briefs.close()
      await watchers.close()
      await scheduleManager.close()
      await upsMonitors.close()
      await worker.close()
      // Until the worker is closed it may take a job, which needs the ended ones.
      await auditedEnds.close()
      await planning.close()
      await tasks.stop()
      await jobService.close()
      await access.close()
      await rootAnswers?.close()
    },
  }
}

/** What a service needs to exchange questions and answers with the bot. */
const queueAccess = (runtime: Runtime) => ({ ...runtime, redis: runtime.queueRedis, now: Date.now })

/** One poller per cluster reads the state of all running Proxmox tasks, and its board shares that with every job. */
function startTaskPollers(
  runtime: Runtime,
  writers: Writers,
  pace: Pick<TaskPollerOptions, 'tempo' | 'restMs'>,
): { boards: Map<string, RedisTaskBoard>; stop(): Promise<unknown> } {
  const { queueRedis: redis, subscriber, prefix, recordCrypto } = runtime
  const boards = new Map<string, RedisTaskBoard>()
  const pollers: TaskPoller[] = []

  for (const cluster of writers.names) {
    const board = new RedisTaskBoard({ redis, subscriber, prefix, recordCrypto, cluster, holder: runtime.process })
    boards.set(cluster, board)

    const poller = new TaskPoller({
      proxmox: writers.get(cluster),
      board,
      clock: { now: steadyNow, wait: pause },
      ...pace,
      onError: (error) => runtime.log.warn({ cluster, error: String(error) }, 'task poller'),
    })
    poller.start()
    pollers.push(poller)
  }

  return { boards, stop: () => Promise.all(pollers.map((poller) => poller.stop())) }
}
