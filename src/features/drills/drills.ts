/**
 * The service interfaces for drills, which make a node fail on purpose to test HA. Chat commands get `Drills`, and the
 * jobs that run drills get the larger `DrillServices`.
 */
import type { ClusterEvent } from '../../core/cluster-events.ts'
import type { TaskFacts } from '../../core/evidence/guest-condition.ts'
import type { Identity } from '../../core/roles.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import type { Probes } from '../watch/signals/probes.ts'
import type { ClusterSignals } from '../watch/signals/signals.ts'
import type { DrillReport } from './report/report.ts'
import type { Picture } from './report/report-picture.ts'
import type { DrillSchedule, NewSchedule } from './schedules/drill-schedule.ts'

/** The drill services that are available to commands. */
export interface Drills extends Partial<Pick<Probes, 'refuseAmbiguousProbes'>> {
  /** Returns the drill reports of a cluster, newest first. */
  list(cluster: string): Promise<DrillReport[]>

  /** Tells a drill that is waiting for help that a user has dealt with its node, so that it stops waiting. */
  markHandled(drill: string, by: Identity): Promise<'marked' | 'not-asked'>

  /**
   * Renders a picture as a `data:` URL. On failure, logs the error and returns `undefined`, as pictures are optional.
   */
  draw(picture: Picture): Promise<string | undefined>

  /** How long an HA group may go without a successful drill before it is overdue. */
  readonly proofMaxAgeMs: number

  /** Returns the active schedules of a cluster, sorted by their next run. */
  schedules(cluster: string): Promise<DrillSchedule[]>

  /** Cancels the next run of a schedule, which is due at `at`. */
  cancelRun(schedule: DrillSchedule, at: number, by: Identity): Promise<'cancelled' | 'too-late'>

  endSchedule(schedule: DrillSchedule, by: Identity): Promise<'ended' | 'not-found'>
}

/** The latest state that the watcher (the background loop that monitors a cluster) has read. */
export interface WatcherSnapshot {
  quorate: boolean
  online: readonly string[]
  /** Nodes that are shutting down or rebooting, according to their HA service. */
  leaving: readonly string[]
  /**
   * Nodes whose HA service has guests to run but is waiting for its lock, which the HA master holds for a while after
   * fencing.
   */
  awaitingLock?: readonly string[]
  /** The node and HA state of each guest that HA manages. */
  services: Readonly<Record<string, { node: string; state: string }>>
  tasks?: readonly ClusterTask[]
  ageMs?: number
}

/** A Proxmox task. Times are in seconds on its node's clock. */
export interface ClusterTask extends TaskFacts {
  upid?: string
}

/**
 * Restores a node directly, without storing job steps in Redis. Returns `unfinished` until the node has booted and its
 * guests have started.
 */
export type DirectRestore = () => Promise<'restored' | 'unfinished'>

/** Everything that a drill job needs apart from the Proxmox API. */
export interface DrillServices extends Drills, Pick<Probes, 'probe'> {
  /** Adds a schedule that carries over the job's approvals. Calling it again for the same job doesn't add another. */
  addSchedule(job: string, schedule: NewSchedule): Promise<DrillSchedule>

  /** Returns the watcher's latest snapshot, or `undefined` if there is no watcher or the snapshot is too old. */
  watcherSnapshot(cluster: string): Promise<WatcherSnapshot | undefined>

  /**
   * How often a drill may poll the cluster, and whether the cluster runs on a real clock rather than a simulated one.
   */
  readonly polling: { intervalMs: number; hasRealClock: boolean }

  /** Returns the watcher's latest record of which guests respond. */
  readSignals?(cluster: string): Promise<ClusterSignals | undefined>

  saveReport(report: DrillReport): Promise<void>

  /** The time zone of reports that are saved as files. */
  readonly tz: string

  /** Returns a user's name as it is displayed in chat messages. */
  nameOf(identity: Identity): string

  /** Returns immediately. Until the drill ends, calls `restore` repeatedly whenever Redis doesn't respond. */
  restoreWithoutRedis(about: { cluster: string; node: string; drill: string }, restore: DirectRestore): void

  /** Announces the start or end of a drill in its thread and in the cluster's other channels. `at` is in seconds. */
  postEvent(event: { kind: 'drill.started' | 'drill.ended'; node: string; drill: string; at: number }): Promise<void>

  /** Adds events that the watcher can't see to the incidents. Reporting the same event again has no effect. */
  reportEvents(cluster: string, proxmox: Proxmox, events: readonly ClusterEvent[]): Promise<void>

  /** Returns the incidents that a drill caused but hadn't predicted. */
  incidentsOf(cluster: string, drill: string): Promise<NonNullable<DrillReport['answered']>>

  /** Records that the drill has asked a user to deal with the node. `markHandled` is only accepted after this. */
  noteHelpAsked(drill: string): Promise<void>

  /** Returns the user who has marked the node as handled, if any. */
  handledBy(drill: string): Promise<Identity | undefined>
}
