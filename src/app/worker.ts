import { answerHostMeasurements } from '../cluster/nodes/host-looks.ts'
import { MembershipFacts } from '../cluster/nodes/membership/membership-facts.ts'
import { answerRootChecks } from '../cluster/nodes/root-access.ts'
import { answerVolumeLists } from '../cluster/storage/volume-lists.ts'
import type { Config, Environment } from '../config.ts'
import type { DispatchServices } from '../core/events.ts'
import { replan } from '../core/orders/replan.ts'
import { stillAllowed } from '../core/orders/rights.ts'
import { pause } from '../core/pause.ts'
import type { Membership } from '../core/roles.ts'
import type { Secrets } from '../core/secrets.ts'
import { JobRunner } from '../engine/jobs/job-runner.ts'
import { RedisTaskBoard } from '../engine/jobs/task-board.ts'
import { RightsBoard } from '../features/doctor/rights-board.ts'
import type { DrillServices } from '../features/drills/drills.ts'
import { OutcomeUnknown, PveError } from '../proxmox/errors.ts'
import { explainLine } from '../proxmox/explain.ts'
import { TaskPoller } from '../proxmox/tasks/task-poller.ts'
import { keepAudit, readEnds } from './audit.ts'
import { keepNodesKnown, openReaders, openWriters } from './clusters.ts'
import { reportRights } from './doctor.ts'
import { openDrillSchedules, openDrills } from './drills.ts'
import { explainer } from './explain-error.ts'
import { openIncidents } from './incidents.ts'
import { watchForLostRecords } from './lost-records.ts'
import { createMembership } from './membership.ts'
import { startOncall } from './oncall.ts'
import { openJobService, openRuntime, openSecrets, type Runtime, words } from './runtime.ts'
import { startWatchers } from './watch.ts'
import { openAccess } from './worker/access.ts'
import { createRootChecker } from './worker/check-root.ts'
import { waitForClosing } from './worker/closing.ts'
import { startScheduleManager } from './worker/drill-schedules.ts'
import { startExpiryChecks } from './worker/expiries.ts'
import { startBriefs, startHealthChecks } from './worker/health.ts'
import { startIncidentUpdaters } from './worker/incidents.ts'
import { createHostMeasurer } from './worker/measure-hosts.ts'
import { openPlanning } from './worker/planning.ts'
import { openRoot } from './worker/root.ts'

interface WorkerOptions {
  config: Config
  environment: Environment
  /** Also runs jobs that need root's password. The configuration must be loaded for the role `root-worker`. */
  root?: boolean
  /** If no channel is configured, the lab posts incidents to its own chat. */
  lab?: boolean
}

/**
 * The worker process: runs jobs on Proxmox, watches the clusters and calls people on call. Any number can run, on any
 * host. `labTime` is the simulated clock, in milliseconds.
 */
