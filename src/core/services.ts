import type { AuditTrail } from './audit.ts'
import type { Catalogue } from './catalogue.ts'
import type { Language, Values } from './language.ts'
import type { Words } from './ports.ts'
import type { Access, Identity } from './roles.ts'
import type { JobView } from './worker.ts'

/** Jobs as commands see them. */
export interface Jobs {
  /** Newest first. */
  list(filter: { cluster?: string; live?: boolean; most: number }): Promise<JobView[]>
  get(id: string): Promise<JobView | undefined>
  /** The newest job that this card shows. */
  ofCard(card: string): Promise<JobView | undefined>
  /** The lines of its Proxmox tasks, oldest first, at most the last `most`. */
  log(id: string, most: number): Promise<string[]>
  /**
   * Cancels a job. `left-queue`: it had not started and will not. `stopping`: its worker stops the Proxmox task.
   * `ended`: too late.
   */
  cancel(id: string, by: Identity): Promise<'left-queue' | 'stopping' | 'ended'>
  /**
   * Runs a failed or cancelled job again, under a new id; undefined if it still runs or has succeeded.
   * @param once the id of the event that asks; the same event starts one retry, however often it is delivered
   * @throws Refused `decide-again` for what wants a confirmation or an approval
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
  /** As `readHosts` has them; of one that could not be measured, why. */
  hosts: readonly unknown[]
  /** Node → its time, of all that were asked at the same moment: nodes of the cluster too. */
  clocks: readonly Readonly<Record<string, number>>[]
}

export interface KnownHost {
  name: string
  /** `https://host:port`. */
  endpoint: string
}

/**
 * What commands may use beyond the cluster that they act on. Each subject adds its own service here, by `declare module`
 * next to the service's interface: `drills` in drills/drills.ts, `incidents` in incidents/incidents.ts.
 */
export interface Services {
  catalogue: Catalogue
  access: Access
  jobs: Jobs
  preferences: Preferences
  trail: AuditTrail
  /** What a line of a task's log means, where that is known. */
  explainLine(line: string): { code: string; values?: Values } | undefined
  /** The clusters of the configuration. */
  clusterNames: readonly string[]
  /** The clusters are simulated, in the lab or for a student. Then nobody may make Quorum connect to another host. */
  isSimulated: boolean
  /**
   * The API tokens that this installation uses on a cluster (`user@realm!name`), as its processes reported them lately.
   * `access`: the one for managing access, if a worker has reported one.
   */
  ownTokens(cluster: string): Promise<{ all: string[]; access?: string }>
  /**
   * Measures hosts of the configuration that are in no cluster. A worker that can log in there does it; undefined if none
   * answered in time.
   */
  measureHosts(cluster: string, names: readonly string[], signal: AbortSignal): Promise<HostMeasurements | undefined>
  /** Hosts of the configuration, whether they are in a cluster or not. */
  hosts: readonly KnownHost[]
  words: Record<Language, Words>
}
