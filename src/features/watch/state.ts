/**
 * Everything that the watcher remembers between two polls of a cluster. It is stored in Redis as JSON together with the
 * events, so another process can continue from it. Flags like `isLossReported` keep that process from reporting a
 * problem twice, and tell it to report the problem's end.
 *
 * Two clocks appear here. Fields named `since` hold `watchedMs`, the total time for which the cluster has been watched,
 * so that neither a changed clock nor a time without a watcher makes a timeout expire. Times that are compared with
 * Proxmox's tasks or shown in events are on Proxmox's clock.
 *
 * HA is Proxmox's high availability, an LRM its agent on a node, and pvestatd the daemon that reports a node's guests.
 */
import type { Silence } from '../../core/evidence/guest-condition.ts'
import type { Task } from '../../proxmox/port.ts'
import type { CephProblemState } from './ceph/compare.ts'
import { emptyTable, type PagedTable } from './copy-on-write.ts'
import type { UnwatchedPeriod } from './unwatched.ts'

/** Raise it when a field changes its meaning: the watcher discards stored state of another version and starts again. */
export const stateVersion = 4

/** Never changed in place: a comparison returns a new object if anything differs. */
export interface WatchState {
  version: typeof stateVersion
  /** Events in the log when this state was created. Part of every event key unless it is 0, so that keys stay unique. */
  earlierEvents: number
  watchedMs: number
  /** Milliseconds that Proxmox's clock is ahead of ours; 0 if they agree within seconds. */
  clockSkewMs: number
  /** When the first snapshot was taken, in seconds on Proxmox's clock. Tasks that ended before are not reported. */
  startedAt: number
  /** The cluster's name in corosync. */
  clusterName?: string | undefined
  /** How many events there were, by kind and subject. */
  eventCounts: Readonly<Record<string, number>>
  freshness: Freshness
  ha: ManagerState
  nodes: Readonly<Record<string, WatchedNode>>
  /** Guests under HA as the HA manager has them, by `vm:100`. */
  services: PagedTable<ServiceState>
  /** When guests under HA were started, by `vm:100`. */
  guests: PagedTable<GuestRun>
  /** All guests, by `vm:100`. Absent until their list has been read. */
  inventory?: PagedTable<KnownGuest>
  /** Guests that have stopped or frozen. Absent until a list of guests has been read. */
  faults?: FaultsState | undefined
  /** Guests that run and do not answer. Absent until one was reported. */
  silence?: SilenceState | undefined
  /** The start tasks that still run or have failed. */
  openStarts?: readonly Task[] | undefined
  /** By `storage/node`. */
  storages: Readonly<Record<string, WatchedStorage>>
  tasks: WatchedTasks
  votes: VotesState
  /** By job id. */
  replication: Readonly<Record<string, ReplicationState>>
  /** By kind and item. Absent until Ceph has been seen. */
  ceph?: Readonly<Record<string, CephProblemState>>
  /** The last time in which nobody watched. */
  unwatched?: UnwatchedPeriod | undefined
}

/** Whether the data is current. The states are those of `ClusterView`. */
export interface Freshness {
  state: 'fresh' | 'stale' | 'unseen'
  since: number
  /** ISO 8601: the same moment. */
  sinceAt: string
  /** ISO 8601: the last snapshot with quorum; absent while the data is fresh. */
  lastSeen?: string
  /** Milliseconds on Proxmox's clock: the first snapshot without quorum or without an answer; absent while the data is fresh. */
  lostAt?: number
  hasBeenFresh: boolean
  isLossReported: boolean
  isUnseenReported: boolean
  /** `cluster.seen` has been reported, but no node has had quorum since, so the outage lasts. */
  isSeenWithoutQuorum?: true
  /** How often `cluster.unseen` was reported lately; each time doubles the silence that is needed for the next one. */
  flaps: number
  flapSince: number
}

export interface ManagerState {
  master?: string
  /** Timestamp of the newest manager status that was accepted, in seconds. */
  timestamp: number
  /** Since when the answers are older than `timestamp`. */
  outdatedSince?: number
  /** Since when no HA manager works although guests are under HA. */
  deadSince?: number
  isDeadReported?: true
  /** Absent: not known yet. */
  isDisarmed?: boolean
}

