import type { Language } from './language.ts'
import type { Identity } from './roles.ts'
import type { JobView } from './worker.ts'

export interface JobFilter {
  cluster?: string
  /** Only those that are queued or running. */
  live?: boolean
  /** Only those that wait for their time, soonest first. No other list has them. */
  scheduled?: boolean
  limit: number
}

/** Jobs as commands see them. */
export interface Jobs {
  /** Newest first. */
  list(filter: JobFilter): Promise<JobView[]>
  get(id: string): Promise<JobView | undefined>
  /** The newest job that this card shows. */
  ofCard(card: string): Promise<JobView | undefined>
  /** The lines of its Proxmox tasks, oldest first, at most the last `limit`. */
  log(id: string, limit: number): Promise<string[]>
  /**
   * Cancels a job. `left-queue`: it had not started and will not.
   * `ended`: too late.
   */
  cancel(id: string, by: Identity): Promise<'left-queue' | 'ended' | CancelCourse>
  /**
   * Runs a failed or cancelled job again, under a new id. There is no new job if it still runs or has succeeded.
   * @param once the id of the event that asks; the same event starts one retry, however often it is delivered
   * @throws UserError `decide-again` for a job that needs a confirmation or an approval
   */
  retry(id: string, by: Identity, once?: string): Promise<{ id: string } | undefined>
}

/** Settings that people choose for themselves. */
export interface Preferences {
  language(identity: Identity): Promise<Language | undefined>
  setLanguage(identity: Identity, language: Language): Promise<void>
}

/** Measurements of hosts that are in no cluster. */
export interface HostMeasurements {
  /** These are the results of `readNodes`. A host that could not be measured has the reason instead. */
  hosts: readonly unknown[]
  /** Each entry has the times of all hosts and cluster nodes that were asked at the same moment, by name. */
  clocks: readonly Readonly<Record<string, number>>[]
}

export interface KnownHost {
  name: string
  /** `https://host:port`. */
  endpoint: string
  /** The cluster that the configuration gives it to. */
  cluster?: string | undefined
}

/**
 * What commands may use beyond the cluster that they act on. Its members are declared in src/app/, because core
 * may not import their types.
 */
// biome-ignore lint/suspicious/noEmptyInterface: src/app/services.ts and the modules in src/app/features/ declare the members.
export interface Services {}

/**
 * What a cancel does to a job that has started. `stopping`: Proxmox is asked to stop its task, if one runs. `finishing`: its
 * latest change cannot be stopped. `restoring`: it first puts back what it has changed.
 */
export type CancelCourse = 'stopping' | 'finishing' | 'restoring'
