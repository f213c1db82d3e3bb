/**
 * The data model of incidents, and the interface through which the rest of Quorum reads and changes them.
 *
 * An incident holds problems, such as `node pve1`; the affected guests, which ran before it; and a timeline of events,
 * actions and notifications, which appears as the thread of its card in each channel.
 */
import type { StartBlocker } from '../../cluster/guests/start-blockers.ts'
import type { PredictedRecovery } from '../../cluster/ha/prediction/recovery.ts'
import type { LogVerdict } from '../../cluster/nodes/logs/verdict.ts'
import type { ClusterEvent, Severity, StorageDependents } from '../../core/cluster-events.ts'
import type { GuestSignal } from '../../core/evidence/guest-condition.ts'
import type { Target } from '../../core/message.ts'
import type { Reason } from '../../core/observed.ts'
import type { Identity } from '../../core/roles.ts'
import type { GuestFault } from './faults/guest-fault.ts'
import type { PushProblem, PushService } from './oncall/push/push.ts'
import type { PowerCut } from './power-cut.ts'

/** An event as incidents store it. `kind` may be one that this version does not know. */
export type IncidentEvent = Omit<ClusterEvent, 'kind' | 'seenAt'> & { kind: string }

/** Something that was done to the incident, as its timeline shows it. */
export interface Act {
  /** `recovered`: all problems are over. `expired`: nobody renewed the acknowledgement. `offer`: a handover. */
  kind: 'ack' | 'note' | 'resolve' | 'expired' | 'recovered' | 'offer'
  /** The person who did it, unless it happened automatically. */
  by?: Identity | undefined
  /** The person from whom an acknowledgement took the incident over. */
  from?: Identity | undefined
  /** The name of the colleague to whom the incident was offered. */
  to?: string | undefined
  /** Set if an acknowledgement has ended a handover. */
  handover?: IncidentHandover['outcome']
  /** The note, or the reason for resolving. */
  text?: string | undefined
  /** ISO 8601: when an acknowledgement ends. */
  until?: string | undefined
  /** Id of the click or command, so that it is applied only once. */
  once?: string | undefined
}

/** `taken`: by a third person. `withdrawn`: the sender took the incident back, or made another offer. */
export type HandoverOutcome = 'accepted' | 'taken' | 'withdrawn' | 'resolved'

/** One person's offer of the incident to a colleague; see handover.ts. */
export interface IncidentHandover {
  /** The id of the page that delivers the offer. */
  page: string
  from: Identity
  /** The colleague's name, and the accounts that can accept. */
  to: string
  accounts: readonly Identity[]
  /** ISO 8601, our clock. */
  at: string
  outcome?: Exclude<HandoverOutcome, 'resolved'> | undefined
}

/** Somebody was notified outside of the incident's card, or could not be. */
export interface Notification {
  how: 'person' | 'pager' | PushService
  /** Name of the person. */
  to: string
  result: 'delivered' | 'failed'
  detail?: string
  /** Why a push server has not accepted it. */
  problem?: PushProblem | undefined
  /** Id of the notification, so that it is recorded only once. */
  once: string
}

export interface TimelineEntry {
  /** 1, 2, 3… in this incident. */
  seq: number
  /** ISO 8601. Events carry the time of Proxmox's clock, all other entries that of ours. */
  at: string
  /** Its line in the thread: its own `seq`, or that of the first of many similar events that share a line. */
  line: number
  /** How many entries share the line so far. Set only if the line is shared. */
  crowd?: number
  event?: IncidentEvent
  act?: Act
  told?: Notification
  /** Its place in the incident's `verdicts`. */
  verdictIndex?: number
}

/** Why a node was away. `backAtSeconds`: the return that it explains, on Proxmox's clock. */
export type IncidentVerdict = LogVerdict & { backAtSeconds: number }

/** `hung`: its start failed and left a process. `silent`: its probe fails. `unlisted`: it has left the list, and no task has deleted it. */
export type Trouble = { kind: 'hung' | 'silent' | 'unlisted' } | { kind: 'state'; status: string }

/** What is known of an HA guest's recovery from a node. It no longer applies once the guest is on another one. */
export interface Failover {
  node: string
  /** What keeps it from starting elsewhere, if that was read before the node failed. */
  startBlockers?: readonly StartBlocker[] | undefined
  /** Not set if the node is online, or if HA's state and rules could not be read. */
  recovery?: PredictedRecovery | undefined
}

