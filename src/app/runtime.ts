/**
 * Builds the `Runtime`: the connections, stores and settings that every bot and worker needs.
 *
 * The processes share no memory. They exchange lines, jobs and cards through Redis, and sign what they store with the
 * installation's key, so that write access to Redis is not enough to forge a job.
 *
 * A start has two steps. `connectRuntime` does not wait for Redis, so that the process can raise an alarm if Redis is
 * down. `loadStore` then waits for it and migrates its data. Each student of a class gets a runtime too, from
 * `createRuntime`.
 */

import { randomBytes, randomUUID } from 'node:crypto'
import { basename } from 'node:path'
import type { Logger } from 'pino'
import { Team } from '../cluster/access/team.ts'
import type { UnneededSecret } from '../config/unneeded-secrets.ts'
import type { Config, Environment } from '../config.ts'
import type { Command, Group } from '../core/command.ts'
import { defineTexts } from '../core/language.ts'
import { logUnexpectedErrorsTo } from '../core/observed.ts'
import { Access, type Membership } from '../core/roles.ts'
import type { OwnWork } from '../core/work/own-work.ts'
import type { Worker } from '../core/worker.ts'
import { EndedJobs } from '../engine/jobs/ended-jobs.ts'
import { Expectations } from '../engine/jobs/expectations.ts'
import { JobService } from '../engine/jobs/job-service.ts'
import { Locks } from '../engine/jobs/locks.ts'
import { StoredWork } from '../engine/jobs/own-work.ts'
import { Runs } from '../engine/jobs/runs.ts'
import { SecretBox } from '../engine/jobs/secret-box.ts'
import { Loops } from '../engine/loops/loops.ts'
import { ProcessReports } from '../engine/loops/process-reports.ts'
import { BullOutbox, CardStore } from '../engine/messaging/outbox.ts'
import { PrivatePictures } from '../engine/messaging/private-pictures.ts'
import { readLossTime } from '../engine/store/data-loss.ts'
import { showPresence } from '../engine/store/presence.ts'
import { RecordCrypto } from '../engine/store/record-crypto.ts'
import { readRecord } from '../engine/store/records.ts'
import { connect, type Redis } from '../engine/store/redis.ts'
import { refuseOldServer } from '../engine/store/redis-info.ts'
import type { KnownNodes } from '../proxmox/http/known-nodes.ts'
import { PolledHaStatus } from '../proxmox/polled-ha-status.ts'
import type { Proxmox } from '../proxmox/port.ts'
import { Catalogue } from '../syntax/catalogue.ts'
import { en } from '../text/en.ts'
import { es } from '../text/es.ts'
import { type Audit, openAudit, reportBadSignatures } from './audit.ts'
import { listClusterChannels } from './cluster-channels.ts'
import { openNodes } from './clusters.ts'
import { createErrorExplainer } from './explain-error.ts'
import type { LabLanguage } from './lab-language.ts'
import { openLog } from './log.ts'
import { migrateStore, UnreadableRecords } from './store.ts'
import { openTeamStore, withTeam } from './team.ts'

/** Every text in both languages. */
export const strings = defineTexts({ en, es })

let catalogueOfProcess: Promise<Catalogue> | undefined

/** A bot and a worker in one process share the catalogue, and with it the resolver's index. */
export function loadCatalogue(): Promise<Catalogue> {
  catalogueOfProcess ??= readCatalogue()
  return catalogueOfProcess
}

/**
 * Loads every file of commands/ and workers/. A command is named by its path: commands/vm/create.ts is `vm create`. A kind of job is
 * named by its file alone, because stored jobs carry that name: workers/guests/vm-create.ts is `vm-create`.
 */
async function readCatalogue(): Promise<Catalogue> {
  // In the bundle this file brings all commands with it, which a program without a catalogue does not need.
  const { importFolder } = await import('./import-folder.ts')

  const commands = new Map<string, Command>()
  const groups = new Map<string, Group>()
  const workers = new Map<string, Worker>()

  for (const { path, loaded } of await importFolder('commands')) {
    if (path.endsWith('/group')) groups.set(path.slice(0, -'/group'.length), loaded as Group)
    else commands.set(path.replaceAll('/', ' '), loaded as Command)
  }
  for (const { path, loaded } of await importFolder('workers')) workers.set(basename(path), loaded as Worker)

  return new Catalogue({ commands, groups, workers })
}

