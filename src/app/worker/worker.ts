/**
 * The worker process, which runs jobs on Proxmox and the background loops of all features.
 *
 * It has the tokens that change a cluster, and none for a chat: it takes jobs from a queue in Redis, and puts cards
 * into the outbox for the bot to deliver. Any number of workers can run, on any host. When one stops or crashes,
 * another takes over its jobs.
 *
 * `runWorker` is the part that each student of a class also gets, inside the bot's process. `startWorker` adds what
 * only a real process does, such as the alarm about Redis and calls to people.
 */
import { RemoteGroupMembership } from '../../cluster/nodes/membership/membership-facts.ts'
import { answerVolumeLists } from '../../cluster/storage/volume-lists.ts'
import type { Config, Environment } from '../../config.ts'
import { pause } from '../../core/pause.ts'
import type { Membership } from '../../core/roles.ts'
import type { Secrets } from '../../core/secrets.ts'
import { steadyNow } from '../../core/time.ts'
import type { RunServices } from '../../core/worker.ts'
import { JobRunner } from '../../engine/jobs/job-runner.ts'
import { RedisTaskBoard } from '../../engine/jobs/task-board.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { replan } from '../../orders/replan.ts'
import { findJobRefusal } from '../../orders/rights.ts'
import { OutcomeUnknown, PveError } from '../../proxmox/errors/errors.ts'
import { explainLine } from '../../proxmox/explain.ts'
import { TaskPoller, type TaskPollerOptions } from '../../proxmox/tasks/task-poller.ts'
import { openAuditedJobEnds, startAuditUpkeep } from '../audit.ts'
import { nameOnlyCluster } from '../cluster-entries.ts'
import { keepNodesKnown, openReaders, openWriters } from '../clusters.ts'
import { createErrorExplainer } from '../explain-error.ts'
import { watchForLostRecords } from '../lost-records.ts'
import { createMembership } from '../membership.ts'
import { connectRuntime, openJobService, openSecrets, type Runtime, strings } from '../runtime.ts'
import { StoreAlarm } from '../store-alarm/store-alarm.ts'
import { deliverToPhones } from '../store-alarm/to-phones.ts'
import {
  limitToCluster,
  openFeatureJobServices,
  startFeaturesInWorker,
  startFeaturesInWorkerProcess,
} from '../wiring/feature-hooks.ts'
import { openAccess } from './access.ts'
import { waitForClosing } from './closing.ts'
import { startExpiryChecks } from './expiries.ts'
import { openPlanning } from './planning.ts'
import { openRoot } from './root.ts'
import { RootAnswers } from './root-answers.ts'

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