/** A guest that ran before the incident, and its state now. */
export interface AffectedGuest {
  /** As HA names it: `vm:100`. */
  guest: string
  name?: string | undefined
  /** Proxmox's HA state as last seen (`started`, `error`…). A guest outside of HA has none, and nothing restarts it elsewhere. */
  haState?: string | undefined
  /** `down`: stopped, or its state is unknown. `off`: stopped on request, or deleted. */
  state: 'down' | 'running' | 'off'
  /** ISO 8601, Proxmox's clock: when it last went down. Not set if that was when the incident began, or never. */
  downSince?: string | undefined
  failover?: Failover | undefined
  /** Only in incidents that 0.5.0 or an earlier release opened: HA cannot start it on another node. */
  isTied?: boolean | undefined
  /** Proxmox's clock: the end of the task that created it, if that was still listed when it joined the incident. */
  createdAtMs?: number | undefined
  /** It no longer exists. A guest that has its VMID now is another one. */
  isDeleted?: true | undefined
  /** Why it counts as down although it is neither stopped nor on a node that does not answer. */
  trouble?: Trouble | undefined
  /** What its guest agent or probe has shown since its process started. */
  signal?: GuestSignal | undefined
  /** `runs`: its process is seen on a node that is cut off. `ended`: it was, until `downSince`. */
  cutOff?: 'runs' | 'ended' | undefined
  /** ISO 8601: when that node was lost. */
  cutOffSince?: string | undefined
  /** Its node answers and shows it as stopped. */
  isSeenStopped?: true | undefined
  /** It has stayed stopped for so long that Proxmox will not start it at boot any more. */
  stopped?: true | undefined
  /** Where it ran when the incident began, and where it was last seen. */
  from?: string | undefined
  node?: string | undefined
  /** The sum of its downtimes that have ended. */
  downSeconds?: number | undefined
}

/** A node that does not answer may be off, or running without a network. */
export interface NodeReach {
  name: string
  answers: boolean
}

/** The nodes during an outage of the whole cluster. */
interface Outage {
  nodes: readonly NodeReach[]
  /** Nodes answer that do not see each other. */
  isSplit: boolean
  /** Nodes that are about to reset themselves (self-fencing). */
  resetting: readonly string[]
}

/** Something that is wrong until an event, or the state of the cluster, shows that it is over. */
export interface Problem {
  /** `node pve1`, `guest vm:100`, `quorum`. */
  key: string
  kind: string
  at: string
  node?: string | undefined
  /** No event ends it, so a person must resolve the incident. */
  byHand?: true | undefined
  /** Set if a guest died or froze. */
  fault?: GuestFault | undefined
  /** Of a lost storage. Incidents of earlier releases lack it. */
  dependents?: StorageDependents | undefined
  /** ISO 8601: when it ended. The problem is active until this is set. */
  over?: string
}

/**
 * One or more related problems in a cluster, from the first event until they are over; see "The life of an incident" in
 * docs/develop/architecture.md. Stored as JSON for half a year, so fields keep their names.
 */
export interface Incident {
  /** `i-4f2a9c`: derived from the cluster and the first event. */
  id: string
  cluster: string
  /** `node pve1`, `quorum`, `storage nas`… At most one incident per subject is open. */
  subject: string
  /** Kind of the first event. */
  kind: string
  /** Set if the subject is a node. */
  node?: string | undefined
  /** The highest so far. */
  severity: Severity
  state: 'open' | 'acknowledged' | 'resolved'
  /** A card that collects events which need no action (severity `info`). It counts as resolved, alerts nobody and is not listed. */
  isNotice?: true | undefined
  /** The maintenance window that explains it, so that nobody is alerted. Remains after the end. */
  announced?: { id: string; until: string; why?: string | undefined } | undefined
  /** Raised by every change. A change to an older version is refused. */
  version: number
  /** How often people had to be alerted: at the beginning, and for each reason in `alerts.ts`. */
  alerts: number
  /** ISO 8601, our clock: when `alerts` was last raised. */
  alertedAt: string
  /** ISO 8601, Proxmox's clock: time of the first event. */
  openedAt: string
  /** ISO 8601, our clock: when it was created. */
  learntAt: string
  /** ISO 8601, our clock: when a problem last returned after the incident had been resolved automatically. */
  reopenedAt?: string
  /** ISO 8601, Proxmox's clock: time of the newest event. */
  lastAt: string
  problems: Problem[]
  affected: AffectedGuest[]
  /** Why `affected` may lack guests. */
  hiddenGuests?: Reason
  /** Why HA restarts nothing now, according to this or another open incident. */
  haGap?: 'disarmed' | 'no-manager' | undefined
  /** The nodes whose HA service does not work, according to the open incidents. */
  deadLrmNodes?: string[] | undefined
  /** The nodes of this failure that are away or still booting. */
  awaitedBoots?: string[] | undefined
  /** The nodes of this failure that are on, but have lost the cluster. */
  cutOffNodes?: string[] | undefined
  outage?: Outage
  powerCut?: PowerCut
  /** The event that says that Ceph serves no data now. It may belong to another incident. */
  cephOutage?: IncidentEvent | undefined
  /** The nodes that only a person can power on, as known at the newest event. */
  manualPowerNodes?: readonly string[] | undefined
  /** The current or the last acknowledgement. */
  ack?: { by: Identity; at: string; until: string } | undefined
  /** The newest offer to a colleague, which may have ended. */
  handover?: IncidentHandover | undefined
  /** ISO 8601, our clock: the first acknowledgement, for MTTA. */
  firstAckAt?: string
  /** HA should have restarted its guests by now, and has not. */
  overdue?: true | undefined
  /** The previous incident with the same subject, if this one began soon after it. */
  previous?: string | undefined
  /** `at`: our clock. Without `by`: resolved automatically. */
  resolved?: { at: string; by?: Identity } | undefined
  /** ISO 8601: since when the cluster cannot be read, so that what the card shows may be old. */
  staleSince?: string | undefined
  /** Why its nodes went down, oldest first. Each is added when its node is back. */
  verdicts?: IncidentVerdict[]
  /** Oldest first. */
  timeline: TimelineEntry[]
  /** How many entries were removed from the middle of a very long timeline. */
  left?: number
}