export interface WatchedNode {
  isOnline: boolean
  /** It was online before, so that its return is reported. False for a node that is only just joining. */
  wasOnline: boolean
  /** The HA manager's state of the node: `online`, `unknown`, `fence`, `gone`, `maintenance`. */
  ha?: string
  /** The last mode of its LRM: `active`, or what it was about to do, such as `shutdown`. */
  mode?: string
  /** Since when `isOnline` has had its value. */
  since: number
  /** Milliseconds on Proxmox's clock: when it was seen to come online. */
  onlineAt?: number
  /** Milliseconds on Proxmox's clock: when it went offline last, and how much earlier that may have been. */
  lostAt?: number
  lostUncertaintyMs?: number
  /** `lostAt` is the beginning of an outage of the whole cluster, and the node has not been seen since. */
  isUnseenSinceOutage?: true
  /** It was shut down or rebooted on request. */
  planned?: true
  /** Fencing was reported since it went offline. */
  isFencingReported?: true
  /** It was offline when watching began, and that is not reported yet. */
  isFoundOffline?: true
  lrmDeadSince?: number
  isLrmReported?: true
  /** Set from its loss until its boot has ended, or it turns out not to have booted. */
  boot?: FollowedBoot
  bootedSince?: number
  /** Seconds on its clock: when its newest `startall` began, apart from that of `boot`. */
  bulkStartAt?: number
}

export interface FollowedBoot {
  /** Milliseconds on Proxmox's clock: about when the node went out of sight. */
  missedAtMs: number
  /** Absent while it is away. */
  votedSince?: number
  /** Its uptime has shown that it has booted. */
  isConfirmed?: true
  /** Seconds: the first uptime that was listed after its vote, if that showed no boot. */
  firstUptime?: number
  isStallReported?: true
}

export interface ServiceState {
  node?: string | undefined
  state: string
  target?: string | undefined
  since: number
  isStuckReported?: true
  /** Snapshots in a row in which no node could take it; 2 or more: reported. */
  noTargetCount?: number
  /** HA has recovered it, and it has not been seen running yet. */
  recovery?: Recovery
}

export interface Recovery {
  /** Milliseconds on Proxmox's clock: when it stopped running, and how much earlier that may have been. */
  downAt: number
  uncertaintyMs: number
  planned?: true
  /** Since when the HA manager says that it runs; `runningAt` is the same on Proxmox's clock. */
  runningSince?: number
  runningAt?: number
}

export interface GuestRun {
  /** `ServiceState.since` when this was recorded. If that changes, HA may have started the guest, and this is void. */
  serviceSince: number
  /** When it was started according to its uptime, in `watchedMs`. */
  startedAt: number
  /** Two snapshots agree on `startedAt`. */
  isConfirmed: boolean
  /** A later start that is not confirmed yet. */
  laterStart?: { startedAt: number; since: number }
  /** Seconds: when the newest task that stops it ended. */
  stoppedAt?: number
  /** Seconds: start and end of the newest task that explains a new process. */
  restartTask?: readonly [start: number, end: number]
  /** Seconds: when the newest task with which HA started this container began. */
  haStartAt?: number
  /** Seconds: when HA last started it although no task had ended the process before. */
  unaskedStartAt?: number
}

/** A guest as it was last listed while its node was online. */
export interface KnownGuest {
  name: string
  node: string
  /** Absent: not managed by HA. */
  haState?: string | undefined
  isRunning: boolean
  /** Since when it is listed as stopped although it still counts as running. */
  stoppedSince?: number
  /** Milliseconds on Proxmox's clock: when its process began. Absent unless it was seen stopped before. */
  startedAtMs?: number | undefined
}

export interface FaultsState {
  /** Milliseconds on Proxmox's clock: when the first list of guests was read. */
  beganAtMs: number
  /** Only the guests that are frozen, have died, or have just stopped, by `vm:100`. */
  guests: PagedTable<WatchedGuest>
  /** By node, milliseconds on Proxmox's clock: since when no list has shown the state of its guests. */
  unseenSince: Readonly<Record<string, number>>
  /** By UPID: tasks that can stop guests and still run, or that left the list before it showed their end. */
  longTasks?: Readonly<Record<string, Task>> | undefined
}

