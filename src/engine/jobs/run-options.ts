/**
 * Defines the dependencies of a job run. `RunPorts` holds the services that the worker process provides to all jobs,
 * and `RunOptions` holds what is specific to one job.
 */
import type { WriteAudit } from '../../core/audit.ts'
import type { Outbox } from '../../core/cards/outbox.ts'
import type { Unavailable, UserError } from '../../core/errors.ts'
import type { Message } from '../../core/message.ts'
import type { Values } from '../../core/placeholders.ts'
import type { ProxmoxAccessPort, ProxmoxRootPort, ProxmoxWriterPort, Strings } from '../../core/ports.ts'
import type { Identity } from '../../core/roles.ts'
import type { Secrets } from '../../core/secrets.ts'
import type { RunServices, Worker } from '../../core/worker.ts'
import type { Cancellation } from './cancellation.ts'
import type { EndedJobs } from './ended-jobs.ts'
import type { Expectations } from './expectations.ts'
import type { JobRecord, JobStore, StoredJob } from './job-store.ts'
import type { RunLocks } from './locking/run-locks.ts'
import type { RunCard } from './run-card.ts'
import type { RedisTrackedTasks } from './tracked-tasks.ts'

interface WorkerClients {
  proxmox: ProxmoxWriterPort
  root: ProxmoxRootPort | undefined
}

export interface RunPorts {
  jobStore: JobStore
  /** How long until an unresponsive process loses its jobs to another one. @default takeover.lockDuration */
  takeoverMs?: number | undefined
  /** The factor by which jobs poll faster in tests against the simulator. Timeouts are unaffected. @default 1 */
  tempo?: number | undefined
  audit: WriteAudit
  outbox: Outbox
  expectations: Expectations
  /** A local list of the jobs (on any host) that have sent something to Proxmox. If omitted, any job may have. */
  actedJobs?: Pick<EndedJobs, 'of' | 'add'>
  /** The Proxmox client for `root@pam`. Undefined if this process doesn't have root's password. */
  root?: ProxmoxRootPort | undefined
  /** The Proxmox client that uses the API tokens for managing access. */
  access?: ProxmoxAccessPort
  /** Returns the clients for a worker, whose dangerous writes first pass the guards. */
  guard(clients: WorkerClients, job: { record: JobRecord; worker: Worker; signal: AbortSignal }): WorkerClients
  /** Lets workers ask a user for a secret, such as a password. */
  secrets?: Secrets
  /** The services other than Proxmox that features provide to their workers. */
  services: RunServices
  /**
   * Returns replacements for `root` and `services` that use the hosts, power devices and probes of the given cluster.
   */
  forCluster?(cluster: string): Pick<RunPorts, 'root' | 'services'>
  /** Adds a button to a successful job's card that suggests the next setup step that the site is still missing. */
  offerNextStep?(card: Message, record: JobRecord): Promise<Message>
  strings: { en: Strings; es: Strings }
  nameOf(identity: Identity): string
  /** Returns whether the error means that a request was sent but we can't tell whether it took effect. */
  isOutcomeUnknown(error: unknown): boolean
  /** Converts an error into one that can be shown to the user. Returns `undefined` if the error is a bug. */
  explain(error: unknown): UserError | Unavailable | undefined
  /** Maps the last log line of a failed task to an error code. Returns `undefined` if the line isn't recognized. */
  explainLine(line: string): { code: string; values?: Values } | undefined
  /** Returns the wall-clock time in milliseconds. Used for timestamps that are stored. */
  now(): number
  /** The monotonic clock that is used for timeouts. @default steadyNow */
  steadyNow?: () => number
}

export interface RunOptions {
  record: JobRecord
  /** What earlier runs of the job have stored. */
  stored: StoredJob
  worker: Worker
  /** Counts from 1, and goes up when the job is retried after a temporary failure. */
  attempt: number
  /** How the job ended according to the audit trail. If set, the run reuses stored results and sends nothing. */
  endedInAudit: string | undefined
  /** Whether an earlier run of this job has stored a result or may have sent something to Proxmox. */
  isResumed: boolean
  /**
   * Returns the Proxmox client for the job's cluster.
   * @throws UserError if that cluster is no longer configured.
   */
  proxmox: () => ProxmoxWriterPort
  /** The states of the cluster's Proxmox tasks, which one process polls for all jobs. */
  trackedTasks: RedisTrackedTasks
  locks: RunLocks
  /** BullMQ's lock token, which proves that this process owns the job. */
  token: string
  ports: RunPorts
}

/** The state that `Run` shares with its helper modules. */
export interface RunScope extends RunOptions {
  card: RunCard
  /**
   * Aborts when this process loses ownership of the job. A cancel by a user has a separate signal in `cancellation`.
   */
  signal: AbortSignal
  cancellation: Cancellation
}