/** What a bot and a worker both need: Redis, the key, stored jobs and cards, and who may do what. */
export interface Runtime {
  /** Its people, roles and rotation change with `team` and `oncall rotation`, so read them each time. */
  config: Config
  environment: Environment
  log: Logger
  recordCrypto: RecordCrypto
  /** Redis commands on it wait until Redis is back: for queues and background work. */
  queueRedis: Redis
  /** Redis commands on it fail at once while Redis is away: for requests that a person waits for. */
  requestRedis: Redis
  subscriber: Redis
  prefix: string
  /** Addresses and certificates of each cluster's nodes, by the cluster's name. */
  nodes: ReadonlyMap<string, KnownNodes>
  catalogue: Catalogue
  access: Access
  team: Team
  cards: CardStore
  pictures: PrivatePictures
  outbox: BullOutbox
  runs: Runs
  locks: Locks
  expectations: Expectations
  work: OwnWork
  /** Filled only in the worker that polls a cluster. */
  polledHa: PolledHaStatus
  /** Stored in `QUORUM_DATA`, so that changes in Redis cannot run a job again. */
  ended: EndedJobs
  /** Jobs that have sent something to Proxmox, stored in the same way. */
  actedJobs: EndedJobs
  audit: Audit
  loops: Loops
  processReports: ProcessReports
  /** The variables that this process was given, although only others use their secrets. */
  unneededSecrets: UnneededSecret[]
  /** A random id for this process, as the holder of leases. */
  process: string
  /** Only in the lab: the simulated clock in milliseconds, which can run faster than real time. */
  labTime?: (() => number) | undefined
  labLanguage?: LabLanguage | undefined
  /** The time that people see on cards, in milliseconds: the simulated clock in the lab, else this host's clock. */
  now(): number
  /** Logs a bug with its stack, and returns the id that the person sees. */
  report(error: unknown, about: Record<string, unknown>): string
  close(): Promise<void>
}

export interface RuntimeOptions {
  config: Config
  environment: Environment
  key: Buffer
  membership: Membership
  unneededSecrets?: UnneededSecret[]
  labLanguage?: LabLanguage | undefined
  labTime?: (() => number) | undefined
}

/** A runtime whose store is loaded, for a process that needs no alarm while it waits for Redis. */
export async function openRuntime(options: RuntimeOptions & { name: string }): Promise<Runtime> {
  const runtime = await connectRuntime(options)
  try {
    await loadStore(runtime, options)
  } catch (error) {
    await runtime.close()
    throw error
  }
  return runtime
}

/** Does not wait for Redis. Nothing may read the stored data before `loadStore`. */
export async function connectRuntime(options: RuntimeOptions & { name: string }): Promise<Runtime> {
  const { environment } = options
  const log = openLog(environment, options.name)
  logUnexpectedErrorsTo(log)
  if (!environment.redis) throw new Error('REDIS_URL is not set')

  const onError = logRedisError(log)
  const address = environment.redis
  const queueRedis = connect(address, 'queue', onError)
  const requestRedis = connect(address, 'request', onError)
  const subscriber = connect(address, 'queue', onError)
  subscriber.setMaxListeners(0)
  const disconnect = (): void => {
    for (const redis of [queueRedis, requestRedis, subscriber]) redis.disconnect()
  }

  const catalogue = await loadCatalogue()
  return createRuntime(options, { log, catalogue, queueRedis, requestRedis, subscriber, disconnect })
}

/** Waits for Redis, migrates its data and reads the team. @throws StoreRefused */
export async function loadStore(runtime: Runtime, { labTime, key, environment }: RuntimeOptions): Promise<void> {
  const { queueRedis, subscriber, prefix, log } = runtime
  const onError = logRedisError(log)

  await refuseOldServer(queueRedis)
  // Each lab begins with an empty store of its own.
  if (!labTime) await migrateStore(runtime, { key, dataDir: environment.dataDir })
  // This read waits for Redis, so that no stored job is refused because its requester's role is not known yet.
  runtime.team.use(await openTeamStore({ ...runtime, redis: queueRedis }).read())

  // A loss of data is dated by the first read after it, so that read is made at each reconnect.
  queueRedis.on('ready', () => readLossTime(queueRedis, prefix).catch(onError))
  await readLossTime(queueRedis, prefix).catch(onError)
  showPresence(subscriber, prefix)
}