export const isActive = ({ over }: Pick<Problem, 'over'>): boolean => over === undefined

export const isUnresolved = ({ state }: Pick<Incident, 'state'>): boolean => state !== 'resolved'

/** Whether a problem is active, or a guest that ran before is still down. */
export const isOngoing = ({ problems, affected }: Incident): boolean =>
  problems.some(isActive) || affected.some(({ state }) => state === 'down')

/** The event that the card is about: the failure of a node, else the first one. */
export function mainEvent({ timeline }: Incident): IncidentEvent | undefined {
  const events = timeline.flatMap(({ event }) => event ?? [])
  // Which nodes lack the QDevice's vote, and why, can change while the incident is open.
  const opening =
    events[0]?.kind === 'qdevice.lost' ? events.findLast(({ kind }) => kind === 'qdevice.lost') : events[0]
  return events.find(({ kind }) => kind === 'node.lost') ?? opening
}

/**
 * What a person can do. `take` acknowledges even if a colleague has. `forMs`: how long an acknowledgement is valid.
 * `accept` is like `take`, but only while the offer of that page waits for this person.
 */
export type PersonAction = { by: Identity; once?: string | undefined } & (
  | { kind: 'ack' | 'take'; forMs?: number }
  | ({ kind: 'offer' } & Pick<IncidentHandover, 'page' | 'to' | 'accounts'>)
  | { kind: 'accept'; page: string }
  | { kind: 'note'; text: string }
  | { kind: 'resolve'; text?: string | undefined }
)

/** `acknowledged`: by somebody else, see `incident.ack`. `resolved`: it can no longer be changed, except by notes. */
export type ActionResult =
  | { done: true; incident: Incident }
  | { done: false; why: 'acknowledged' | 'resolved' | 'not-offered'; incident: Incident }
  | { done: false; why: 'unknown' }

/** What commands, buttons and on-call can do with incidents. */
export interface Incidents {
  /** Newest first. `live`: only unresolved ones. */
  list(filter: { cluster?: string; live?: boolean; limit: number }): Promise<Incident[]>
  get(id: string): Promise<Incident | undefined>
  /** The problems that are no incidents because a job has expected them, and that are not over yet. */
  listPending(cluster: string): Promise<readonly { job: string; event: ClusterEvent }[]>
  ofCard(card: string): Promise<Incident | undefined>
  /** Applies an action and updates all cards. The audit trail is written first. */
  act(
    id: string,
    action: PersonAction,
    where: { target?: Target | undefined; card?: string | undefined },
  ): Promise<ActionResult>
  /** Adds a notification to the timeline, and returns whether the incident exists. */
  recordNotification(id: string, notification: Notification): Promise<boolean>
  /**
   * The incidents that changed after position `after` (0: all), each once in its newest state, the oldest change first.
   * Continue with `seq`.
   */
  changed(after: number, limit: number): Promise<{ seq: number; incidents: Incident[] }>
}
