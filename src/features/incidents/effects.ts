/**
 * Defines what each kind of cluster event means for incidents: which problem it begins, and which problems it ends.
 *
 * Problems are identified by keys with placeholders. For example, `storage.lost` for the storage nas on pve1 begins the
 * problem `storage nas pve1`, and `storage.back` ends it. The event's subject, `storage nas`, identifies the incident.
 * So if a second node loses the same storage, that is another problem in the same incident.
 */
import type { ClusterEvent, EventKind } from '../../core/cluster-events.ts'
import { interpolateUnchecked } from '../../core/language.ts'
import { readFault } from './faults/guest-fault.ts'
import type { Problem } from './incidents.ts'

/** What an event means for incidents. Placeholders such as `{node}` are filled from `placeholderValues`. */
interface Effect {
  /** The subject of the incident that the event opens, unless it belongs to an existing incident. */
  subject: string
  /** The key of the problem that the event begins. */
  begins?: string
  /** The keys of the problems that the event ends. */
  ends?: readonly string[]
  /** Set if the event also ends the problems that its node's failure caused (see `nodeFailureKinds`). */
  endsNodeFailure?: true
  /** Set if no guest stops because of the event, so that it doesn't alert anyone when it joins an existing incident. */
  isHarmless?: true
}

// The problem keys of a guest that has died, is frozen by an I/O error, or has halted. Keys are stored with incidents,
// so each kind of fault has to keep its own.
const guestFaults = ['died {guest}', 'frozen {guest}', 'halted {guest}']
const silences = ['silent {guest}', 'agent-silent {guest}']
/** The problems of a guest that HA can't start or relocate. They are over once HA is told to stop trying. */
const haAttempts = [
  'guest {guest}',
  ...['qmstart', 'vzstart', 'qmigrate', 'vzmigrate'].map((type) => `task {guest} ${type}`),
]