/** A runtime on connections that are open already. The labs of students share them with their bot. */
export function createRuntime(
  options: RuntimeOptions,
  resources: Pick<Runtime, 'log' | 'catalogue' | 'queueRedis' | 'requestRedis' | 'subscriber'> & { disconnect(): void },
): Runtime {
  const { config, environment } = options
  const { log, catalogue, queueRedis, requestRedis, subscriber } = resources
  const { prefix } = config.redis

  // The team is created before its stores, which need `recordCrypto`, which needs the audit trail, which needs the team.
  const team = new Team(config, { read: () => teamReader.read(), update: (change) => teamWriter.update(change) })
  const access = new Access(config.roles, config.people, options.membership, {
    team,
    channelsOf: (cluster) => listClusterChannels(config, cluster),
    hasListedChannels: config.channels.length > 0,
    clustersWithUpsRule: config.clusters.filter(({ ups }) => ups?.shutdown).map(({ name }) => name),
  })
  const audit = openAudit({ redis: queueRedis, prefix, key: options.key, dataDir: environment.dataDir, access })

  const unreadable = new UnreadableRecords()
  const recordCrypto = new RecordCrypto(options.key, reportBadSignatures({ audit, log }), (purpose, id, value) => {
    const reading = readRecord(purpose, id, value)
    if (reading.state !== 'unreadable') return reading.value
    unreadable.report(reading, runtime)
    return undefined
  })
  const teamReader = openTeamStore({ redis: requestRedis, prefix, recordCrypto })
  const teamWriter = openTeamStore({ redis: queueRedis, prefix, recordCrypto })
  const runs = new Runs(queueRedis, prefix, recordCrypto)
  const expectations = new Expectations({ redis: queueRedis, prefix, recordCrypto, now: Date.now })
  const outbox = new BullOutbox(queueRedis, prefix, recordCrypto)

  const explain = createErrorExplainer(config)
  const isOutsideFault = (error: unknown): boolean =>
    explain(error) !== undefined || (error instanceof Error && error.name === 'TimeoutError')

  const runtime: Runtime = {
    config: withTeam(config, team),
    log,
    recordCrypto,
    queueRedis,
    requestRedis,
    subscriber,
    prefix,
    nodes: openNodes(config, environment.dataDir, { isSimulated: environment.labControl !== undefined }),
    environment,
    catalogue,
    access,
    team,
    cards: new CardStore(queueRedis, prefix, recordCrypto),
    pictures: new PrivatePictures(queueRedis, prefix, recordCrypto),
    outbox,
    runs,
    work: new StoredWork(runs, catalogue, expectations),
    polledHa: new PolledHaStatus(() => performance.now()),
    locks: new Locks(queueRedis, prefix),
    expectations,
    ended: new EndedJobs(environment.dataDir, Date.now),
    actedJobs: new EndedJobs(environment.dataDir, Date.now, 'acted-jobs'),
    audit,
    loops: new Loops({ log, isOutsideFault }),
    processReports: new ProcessReports({ redis: requestRedis, prefix, recordCrypto }),
    unneededSecrets: options.unneededSecrets ?? [],
    process: randomUUID(),
    labTime: options.labTime,
    labLanguage: options.labLanguage,
    now: options.labTime ?? Date.now,
    report(error, about) {
      const incident = `q-${randomUUID().slice(0, 8)}`
      log.error({ incident, ...about, err: error }, 'unexpected error')
      return incident
    },
    async close() {
      runtime.loops.abort()
      await outbox.close()
      resources.disconnect()
    },
  }
  return runtime
}

function logRedisError(log: Logger): (error: Error) => void {
  return (error) => log.warn({ error: error.message }, 'Redis')
}

export function openJobService(runtime: Runtime, clusters: { get(name: string): Proxmox }): JobService {
  return new JobService({
    redis: runtime.queueRedis,
    prefix: runtime.prefix,
    runs: runtime.runs,
    locks: runtime.locks,
    outbox: runtime.outbox,
    ended: runtime.ended,
    audit: runtime.audit.log.append,
    catalogue: runtime.catalogue,
    strings,
    nameOf: (identity) => runtime.access.nameOf(identity),
    now: Date.now,
    taskLog: async (cluster, upid, limit) => {
      const proxmox = clusters.get(cluster)
      const { total } = await proxmox.taskLog(upid, { start: 0, limit: 1 })
      return (await proxmox.taskLog(upid, { start: Math.max(0, total - limit), limit })).lines
    },
  })
}

/** Secrets that people enter for jobs. `redis`: `requestRedis` where a person waits, `queueRedis` in jobs. */
export const openSecrets = ({ prefix, recordCrypto, outbox, config }: Runtime, redis: Redis): SecretBox =>
  new SecretBox({
    redis,
    prefix,
    recordCrypto,
    outbox,
    strings,
    publicUrl: config.http.publicUrl,
    now: Date.now,
    random: randomBytes,
  })