export interface WatchedGuest {
  /** The fault whose end is still to be reported. */
  reported?: 'died' | 'frozen' | 'halted' | undefined
  /** Since when it is listed in a state that is no fault as long as it passes. */
  heldSince?: number
  /** How it was last listed. It has been deleted, or the token may no longer see it. */
  unlisted?: { node: string; name: string } | undefined
  /** Since when a guest with a fault is listed as running. */
  runningSince?: number
  stop?: PendingStop
}

/** A guest is listed as stopped, and nothing has explained that yet. Fields in `Ms` are on Proxmox's clock. */
export interface PendingStop {
  node: string
  /** Set if the list before showed it running on another node. */
  formerNode?: string | undefined
  since: number
  /** It stopped between these two times. */
  notBeforeMs: number
  listedAtMs: number
  /** When the process that has ended began, at the latest. */
  startedAtMs: number
  /** Seconds: the first few uptimes of its node in the lists that showed the stop, one for each round of pvestatd. */
  nodeUptimes: readonly number[]
  /** Its node was down after this time. That explains the stop, unless the guest has been started since. */
  nodeDownAtMs?: number | undefined
  /** A list of tasks that reaches back to `notBeforeMs` has been read. */
  isCovered?: true
  /** The start that has left it off, and its error. */
  failedStart?: { upid: string; raw: string }
}

export interface SilenceState {
  /** The guests whose silence was reported and has not ended, by `vm:100`. */
  guests: Readonly<Record<string, SilentGuest>>
  /** It was reported that all probes fail together. */
  areProbesSilent?: true | undefined
}

export interface SilentGuest {
  silence: Silence
  node: string
  name: string
}

export interface WatchedStorage {
  isAvailable: boolean
  /** Snapshots in a row that show a loss which is not reported yet. */
  contradictions?: number
  /** Milliseconds on our clock: the first of those snapshots. */
  beganAt?: number
  isLossReported?: true
  /** Its node has lost it, and the cluster's list has not caught up, so `available` there means nothing. */
  isListStale?: true
}

export interface WatchedTasks {
  /** Failed tasks and backup jobs that were handled and may still be listed: UPID → node. */
  handled: Readonly<Record<string, string>>
  /** Guest and task type → error and end (seconds) of the last failure. Removed by a later success. */
  failing: Readonly<Record<string, { error: string; at: number }>>
  /** Guests that a task is migrating now. */
  migrating: readonly string[]
  /** VMIDs that HA could not start lately because a rollback, restore, reboot or backup had locked them. */
  busy?: readonly string[]
  /** By node, seconds on its clock: every task that ended before has been seen. Absent until a list has been read. */
  readUntil?: Readonly<Record<string, number>>
}

export interface ReplicationState {
  failCount: number
  isReported?: true
}

export interface VotesState {
  /** Votes of each node in corosync.conf. */
  votes?: readonly { name: string; votes: number }[]
  /** How many more nodes may fail. */
  margin?: number
  zeroMarginSince?: number
  isZeroMarginReported?: true
  /** The first state in which the QDevice was seen. Absent: the cluster has none. */
  qdevice?: string
  /** By node. */
  qdeviceFaults?: Readonly<Record<string, QdeviceFault>>
  isQdeviceReported?: true
  /** With a QDevice: the nodes that stop all their guests, which is the first sign of a shutdown. */
  stoppingNodes?: readonly string[]
}

/** A node lacks the vote of the QDevice. */
export interface QdeviceFault {
  view: 'ended' | 'disconnected'
  since: number
  isReported?: true
  /** Other nodes were disconnected at the same time. */
  isOfServer?: boolean
}

export const newState = (earlierEvents: number, watchedMs: number, at: number): WatchState => ({
  version: stateVersion,
  earlierEvents,
  watchedMs,
  clockSkewMs: 0,
  startedAt: 0,
  eventCounts: {},
  freshness: {
    state: 'unseen',
    since: watchedMs,
    sinceAt: new Date(at).toISOString(),
    hasBeenFresh: false,
    isLossReported: false,
    isUnseenReported: false,
    flaps: 0,
    flapSince: watchedMs,
  },
  ha: { timestamp: 0 },
  nodes: {},
  services: emptyTable,
  guests: emptyTable,
  storages: {},
  tasks: { handled: {}, failing: {}, migrating: [] },
  votes: {},
  replication: {},
})
