/**
 * A worker for the proof suite that runs inside the test's process but can be "killed" like a real one. Every important
 * write to Redis goes through the `storing` hook, so a scenario can kill the worker just before or after it.
 */

import { randomUUID } from 'node:crypto'
import { openAuditedJobEnds } from '../../src/app/audit.ts'
import { openWriters } from '../../src/app/clusters.ts'
import { createErrorExplainer } from '../../src/app/explain-error.ts'
import { openDrills } from '../../src/app/features/drills/drills.ts'
import { startUpsMonitors } from '../../src/app/features/power/ups.ts'
import { openPowerDevices } from '../../src/app/features/power-devices.ts'
import { restoreTestsFeature } from '../../src/app/features/restore-tests/feature.ts'
import { openJobService, openRuntime, openSecrets, type Runtime, strings } from '../../src/app/runtime.ts'
import { openAccess } from '../../src/app/worker/access.ts'
import { waitForClosing } from '../../src/app/worker/closing.ts'
import { openPlanning } from '../../src/app/worker/planning.ts'
import { openRoot } from '../../src/app/worker/root.ts'
import { openConfigStore } from '../../src/cluster/guests/config/config-store.ts'
import { ExpiryStore } from '../../src/cluster/guests/expiry/expiry-store.ts'
import { guardClients } from '../../src/cluster/guests/guards/guarded-client.ts'
import type { Config, Environment } from '../../src/config.ts'
import type { Card } from '../../src/core/cards/outbox.ts'
import type { Membership } from '../../src/core/roles.ts'
import { JobRunner } from '../../src/engine/jobs/job-runner.ts'
import { RedisTrackedTasks } from '../../src/engine/jobs/tracked-tasks.ts'
import type { ShutdownRecord } from '../../src/features/power/shutdown-record.ts'
import type { UpsState } from '../../src/features/power/ups/outage.ts'
import { LimitedClusters } from '../../src/orders/limited-clusters.ts'
import { replan } from '../../src/orders/replan.ts'
import { findJobRefusal } from '../../src/orders/rights.ts'
import { OutcomeUnknown, PveError } from '../../src/proxmox/errors/errors.ts'
import { explainLine } from '../../src/proxmox/explain.ts'
import type { KnownNodes } from '../../src/proxmox/http/known-nodes.ts'
import { type PollerClock, TaskPoller } from '../../src/proxmox/tasks/task-poller.ts'

/**
 * How long an idle task poller pauses. On the fast clock, it would otherwise query Redis hundreds of times a second. A
 * new task ends the pause.
 */
const restMs = 30_000

export interface WorkerProcess {
  /** Disconnects from Redis immediately. Any work in progress stops at its next use of Redis. */
  kill(): void
  /** Shuts down cleanly, as for a restart. */
  stop(): Promise<void>
}

/**
 * Starts the parts of `src/app/worker/worker.ts` that run jobs, without the watchers. They run in this process, so that
 * they can be killed hundreds of times and their waits follow the simulated clock.
 */
