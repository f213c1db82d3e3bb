/** The services that a drill's commands and its worker get. */
import type { ClusterEvent } from '../../core/cluster-events.ts'
import type { TaskFacts } from '../../core/evidence/guest-condition.ts'
import type { Identity } from '../../core/roles.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import type { Probes } from '../watch/signals/probes.ts'
import type { ClusterSignals } from '../watch/signals/signals.ts'
import type { DrillReport } from './report/report.ts'
import type { Picture } from './report/report-picture.ts'
import type { DrillSchedule, NewSchedule } from './schedules/drill-schedule.ts'

/** What commands can do with drills. */
export interface Drills extends Partial<Pick<Probes, 'refuseAmbiguousProbes'>> {
  /** The reports of a cluster, newest first. */
  list(cluster: string): Promise<DrillReport[]>

  /** Tells a drill that has asked for help that somebody has handled its node, so that it stops waiting. */
  markHandled(drill: string, by: Identity): Promise<'marked' | 'not-asked'>

  /** Draws a picture as a `data:` URL. A failure is only logged, because a report is complete without its picture. */
  draw(picture: Picture): Promise<string | undefined>

  /** After this time without a successful drill an HA group is overdue. */
  readonly proofMaxAgeMs: number

  /** The active schedules of a cluster, by their next run. */
  schedules(cluster: string): Promise<DrillSchedule[]>

  /** Cancels the next run of a schedule, which is due at `at`. */
  cancelRun(schedule: DrillSchedule, at: number, by: Identity): Promise<'cancelled' | 'too-late'>

  endSchedule(schedule: DrillSchedule, by: Identity): Promise<'ended' | 'not-found'>
}

/** What the watcher of a cluster has read last. */
export interface WatcherSnapshot {
  quorate: boolean
  online: readonly string[]
  /** Nodes that are shutting down or rebooting, according to their HA service. */
  leaving: readonly string[]
  /** Nodes whose HA service has guests to run and waits for its lock, which the master keeps for a while after fencing. */
  awaitingLock?: readonly string[]
  /** Guests managed by HA: their node and HA state. */
  services: Readonly<Record<string, { node: string; state: string }>>
  tasks?: readonly ClusterTask[]
  ageMs?: number
}

/** A Proxmox task. Times are seconds on the clock of its node. */
export interface ClusterTask extends TaskFacts {
  upid?: string
}

/** Restores a node without any stored step. It is `unfinished` until the node has booted and its guests are started. */
export type DirectRestore = () => Promise<'restored' | 'unfinished'>

/** What the jobs of drills need from outside of Proxmox. */
export interface DrillServices extends Drills, Pick<Probes, 'probe'> {
  /** Adds a schedule with the approvals of a job. The same job never adds two. */
  addSchedule(job: string, schedule: NewSchedule): Promise<DrillSchedule>

  /** What the cluster's watcher has read last, if there is a watcher and its snapshot is recent. */
  watcherSnapshot(cluster: string): Promise<WatcherSnapshot | undefined>

  /** How often a drill may ask the cluster a question, and whether the cluster is a real one. */
  readonly polling: { intervalMs: number; hasRealClock: boolean }

  /** Whether guests answer, as the watcher has last saved it. */
  readSignals?(cluster: string): Promise<ClusterSignals | undefined>

  saveReport(report: DrillReport): Promise<void>

  /** The time zone of reports that are saved as files. */
  readonly tz: string

  /** The name of a person, as cards show it. */
  nameOf(identity: Identity): string

  /** Calls `restore` again and again while Redis does not answer, until the drill has ended. Returns at once. */
  restoreWithoutRedis(about: { cluster: string; node: string; drill: string }, restore: DirectRestore): void

  /** Posts the start or end of a drill in its thread and in the other channels of the cluster. `at`: seconds. */
  postEvent(event: { kind: 'drill.started' | 'drill.ended'; node: string; drill: string; at: number }): Promise<void>

  /** Adds to the incidents what the watcher cannot see. An event that was reported before changes nothing. */
  reportEvents(cluster: string, proxmox: Proxmox, events: readonly ClusterEvent[]): Promise<void>

  /** The incidents that a drill caused and had not predicted. */
  incidentsOf(cluster: string, drill: string): Promise<NonNullable<DrillReport['answered']>>

  /** Notes that a person was asked to handle the node: from now on `markHandled` is accepted. */
  noteHelpAsked(drill: string): Promise<void>

  /** Who has said that the node is handled. */
  handledBy(drill: string): Promise<Identity | undefined>
}