const effects: Readonly<Record<EventKind, Effect>> = {
  'quorum.lost': { subject: 'quorum', begins: 'quorum' },
  'quorum.back': { subject: 'quorum', ends: ['quorum'] },
  // `margin` means that one more node failure would cost the cluster its quorum.
  'quorum.margin': { subject: 'margin', begins: 'margin' },
  'node.lost': { subject: 'node {node}', begins: 'node {node}', ends: ['lrm {node}', 'boot {node}'] },
  'node.back': { subject: 'node {node}', ends: ['node {node}', 'margin'], endsNodeFailure: true },
  'node.boot-stalled': { subject: 'node {node}', begins: 'boot {node}' },
  'node.booted': { subject: 'node {node}', ends: ['boot {node}'] },
  'node.removed': { subject: 'node {node}', ends: ['node {node}', 'margin'], endsNodeFailure: true },
  'node.fencing': { subject: 'node {node}', begins: 'node {node}' },
  'node.fenced': { subject: 'node {node}', begins: 'node {node}' },
  // What HA does with guests. `recovered` means assigned to a new node, and `running` that it has started there.
  'guest.recovered': { subject: 'node {from}', ends: ['guest {guest}'] },
  'guest.running': { subject: 'guest {guest}', ends: ['guest {guest}'] },
  'guest.moved': { subject: 'guest {guest}', ends: ['guest {guest}'] },
  'guest.move-failed': { subject: 'guests on {node}', begins: 'guest {guest}', isHarmless: true },
  'guest.error': { subject: 'guests on {node}', begins: 'guest {guest}' },
  'guest.error-cleared': { subject: 'guest {guest}', ends: haAttempts },
  'guest.no-target': { subject: 'guests on {node}', begins: 'guest {guest}' },
  // HA freezes guests when their node reboots. Use the node as subject, so that its loss joins the same incident.
  'guest.frozen': { subject: 'node {node}', begins: 'guest {guest}' },
  'guest.stuck': { subject: 'guests on {node}', begins: 'guest {guest}' },
  'guest.not-started': { subject: 'guests on {node}', begins: 'guest {guest}' },
  // No problem is needed here, because the guest itself keeps the incident open until it runs or is deleted.
  'guest.left-off': { subject: 'guests on {node}' },
  'guest.restarted': { subject: 'guest {guest}' },
  'guest.unmanaged': { subject: 'guest {guest}', ends: haAttempts },
  // Faults of a guest on a working node. Dying, freezing or halting ends the guest's previous fault.
  'guest.died': {
    subject: 'fault {guest}',
    begins: 'died {guest}',
    ends: ['frozen {guest}', 'halted {guest}', ...silences],
  },
  'guest.io-error': {
    subject: 'fault {guest}',
    begins: 'frozen {guest}',
    ends: ['died {guest}', 'halted {guest}', ...silences],
  },
  'guest.halted': {
    subject: 'fault {guest}',
    begins: 'halted {guest}',
    ends: ['died {guest}', 'frozen {guest}', ...silences],
  },
  'guest.silent': { subject: 'fault {guest}', begins: 'silent {guest}', ends: ['agent-silent {guest}'] },
  'guest.agent-silent': { subject: 'fault {guest}', begins: 'agent-silent {guest}' },
  'guest.answers': { subject: 'fault {guest}', ends: silences },
  'guest.back': { subject: 'fault {guest}', ends: guestFaults },
  'guest.off': { subject: 'fault {guest}', ends: [...guestFaults, ...silences] },
  'guest.deleted': { subject: 'fault {guest}', ends: [...guestFaults, ...silences] },
  'probes.silent': { subject: 'probes', begins: 'probes' },
  'probes.back': { subject: 'probes', ends: ['probes'] },
  // The master is the cluster's HA manager, and an LRM is the HA service on one node.
  'master.changed': { subject: 'master', ends: ['master'] },
  'master.dead': { subject: 'master', begins: 'master' },
  'master.back': { subject: 'master', ends: ['master'] },
  'lrm.dead': { subject: 'node {node}', begins: 'lrm {node}' },
  'lrm.back': { subject: 'node {node}', ends: ['lrm {node}'] },
  'maintenance.on': { subject: 'node {node}' },
  'maintenance.off': { subject: 'node {node}', ends: ['lrm {node}'] },
  'ha.disarmed': { subject: 'ha', begins: 'ha' },
  'ha.armed': { subject: 'ha', ends: ['ha'] },
  // `unseen` means that no node of the cluster responds.
  'cluster.unseen': { subject: 'unseen', begins: 'unseen' },
  'cluster.seen': { subject: 'unseen', ends: ['unseen'] },
  'task.failed': { subject: 'tasks {guest}', begins: 'task {task}' },
  'task.done': { subject: 'tasks {guest}', ends: ['task {task}'] },
  'storage.lost': { subject: 'storage {storage}', begins: 'storage {storage} {node}' },
  'storage.back': { subject: 'storage {storage}', ends: ['storage {storage} {node}'] },
  'qdevice.lost': { subject: 'qdevice', begins: 'qdevice' },
  'qdevice.back': { subject: 'qdevice', ends: ['qdevice', 'margin'] },
  'replication.failed': { subject: 'replication {guest}', begins: 'replication {replication}' },
  'replication.done': { subject: 'replication {guest}', ends: ['replication {replication}'] },
  'backup.failed': { subject: 'backup {node}', begins: 'backup {backup}' },
  'backup.done': { subject: 'backup {node}', ends: ['backup {backup}'] },
  'drill.started': { subject: 'cluster' },
  'drill.ended': { subject: 'cluster' },
  // For Ceph, `{item}` is the OSD, monitor or health check that the event is about.
  'ceph.unavailable': { subject: 'ceph', begins: 'ceph.unavailable' },
  'ceph.available': { subject: 'ceph', ends: ['ceph.unavailable'] },
  'ceph.degraded': { subject: 'ceph', begins: 'ceph.degraded' },
  'ceph.recovered': { subject: 'ceph', ends: ['ceph.degraded'] },
  'ceph.osd-down': { subject: 'ceph', begins: 'ceph.osd-down {item}' },
  'ceph.osd-up': { subject: 'ceph', ends: ['ceph.osd-down {item}'] },
  'ceph.mon-down': { subject: 'ceph', begins: 'ceph.mon-down {item}' },
  'ceph.mon-up': { subject: 'ceph', ends: ['ceph.mon-down {item}'] },
  'ceph.full': { subject: 'ceph-space', begins: 'ceph.full' },
  'ceph.full-cleared': { subject: 'ceph-space', ends: ['ceph.full'] },
  'ceph.full-soon': { subject: 'ceph-space', begins: 'ceph.full-soon' },
  'ceph.space-ok': { subject: 'ceph-space', ends: ['ceph.full-soon'] },
  'ceph.unhealthy': { subject: 'ceph-check {item}', begins: 'ceph.unhealthy {item}' },
  'ceph.check-cleared': { subject: 'ceph-check {item}', ends: ['ceph.unhealthy {item}'] },
  'ups.on-battery': { subject: 'power', begins: 'power' },
  'ups.still-on-battery': { subject: 'power', begins: 'power' },
  'ups.countdown': { subject: 'power', begins: 'power' },
  'ups.silent': { subject: 'power', begins: 'power' },
  'ups.back': { subject: 'power', ends: ['power'] },
}