export async function startWorkerProcess(options: {
  config: Config
  environment: Environment
  key: Buffer
  membership: Membership
  clock: PollerClock
  /** Called before any Proxmox client is created. */
  prepareNodes(nodes: KnownNodes): void
  /** See `RunPorts.tempo`. */
  tempo?: number | undefined
  /** A hook around everything that a job stores permanently. `store` performs the write, and the hook may skip it. */
  storing<T>(what: string, store: () => Promise<T>): Promise<T>
  onFault(error: unknown): void
}): Promise<WorkerProcess> {
  const { config, environment, clock, storing, onFault } = options
  const runtime = await openRuntime({ ...options, name: 'proof' })
  const { queueRedis, requestRedis, subscriber, jobStore, audit } = runtime
  for (const nodes of runtime.nodes.values()) options.prepareNodes(nodes)
  let isDead = false
  // After a kill, writes never complete, so the job's code stops there.
  const guarded = <T>(what: string, store: () => Promise<T>): Promise<T> =>
    isDead ? new Promise(() => {}) : storing(what, store)
  // Hook into the job's stored steps, and into its last three writes: its end time, audit entry and final message.
  const { write, setStatus } = { write: jobStore.write.bind(jobStore), setStatus: jobStore.setStatus.bind(jobStore) }
  const { put, append } = { put: runtime.outbox.put.bind(runtime.outbox), append: audit.log.append }
  jobStore.write = (id, token, field, value) => guarded(field, () => write(id, token, field, value))
  jobStore.setStatus = (id, status) =>
    status.endedAt === undefined ? setStatus(id, status) : guarded('end', () => setStatus(id, status))
  audit.log.append = (entry) => (entry.kind === 'ended' ? guarded('entry', () => append(entry)) : append(entry))
  runtime.outbox.put = (card) => (isFinalJobCard(card) ? guarded('last card', () => put(card)) : put(card))
  guardPowerRecords(runtime, guarded)
  const writers = openWriters(runtime)
  const access = openAccess(runtime)
  const jobService = openJobService(runtime, writers)
  const boards = new Map(
    writers.names.map((cluster) => {
      const place = { redis: queueRedis, subscriber, prefix: runtime.prefix, recordCrypto: runtime.recordCrypto }
      return [cluster, new RedisTrackedTasks({ ...place, cluster, holder: randomUUID() })]
    }),
  )
  const pollers = writers.names.map(
    (cluster) => new TaskPoller({ proxmox: writers.get(cluster), trackedTasks: boards.get(cluster)!, clock, restMs }),
  )
  for (const poller of pollers) poller.start()
  const auditedEnds = openAuditedJobEnds(runtime, environment.dataDir)
  await auditedEnds.catchUp()
  const drills = openDrills(runtime, environment)
  const planning = openPlanning(runtime, { ...options, jobs: jobService, ends: auditedEnds, writers })
  const report = (error: unknown) => {
    onFault(error)
    return 'q-proof'
  }
  const runner = new JobRunner({
    ...runtime,
    redis: queueRedis,
    jobs: jobService,
    ports: {
      ...runtime,
      guard: (clients, job) => guardClients(clients, job, openConfigStore({ ...runtime, redis: queueRedis })),
      audit: audit.log.append,
      tempo: options.tempo,
      secrets: openSecrets(runtime, queueRedis),
      root: openRoot(config, runtime.nodes, writers, writers.names[0]!),
      access,
      services: {
        forgetRemovedNodes: async () => {},
        drills,
        work: runtime.work,
        urls: runtime.urls,
        powerDevices: openPowerDevices(runtime, environment),
        drafts: planning.services.drafts,
        drains: planning.services.drains,
        power: planning.services.power,
        ...restoreTestsFeature.jobServices({ runtime, environment, lab: false, ...planning }),
        expiries: new ExpiryStore({ ...runtime, redis: queueRedis }),
      },
      strings,
      nameOf: (identity) => runtime.access.nameOf(identity),
      isOutcomeUnknown: (error) =>
        error instanceof OutcomeUnknown || (error instanceof PveError && error.mayHaveTakenEffect),
      explain: createErrorExplainer(config),
      explainLine,
      now: clock.now,
      steadyNow: clock.now,
    },
    proxmox: (cluster) => writers.get(cluster),
    trackedTasks: (cluster) => boards.get(cluster)!,
    replan: (record, mayGoOn) => replan(record, planning.services, mayGoOn),
    whyNotAllowed: (record) => findJobRefusal({ ...runtime, clusters: new LimitedClusters(writers) }, record),
    report,
    endedJobs: runtime.ended,
    auditedEnds,
  })
  // Wait for BullMQ to connect. If it is closed while connecting, it leaks a connection, which a real kill can't do.
  await runner.bull.waitUntilReady()
  const upsMonitors = startUpsMonitors(runtime, {
    enqueue: (job) => guarded(`queue ${job.worker}`, () => jobService.enqueue(job)),
    lab: false,
  })
  const stopReading = () => {
    void upsMonitors.close()
    void auditedEnds.close()
    for (const poller of pollers) void poller.stop().catch(() => {})
  }
  return {
    kill() {
      isDead = true
      for (const redis of [queueRedis, requestRedis, subscriber]) redis.disconnect()
      void runner.bull.close(true).catch(() => {})
      stopReading()
      // Close the Proxmox connections, as the kernel does for a killed process.
      for (const name of writers.names) void writers.get(name).close()
      void access.close()
    },
    async stop() {
      await waitForClosing(runner.close(), () => runner.hasRunningJobs())
      stopReading()
      await Promise.all([planning.close(), jobService.close(), access.close()])
      await runtime.close()
    },
  }
}

/** Returns whether this is the final state of a job's chat message. */
const isFinalJobCard = ({ message: { job, state } }: Card): boolean =>
  job !== undefined && (state === 'ok' || state === 'warning' || state === 'failed')

type Guard = <T>(what: string, store: () => Promise<T>) => Promise<T>

/** Passes each write of a cluster shutdown's record, and each decision of the UPS rule, through `guarded`. */
function guardPowerRecords({ queueRedis, prefix }: Runtime, guarded: Guard): void {
  const evaluate = queueRedis.eval.bind(queueRedis) as (...args: unknown[]) => Promise<unknown>

  queueRedis.eval = (...args: unknown[]) => {
    // Pick the key and value out of the arguments that `SealedHash` passes when it writes.
    const [, , key, , , , sealed] = args
    const isPowerRecord = key === `${prefix}:ups` || key === `${prefix}:shutdown:main`
    if (!isPowerRecord || typeof sealed !== 'string') return evaluate(...args)

    // The stored value is a signature, a dot and the JSON.
    const value = JSON.parse(sealed.slice(sealed.indexOf('.') + 1))
    const point = key === `${prefix}:ups` ? nameDecision(value) : nameRecord(value)
    return guarded(point, () => evaluate(...args))
  }
}

/** Returns a name for this write that is the same in every run. `nameRecord` does the same for a shutdown. */
function nameDecision({ outage }: UpsState): string {
  const { stage, order, notices = {} } = outage ?? {}
  return `ups ${JSON.stringify([stage, order?.kind, order?.end?.state, Object.keys(notices)])}`
}

function nameRecord({ phase, haChange, ignoredSids = [], cephFlags, guests, nodes }: ShutdownRecord): string {
  const stoppedCount = guests.filter(({ stoppedAtSeconds }) => stoppedAtSeconds !== undefined).length
  const commandedCount = nodes.filter(({ commandedAtMs }) => commandedAtMs !== undefined).length
  return `record ${JSON.stringify([phase, haChange, ignoredSids.length, cephFlags, guests.length, stoppedCount, commandedCount])}`
}
