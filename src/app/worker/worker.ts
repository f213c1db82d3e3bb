/**
 * The worker process, which runs jobs against Proxmox as well as the features' background loops.
 *
 * A worker has the API tokens that can change a cluster, but no chat tokens. It takes jobs from a queue in Redis, and
 * puts chat messages into an outbox for the bot to deliver. Any number of workers can run on any hosts. If one stops or
 * crashes, another takes over its jobs.
 *
 * `runWorker` is the core. In a classroom, where each student has a simulated cluster, it also runs once per student
 * inside the bot's process. `startWorker` adds what only a standalone process does, such as the Redis alarm and on-call
 * notifications.
 */
import { guardClients } from '../../cluster/guests/guards/guarded-client.ts'
import { RemoteGroupMembership } from '../../cluster/nodes/membership/membership-facts.ts'
import { answerVolumeLists } from '../../cluster/storage/volume-lists.ts'
import type { Config, Environment } from '../../config.ts'
import { pause } from '../../core/pause.ts'
import type { Membership } from '../../core/roles.ts'
import type { Secrets } from '../../core/secrets.ts'
import { steadyNow } from '../../core/time.ts'
import type { RunServices } from '../../core/worker.ts'
import { JobRunner } from '../../engine/jobs/job-runner.ts'
import { RedisTrackedTasks } from '../../engine/jobs/tracked-tasks.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { LimitedClusters } from '../../orders/limited-clusters.ts'
import { replan } from '../../orders/replan.ts'
import { findJobRefusal } from '../../orders/rights.ts'
import { OutcomeUnknown, PveError } from '../../proxmox/errors/errors.ts'
import { explainLine } from '../../proxmox/explain.ts'
import type { Clusters } from '../../proxmox/port.ts'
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
  /**
   * Whether to also run jobs that need the root password. The configuration must be loaded for the `root-worker` role.
   */
  root?: boolean
  /** Whether the cluster is simulated. The lab posts incidents to its own chat if no channel is configured. */
  lab?: boolean
  /** Makes jobs poll this many times more often, for tests on a fast simulator. Defaults to 1. */
  tempo?: number
}

/** Starts a worker process. Only `quorum lab` passes `labTime`, which returns its simulated time in milliseconds. */
export async function startWorker(
  options: WorkerOptions & { key: Buffer; membership: Membership; labTime?: () => number },
): Promise<{ close(): Promise<void> }> {
  const membership = createMembership(options.membership)
  const runtime = await connectRuntime({ ...options, membership, name: 'worker' })
  // The alarm notifies people when Redis is down. Start it first, then wait until Redis is usable.
  const alarm = new StoreAlarm(runtime, { ...options, role: 'worker', listDeliveries: deliverToPhones(runtime) })
  await alarm.startAndLoadStore()
  await alarm.waitUntilWritable()

  const lab = options.lab === true
  const queueOptions = toQueueOptions(runtime)

  // Only the bot has the chat tokens, so workers ask it which groups a user is in.
  const remoteMembership = new RemoteGroupMembership(queueOptions)
  membership.add('slack', remoteMembership)
  membership.add('discord', remoteMembership)

  const writers = openWriters(runtime)
  const worker = await runWorker(runtime, { ...options, writers, secrets: openSecrets(runtime, runtime.queueRedis) })
  const features = startFeaturesInWorkerProcess({
    runtime,
    environment: options.environment,
    lab,
    services: worker.services,
    clusters: worker.clusters,
    tempo: options.tempo,
  })
  // Respond to the bot's requests for the contents of storages.
  const volumeLists = answerVolumeLists(queueOptions, writers, (error) =>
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
    await remoteMembership.close()
    await runtime.close()
  }
  return { close: () => waitForClosing(closeAll(), worker.hasRunningJobs) }
}

/** The Proxmox clients that may change a cluster, one per cluster. */
type Writers = ReturnType<typeof openWriters>

interface RunningWorker {
  /** The services with which the worker plans a job again before running it. */
  services: DispatchServices
  clusters: Clusters
  jobServices: RunServices
  hasRunningJobs(): boolean
  close(): Promise<void>
}

interface WorkerParts {
  writers: Writers
  secrets: Secrets
  /**
   * Whether no other process uses this data in Redis, as for a student. The worker then polls less often for others'
   * work.
   */
  isAlone?: boolean
}

/** How long idle loops pause in a worker with `isAlone`. */
const idlePauseWhenAloneMs = 5000