/**
 * The effect of `quorum.margin` with a margin above 0, which means that the cluster can afford to lose a node again.
 */
const marginRestoredEffect: Effect = { subject: 'margin', ends: ['margin'] }

/** Looks up an event's effect. An unknown kind, from a newer Quorum version, is shown but begins and ends nothing. */
const findEffect = ({ kind, values }: ClusterEvent): Effect =>
  kind === 'quorum.margin' && Number(values?.margin) > 0 ? marginRestoredEffect : (effects[kind] ?? { subject: kind })

const placeholderValues = ({ node, from, guest, storage, cluster, upid, key, values }: ClusterEvent) => ({
  node: node ?? from ?? cluster,
  from: from ?? node,
  guest: guest ?? node,
  storage,
  item: values?.item,
  // A task for several guests can't be matched with a later success, so it gets a unique key.
  task: guest === undefined ? (upid ?? key) : `${guest} ${values?.type}`,
  backup: guest ?? upid ?? key,
  replication: values?.job ?? upid ?? key,
})

export const getIncidentSubject = (event: ClusterEvent): string =>
  interpolateUnchecked(findEffect(event).subject, placeholderValues(event))

export const isHarmless = (event: ClusterEvent): boolean =>
  event.severity === 'info' || findEffect(event).isHarmless === true

/** Returns the problem that an event begins, if any. For example, a crash followed by a restart begins none. */
export function toProblem(event: ClusterEvent): Problem | undefined {
  const { kind, at, guest } = event
  const { begins } = findEffect(event)
  if (begins === undefined) return undefined
  // No event ends a failed backup that isn't about one particular guest, so a user has to resolve it.
  const byHand = kind === 'backup.failed' && guest === undefined ? true : undefined
  const key = interpolateUnchecked(begins, placeholderValues(event))
  return {
    key,
    kind,
    at,
    node: event.node ?? event.from,
    byHand,
    fault: readFault(event),
    dependents: event.dependents,
  }
}

/** The kinds of problems that a node's failure causes on that node, and that end with the failure. */
const nodeFailureKinds = ['guest.frozen', 'storage.lost', 'lrm.dead', 'node.boot-stalled']

/** Returns a predicate that tells whether the event ends a problem. */
export function matchEndedProblems(event: ClusterEvent): (problem: Pick<Problem, 'key' | 'kind' | 'node'>) => boolean {
  const { ends = [], endsNodeFailure } = findEffect(event)
  const keys = ends.map((key) => interpolateUnchecked(key, placeholderValues(event)))
  return ({ key, kind, node }) =>
    keys.includes(key) || (endsNodeFailure === true && node === event.node && nodeFailureKinds.includes(kind))
}

/** Returns whether the problem is one that also ends without an event, as soon as its guest is seen running. */
export const isGuestProblem = ({ key }: Pick<Problem, 'key'>): boolean => key.startsWith('guest ')

/** Extracts the storage from the key of a `storage.lost` problem, such as `nas` from `storage nas pve1`. */
export const getLostStorage = ({ key }: Pick<Problem, 'key'>): string | undefined => /^storage (\S+)/.exec(key)?.[1]
