/** What a run of a job is given: `RunPorts` by its process, and `RunOptions` for this one job. */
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
import type { RunLocks } from './locking/run-locks.ts'
import type { RunCard } from './run-card.ts'
import type { JobRecord, Runs, StoredRun } from './runs.ts'
import type { RedisTaskBoard } from './task-board.ts'

export interface RunPorts {
  runs: Runs
  /** How long a silent process keeps its jobs. @default takeover.lockDuration */
  takeoverMs?: number | undefined
  /** For tests on a fast simulator: how much more often a job reads what it waits for. Time limits stay. @default 1 */
  tempo?: number | undefined
  audit: WriteAudit
  outbox: Outbox
  expectations: Expectations
  /** The jobs that have sent something to Proxmox, by all hosts; kept on this one. Absent: each job may have. */
  actedJobs?: Pick<EndedJobs, 'of' | 'add'>
  /** root@pam; absent in a process that does not hold root's password. */
  root?: ProxmoxRootPort | undefined
  /** The tokens for managing access. */
  access?: ProxmoxAccessPort
  /** For workers that ask for a secret. */
  secrets?: Secrets
  /** What subjects offer to their workers. */
  services: RunServices
  /** Replaces `root` and `services` by those with the hosts, power devices and probes of a job's cluster. */
  forCluster?(cluster: string): Pick<RunPorts, 'root' | 'services'>
  /** Gives the card of a job that has succeeded the button for what its site still lacks. */
  offerNextStep?(card: Message, record: JobRecord): Promise<Message>
  strings: { en: Strings; es: Strings }
  nameOf(identity: Identity): string
  /** True for the error of a call that was sent and whose answer was lost. */
  isOutcomeUnknown(error: unknown): boolean
  /** Undefined for an error that is a bug. */
  explain(error: unknown): UserError | Unavailable | undefined
  /** What the last line of a failed task means, where that is known. */
  explainLine(line: string): { code: string; values?: Values } | undefined
  /** The wall clock, for times that are stored. */
  now(): number
  /** The clock for time limits. @default steadyNow */
  steadyNow?: () => number
}

export interface RunOptions {
  record: JobRecord
  /** What earlier runs of the job have stored. */
  stored: StoredRun
  worker: Worker
  /** How the job has ended, by the audit trail. Then its stored results are used again, and nothing is sent. */
  endedInAudit: string | undefined
  /** An earlier run of this job has stored a result, or may have sent something to Proxmox. */
  hasBegun: boolean
  /** @throws UserError when the cluster of the job is no longer configured */
  proxmox: () => ProxmoxWriterPort
  board: RedisTaskBoard
  locks: RunLocks
  /** BullMQ's proof that this process owns the job. */
  token: string
  ports: RunPorts
}

/** What `Run` shares with the modules that do its work. */
export interface RunScope extends RunOptions {
  card: RunCard
  /** Aborts when this process loses the job. A person's cancel has its own signal, in `cancellation`. */
  signal: AbortSignal
  cancellation: Cancellation
}
