/** Interfaces for the services that commands can use besides Proxmox, such as the job queue and user preferences. */
import type { Language } from './language.ts'
import type { Identity } from './roles.ts'
import type { JobView } from './worker.ts'

export interface JobFilter {
  cluster?: string
  /** Only include jobs that are queued or running. */
  live?: boolean
  /** Only include jobs that are waiting for their scheduled time, soonest first. They are omitted otherwise. */
  scheduled?: boolean
  /** Only include jobs that pass this check, such as those that a user may see. `limit` applies afterwards. */
  isVisible?(job: Pick<JobView, 'cluster' | 'within'>): Promise<boolean>
  limit: number
}

/** The interface through which commands inspect, cancel and retry jobs. */
export interface Jobs {
  /** Returns the matching jobs, newest first. */
  list(filter: JobFilter): Promise<JobView[]>
  get(id: string): Promise<JobView | undefined>
  /** Returns the newest job that belongs to this card. */
  ofCard(card: string): Promise<JobView | undefined>
  /** Returns the last `limit` log lines of the job's Proxmox tasks, oldest first. */
  log(id: string, limit: number): Promise<string[]>
  /**
   * Cancels a job.
   * @returns `left-queue` if the job was removed before it started, `ended` if it had already finished, or else how the
   *   job will react
   */
  cancel(id: string, by: Identity): Promise<'left-queue' | 'ended' | CancelCourse>
  /**
   * Runs a failed or cancelled job again under a new ID. Returns `undefined` if the job is in any other state.
   * @param once the ID of the chat event that requested the retry, so that a redelivered event doesn't start a second
   *   one
   * @throws UserError `decide-again` if the user must order the job again, for example because it needs a confirmation
   *   or an approval
   */
  retry(id: string, by: Identity, once?: string): Promise<{ id: string } | undefined>
}

/** Settings that users choose for themselves. */
export interface Preferences {
  language(identity: Identity): Promise<Language | undefined>
  setLanguage(identity: Identity, language: Language): Promise<void>
}

/** Measurements of hosts that aren't members of any cluster. */
export interface HostMeasurements {
  /** The results of `readNodes`. The entry for a host that couldn't be measured contains the reason instead. */
  hosts: readonly unknown[]
  /**
   * Clock samples. Each sample maps the names of hosts and cluster nodes to the times that they reported at the same
   * moment.
   */
  clocks: readonly Readonly<Record<string, number>>[]
}

/** A Proxmox host that is listed in the configuration, whether or not it has joined a cluster. */
export interface KnownHost {
  name: string
  /** The host's API address, in the form `https://host:port`. */
  endpoint: string
  /** The cluster that the configuration assigns the host to. */
  cluster?: string | undefined
}

/**
 * The services available to commands, apart from the cluster that they act on. The members are added by module
 * augmentation in `src/app/`, because core may not import their types.
 */
// biome-ignore lint/suspicious/noEmptyInterface: modules in src/app/ add the members by declaration merging.
export interface Services {}

/**
 * How a job that has already started reacts to being cancelled:
 *
 * - `stopping`: we ask Proxmox to stop the job's task, if one is running.
 * - `finishing`: the job's latest change can't be stopped, so it runs to completion.
 * - `restoring`: the job first reverts what it has changed.
 */
export type CancelCourse = 'stopping' | 'finishing' | 'restoring'