/** Starts running jobs and watching the clusters, without on-call notifications. The caller must close the runtime. */
export async function runWorker(runtime: Runtime, options: WorkerOptions & WorkerParts): Promise<RunningWorker> {
  const { config, environment, writers, isAlone = false } = options
  const lab = options.lab === true
  const jobService = openJobService(runtime, writers)
  const restMs = isAlone ? idlePauseWhenAloneMs : undefined
  const tasks = startTaskPollers(runtime, writers, { tempo: options.tempo, restMs })
  const access = openAccess(runtime)
  // Only a root worker can log in as `root@pam`. It also answers the bot's requests that need that login.
  const rootAccessTo = options.root ? (cluster: string) => openRoot(config, runtime.nodes, writers, cluster) : undefined
  const rootAnswers = rootAccessTo && new RootAnswers(runtime, rootAccessTo, writers)
  if (!isAlone) rootAnswers?.start()

  const auditedEnds = openAuditedJobEnds(runtime, environment.dataDir, restMs)
  // Load the list of finished jobs before starting any, or a job could run twice.
  await auditedEnds.catchUp()

  const planning = openPlanning(runtime, { ...options, jobs: jobService, ends: auditedEnds, writers })
  const { services, clusters } = planning
  if (isAlone) rootAnswers?.startWithFirstQuestionOf(services)

  const context = { runtime, environment, lab, services, clusters }
  const expiries = startExpiryChecks(context)
  const jobServices: RunServices = {
    ...openFeatureJobServices(context),
    drafts: services.drafts,
    drains: services.drains,
    urls: services.urls,
    expiries,
  }
  // A job's services may only reach the machines of the job's own cluster.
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
      jobStore: runtime.jobStore,
      takeoverMs: environment.takeoverMs,
      tempo: options.tempo,
      actedJobs: runtime.actedJobs,
      expectations: runtime.expectations,
      audit: runtime.audit.log.append,
      outbox: runtime.outbox,
      secrets: options.secrets,
      // `forCluster` provides `root` and `services` for a job's own cluster. This default only reaches any hosts if
      // there is exactly one cluster.
      root: rootAccessTo?.(nameOnlyCluster(config)),
      access,
      guard: (clients, job) => guardClients(clients, job, services.configStore),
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
    trackedTasks: (cluster) => tasks.byCluster.get(cluster)!,
    replan: (record, mayGoOn, history) => replan(record, services, mayGoOn, history),
    whyNotAllowed: (record) => findJobRefusal({ ...runtime, clusters: new LimitedClusters(writers) }, record),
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
    clusters,
    services,
    jobServices,
    hasRunningJobs: () => runner.hasRunningJobs(),
    async close() {
      runtime.loops.abort()
      await features.close()
      await runner.close()
      // Close this after the runner, which may still take a job and then needs to know which ones have finished.
      await auditedEnds.close()
      await planning.close()
      await tasks.stop()
      await jobService.close()
      await access.close()
      await rootAnswers?.close()
    },
  }
}

/** Returns the options for a service that exchanges requests and responses with the bot through Redis. */
const toQueueOptions = (runtime: Runtime) => ({ ...runtime, redis: runtime.queueRedis, now: Date.now })

/**
 * Starts one poller per cluster, which reads the status of all running Proxmox tasks and shares it with every job
 * through a shared list in Redis.
 */
function startTaskPollers(
  runtime: Runtime,
  writers: Writers,
  pace: Pick<TaskPollerOptions, 'tempo' | 'restMs'>,
): { byCluster: Map<string, RedisTrackedTasks>; stop(): Promise<unknown> } {
  const { queueRedis: redis, subscriber, prefix, recordCrypto } = runtime
  const byCluster = new Map<string, RedisTrackedTasks>()
  const pollers: TaskPoller[] = []

  for (const cluster of writers.names) {
    const trackedTasks = new RedisTrackedTasks({
      redis,
      subscriber,
      prefix,
      recordCrypto,
      cluster,
      holder: runtime.process,
    })
    byCluster.set(cluster, trackedTasks)

    const poller = new TaskPoller({
      proxmox: writers.get(cluster),
      trackedTasks,
      clock: { now: steadyNow, wait: pause },
      ...pace,
      supervise: runtime.loops.supervise({ name: 'tasks', cluster }),
    })
    poller.start()
    pollers.push(poller)
  }

  async function stop(): Promise<void> {
    await Promise.all(pollers.map((poller) => poller.stop()))
    // Don't wait for this, since Redis may be down. The lease then expires by itself.
    for (const trackedTasks of byCluster.values()) trackedTasks.releaseLease().catch(() => {})
  }
  return { byCluster, stop }
}