export async function startWorker(
  options: WorkerOptions & { key: Buffer; membership: Membership; labTime?: () => number },
): Promise<{ close(): Promise<void> }> {
  const membership = createMembership(options.membership)
  const runtime = await openRuntime({ ...options, membership, name: 'worker' })
  // Only the bot has the chat tokens, so workers ask it who is in which group.
  const facts = new MembershipFacts({ ...runtime, redis: runtime.queueRedis, now: Date.now }, ['slack', 'discord'])
  membership.add(facts)
  const writers = openWriters(runtime)
  const worker = await runWorker(runtime, { ...options, writers, secrets: openSecrets(runtime, runtime.queueRedis) })
  const oncall = startOncall(runtime, openIncidents(runtime, options.lab === true))
  const volumeLists = answerVolumeLists({ ...runtime, redis: runtime.queueRedis, now: Date.now }, writers, (error) =>
    runtime.log.warn({ error: error.message }, 'volume lists'),
  )
  const stopLearning = keepNodesKnown(writers)
  const stopAudit = keepAudit(runtime)
  const stopMonitor = watchForLostRecords(runtime)
  const stopHealthChecks = startHealthChecks(runtime, worker.services, options.lab === true)
  const closeAll = async (): Promise<void> => {
    stopHealthChecks()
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

/** Runs jobs and watches the clusters, but calls nobody. The caller closes the runtime. `services` are those with which it plans. */
export async function runWorker(
  runtime: Runtime,
  options: WorkerOptions & { writers: ReturnType<typeof openWriters>; secrets: Secrets },
): Promise<{ services: DispatchServices; drills: DrillServices; hasRunningJobs(): boolean; close(): Promise<void> }> {
  const { config, writers } = options
  const jobService = openJobService(runtime, writers)
  const boards = new Map(
    writers.names.map((cluster) => [
      cluster,
      new RedisTaskBoard({
        redis: runtime.queueRedis,
        subscriber: runtime.subscriber,
        prefix: runtime.prefix,
        seal: runtime.seal,
        cluster,
        holder: runtime.process,
      }),
    ]),
  )
  const pollers = writers.names.map(
    (cluster) =>
      new TaskPoller({
        proxmox: writers.get(cluster),
        board: boards.get(cluster)!,
        clock: { now: Date.now, wait: pause },
        onError: (error) => runtime.log.warn({ cluster, error: String(error) }, 'task poller'),
      }),
  )
  for (const poller of pollers) poller.start()
  const explain = explainer(config)
  const access = openAccess(runtime)
  const root = options.root ? openRoot(config, runtime.nodes, writers) : undefined
  const looks =
    root &&
    answerHostMeasurements({
      ...runtime,
      redis: runtime.queueRedis,
      now: Date.now,
      look: createHostMeasurer(root, writers),
    })
  const rootChecks =
    root &&
    answerRootChecks(
      { ...runtime, redis: runtime.queueRedis, now: Date.now },
      createRootChecker(root, writers),
      (error) => runtime.log.warn({ error: error.message }, 'root checks'),
    )
  const auditedEnds = readEnds(runtime, options.environment.dataDir)
  // No job may start before the ended ones are known, or it could run twice.
  await auditedEnds.catchUp()
  const schedules = openDrillSchedules(runtime)
  const drills = openDrills(runtime, schedules, { ...options.environment, lab: options.lab === true })
  const planning = openPlanning(runtime, { ...options, jobs: jobService, schedules, ends: auditedEnds, writers })
  const expiries = startExpiryChecks(runtime, planning.services)
  const briefs = startBriefs(runtime, planning.services)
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
      actedJobs: runtime.actedJobs,
      expectations: runtime.expectations,
      audit: runtime.audit.log.append,
      outbox: runtime.outbox,
      secrets: options.secrets,
      ...(root ? { root } : {}),
      access,
      services: {
        drills,
        drafts: planning.services.drafts,
        drains: planning.services.drains,
        expiries: expiries.store,
      },
      words,
      nameOf: (identity) => runtime.access.nameOf(identity),
      isOutcomeUnknown: (error) =>
        error instanceof OutcomeUnknown || (error instanceof PveError && error.mayHaveTakenEffect),
      explain,
      explainLine,
      now: Date.now,
    },
    proxmox: (cluster) => writers.get(cluster),
    board: (cluster) => boards.get(cluster)!,
    replan: (record, mayGoOn) => replan(record, planning.services, mayGoOn),
    whyNotAllowed: (record) => stillAllowed({ ...runtime, proxmox: writers }, record),
    report: runtime.report,
    log: runtime.log,
    endedJobs: runtime.ended,
    auditedEnds,
  })
  const readers = openReaders(runtime)
  const keepers = startIncidentUpdaters(runtime, readers, options.lab === true, options.environment.labControl)
  const watchers = startWatchers(runtime, config, readers)
  const drillTimes = startScheduleManager(runtime, {
    ...options,
    schedules,
    drills,
    jobs: jobService,
  })
  const reports = reportRights({
    config,
    board: new RightsBoard(runtime.queueRedis, runtime.prefix, runtime.seal),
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
      reports.stop()
      await Promise.all(keepers.map((keeper) => keeper.stop()))
      await briefs.close()
      await watchers.close()
      await drillTimes.close()
      await worker.close()
      // Until the worker is closed it may take a job, which needs the ended ones.
      await auditedEnds.close()
      await planning.close()
      await Promise.all(pollers.map((poller) => poller.stop()))
      await jobService.close()
      await access.close()
      await looks?.close()
      await rootChecks?.close()
    },
  }
}