/** Starts a worker process. Only the lab passes `labTime`, its simulated clock in milliseconds. */
export async function startWorker(
  options: WorkerOptions & { key: Buffer; membership: Membership; labTime?: () => number },
): Promise<{ close(): Promise<void> }> {
  const membership = createMembership(options.membership)
  const runtime = await connectRuntime({ ...options, membership, name: 'worker' })
  const alarm = new StoreAlarm(runtime, { ...options, role: 'worker', listDeliveries: deliverToPhones(runtime) })
  await alarm.startAndLoadStore()
  await alarm.waitUntilWritable()

  const lab = options.lab === true
  const queues = toQueueOptions(runtime)

  // Only the bot has the chat tokens, so workers ask it who is in which group.
  const facts = new RemoteGroupMembership(queues, ['slack', 'discord'])
  membership.add(facts)

  const writers = openWriters(runtime)
  const worker = await runWorker(runtime, { ...options, writers, secrets: openSecrets(runtime, runtime.queueRedis) })
  const features = startFeaturesInWorkerProcess({
    runtime,
    environment: options.environment,
    lab,
    services: worker.services,
    tempo: options.tempo,
  })
  const volumeLists = answerVolumeLists(queues, writers, (error) =>
    runtime.log.warn({ error: error.message }, 'volume lists'),
  )

  keepNodesKnown(runtime, writers, worker.jobServices.forgetRemovedNodes)
  startAuditUpkeep(runtime)
  watchForLostRecords(runtime)

  const closeAll = async (): Promise<void> => {
    alarm.stop()
    runtime.loops.abort()
    await features.close()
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
  jobServices: RunServices
  hasRunningJobs(): boolean
  close(): Promise<void>
}

interface WorkerParts {
  writers: Writers
  secrets: Secrets
  /** No other process works on its store, as for a student. It then polls less often for the work of others. */
  isAlone?: boolean
}

/** The pause of a worker that is alone, in those loops that have nothing to do. */
const idlePauseWhenAloneMs = 5000

/** Runs jobs and watches the clusters, but calls nobody. The caller closes the runtime. */
export async function runWorker(runtime: Runtime, options: WorkerOptions & WorkerParts): Promise<RunningWorker> {
  const { config, environment, writers, isAlone = false } = options
  const lab = options.lab === true
  const jobService = openJobService(runtime, writers)
  const restMs = isAlone ? idlePauseWhenAloneMs : undefined
  const tasks = startTaskPollers(runtime, writers, { tempo: options.tempo, restMs })
  const access = openAccess(runtime)
  const rootAccessTo = options.root ? (cluster: string) => openRoot(config, runtime.nodes, writers, cluster) : undefined
  const rootAnswers = rootAccessTo && new RootAnswers(runtime, rootAccessTo, writers)
  if (!isAlone) rootAnswers?.start()

  const auditedEnds = openAuditedJobEnds(runtime, environment.dataDir, restMs)
  // No job may start before the ended ones are known, or it could run twice.
  await auditedEnds.catchUp()

  const planning = openPlanning(runtime, { ...options, jobs: jobService, ends: auditedEnds, writers })
  const { services } = planning
  if (isAlone) rootAnswers?.startWithFirstQuestionOf(services)

  const expiries = startExpiryChecks(runtime, services)

  const context = { runtime, environment, lab, services }
  const jobServices: RunServices = {
    ...openFeatureJobServices(context),
    drafts: services.drafts,
    drains: services.drains,
    expiries,
  }
  const jobServicesIn = (cluster: string): RunServices => ({
    ...jobServices,
    ...limitToCluster(cluster, jobServices, { runtime, environment, clients: writers }),
  })

  const runner = new JobRunner({
    redis: runtime.queueRedis,
    subscriber: runtime.subscriber,
    prefix: runtime.prefix,
    catalogue: runtime.catalogue,
    jobs: jobService,
    locks: runtime.locks,
    work: runtime.work,
    ports: {
      runs: runtime.runs,
      takeoverMs: environment.takeoverMs,
      tempo: options.tempo,
      actedJobs: runtime.actedJobs,
      expectations: runtime.expectations,
      audit: runtime.audit.log.append,
      outbox: runtime.outbox,
      secrets: options.secrets,
      root: rootAccessTo?.(nameOnlyCluster(config)),
      access,
      services: jobServices,
      forCluster: (cluster) => ({ root: rootAccessTo?.(cluster), services: jobServicesIn(cluster) }),
      offerNextStep: (card, record) => services.nextSteps.addToResult(card, record, services),
      strings,
      nameOf: (identity) => runtime.access.nameOf(identity),
      isOutcomeUnknown: (error) =>
        error instanceof OutcomeUnknown || (error instanceof PveError && error.mayHaveTakenEffect),
      explain: createErrorExplainer(config),
      explainLine,
      now: Date.now,
    },
    proxmox: (cluster) => writers.get(cluster),
    board: (cluster) => tasks.boards.get(cluster)!,
    replan: (record, mayGoOn, history) => replan(record, services, mayGoOn, history),
    whyNotAllowed: (record) => findJobRefusal({ ...runtime, proxmox: writers }, record),
    report: runtime.report,
    log: runtime.log,
    endedJobs: runtime.ended,
    auditedEnds,
  })

  const features = startFeaturesInWorker({
    ...context,
    config,
    jobs: jobService,
    jobServices,
    readers: openReaders(runtime),
    writers,
    accessTokens: access,
    isAlone,
    restMs,
  })

  runtime.log.info({ clusters: writers.names, root: options.root === true }, 'worker ready')
  return {
    services,
    jobServices,
    hasRunningJobs: () => runner.hasRunningJobs(),
    async close() {
      runtime.loops.abort()
      await features.close()
      await runner.close()
      // Until the runner is closed it may take a job, and must then know which ones have ended.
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
const toQueueOptions = (runtime: Runtime) => ({ ...runtime, redis: runtime.queueRedis, now: Date.now })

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
      supervise: runtime.loops.supervise({ name: 'tasks', cluster }),
    })
    poller.start()
    pollers.push(poller)
  }

  return { boards, stop: () => Promise.all(pollers.map((poller) => poller.stop())) }
}
