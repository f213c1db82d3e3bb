import type { ClusterEvent, EventKind, Severity } from '../../core/cluster-events.ts'
import { fill } from '../../core/language.ts'
import { readFault } from './faults/guest-fault.ts'
import type { Problem } from './incidents.ts'

/** What an event means for incidents. `placeholderValues` fills places such as `{node}`. */
interface Effect {
  /** Unless the configuration says otherwise. `info` begins no incident. */
  severity: Severity
  /** Subject of the incident that it begins, unless it belongs to an existing one. */
  subject: string
  /** Key of the problem that it begins. */
  begins?: string
  /** Keys of the problems that it ends. */
  ends?: readonly string[]
  /** It also ends what the failure of its node caused: frozen guests, a dead LRM and lost storages on that node. */
  endsNodeFailure?: true
  /** No guest stops because of it, so it alerts nobody when it joins an existing incident. */
  isHarmless?: true
}

const guestFaults = ['died {guest}', 'frozen {guest}', 'halted {guest}']

export const effects: Readonly<Record<EventKind, Effect>> = {
  'quorum.lost': { severity: 'critical', subject: 'quorum', begins: 'quorum' },
  'quorum.back': { severity: 'info', subject: 'quorum', ends: ['quorum'] },
  'quorum.margin': { severity: 'warning', subject: 'margin', begins: 'margin' },
  'node.lost': { severity: 'critical', subject: 'node {node}', begins: 'node {node}', ends: ['lrm {node}'] },
  'node.back': { severity: 'info', subject: 'node {node}', ends: ['node {node}', 'margin'], endsNodeFailure: true },
  'node.removed': { severity: 'info', subject: 'node {node}', ends: ['node {node}'], endsNodeFailure: true },
  'node.fencing': { severity: 'critical', subject: 'node {node}', begins: 'node {node}' },
  'node.fenced': { severity: 'warning', subject: 'node {node}', begins: 'node {node}' },
  'guest.recovered': { severity: 'warning', subject: 'node {from}', ends: ['guest {guest}'] },
  'guest.running': { severity: 'info', subject: 'guest {guest}', ends: ['guest {guest}'] },
  'guest.moved': { severity: 'info', subject: 'guest {guest}', ends: ['guest {guest}'] },
  'guest.move-failed': { severity: 'warning', subject: 'guests on {node}', begins: 'guest {guest}', isHarmless: true },
  'guest.error': { severity: 'critical', subject: 'guests on {node}', begins: 'guest {guest}' },
  'guest.error-cleared': { severity: 'info', subject: 'guest {guest}', ends: ['guest {guest}'] },
  'guest.no-target': { severity: 'critical', subject: 'guests on {node}', begins: 'guest {guest}' },
  // HA freezes guests when their node reboots, so the loss of the node that follows belongs to the same incident.
  'guest.frozen': { severity: 'warning', subject: 'node {node}', begins: 'guest {guest}' },
  'guest.stuck': { severity: 'warning', subject: 'guests on {node}', begins: 'guest {guest}' },
  'guest.not-started': { severity: 'critical', subject: 'guests on {node}', begins: 'guest {guest}' },
  'guest.restarted': { severity: 'warning', subject: 'guest {guest}' },
  'guest.unmanaged': { severity: 'info', subject: 'guest {guest}', ends: ['guest {guest}'] },
  'guest.died': {
    severity: 'warning',
    subject: 'died {guest}',
    begins: 'died {guest}',
    ends: ['frozen {guest}', 'halted {guest}'],
  },
  'guest.io-error': {
    severity: 'critical',
    subject: 'frozen {guest}',
    begins: 'frozen {guest}',
    ends: ['died {guest}', 'halted {guest}'],
  },
  'guest.halted': {
    severity: 'critical',
    subject: 'halted {guest}',
    begins: 'halted {guest}',
    ends: ['died {guest}', 'frozen {guest}'],
  },
  'guest.back': { severity: 'info', subject: 'fault {guest}', ends: guestFaults },
  'guest.off': { severity: 'info', subject: 'fault {guest}', ends: guestFaults },
  'guest.deleted': { severity: 'info', subject: 'fault {guest}', ends: guestFaults },
  'master.changed': { severity: 'info', subject: 'master', ends: ['master'] },
  'master.dead': { severity: 'critical', subject: 'master', begins: 'master' },
  'master.back': { severity: 'info', subject: 'master', ends: ['master'] },
  'lrm.dead': { severity: 'warning', subject: 'node {node}', begins: 'lrm {node}' },
  'lrm.back': { severity: 'info', subject: 'node {node}', ends: ['lrm {node}'] },
  'maintenance.on': { severity: 'info', subject: 'node {node}' },
  'maintenance.off': { severity: 'info', subject: 'node {node}', ends: ['lrm {node}'] },
  'ha.disarmed': { severity: 'warning', subject: 'ha', begins: 'ha' },
  'ha.armed': { severity: 'info', subject: 'ha', ends: ['ha'] },
  'cluster.unseen': { severity: 'critical', subject: 'unseen', begins: 'unseen' },
  'cluster.seen': { severity: 'info', subject: 'unseen', ends: ['unseen'] },
  'task.failed': { severity: 'warning', subject: 'tasks {guest}', begins: 'task {task}' },
  'task.done': { severity: 'info', subject: 'tasks {guest}', ends: ['task {task}'] },
  'storage.lost': { severity: 'warning', subject: 'storage {storage}', begins: 'storage {storage} {node}' },
  'storage.back': { severity: 'info', subject: 'storage {storage}', ends: ['storage {storage} {node}'] },
  'qdevice.lost': { severity: 'warning', subject: 'qdevice', begins: 'qdevice' },
  'qdevice.back': { severity: 'info', subject: 'qdevice', ends: ['qdevice', 'margin'] },
  'replication.failed': { severity: 'warning', subject: 'replication {guest}', begins: 'replication {replication}' },
  'replication.done': { severity: 'info', subject: 'replication {guest}', ends: ['replication {replication}'] },
  'backup.failed': { severity: 'warning', subject: 'backup {node}', begins: 'backup {backup}' },
  'backup.done': { severity: 'info', subject: 'backup {node}', ends: ['backup {backup}'] },
  'drill.started': { severity: 'info', subject: 'cluster' },
  'drill.ended': { severity: 'info', subject: 'cluster' },
  'ceph.unavailable': { severity: 'critical', subject: 'ceph', begins: 'ceph.unavailable' },
  'ceph.available': { severity: 'info', subject: 'ceph', ends: ['ceph.unavailable'] },
  'ceph.degraded': { severity: 'warning', subject: 'ceph', begins: 'ceph.degraded' },
  'ceph.recovered': { severity: 'info', subject: 'ceph', ends: ['ceph.degraded'] },
  'ceph.osd-down': { severity: 'warning', subject: 'ceph', begins: 'ceph.osd-down {item}' },
  'ceph.osd-up': { severity: 'info', subject: 'ceph', ends: ['ceph.osd-down {item}'] },
  'ceph.mon-down': { severity: 'warning', subject: 'ceph', begins: 'ceph.mon-down {item}' },
  'ceph.mon-up': { severity: 'info', subject: 'ceph', ends: ['ceph.mon-down {item}'] },
  'ceph.full': { severity: 'critical', subject: 'ceph-space', begins: 'ceph.full' },
  'ceph.full-cleared': { severity: 'info', subject: 'ceph-space', ends: ['ceph.full'] },
  'ceph.full-soon': { severity: 'warning', subject: 'ceph-space', begins: 'ceph.full-soon' },
  'ceph.space-ok': { severity: 'info', subject: 'ceph-space', ends: ['ceph.full-soon'] },
  'ceph.unhealthy': { severity: 'warning', subject: 'ceph-check {item}', begins: 'ceph.unhealthy {item}' },
  'ceph.check-cleared': { severity: 'info', subject: 'ceph-check {item}', ends: ['ceph.unhealthy {item}'] },
  'ups.on-battery': { severity: 'critical', subject: 'power', begins: 'power' },
  'ups.still-on-battery': { severity: 'warning', subject: 'power', begins: 'power' },
  'ups.countdown': { severity: 'critical', subject: 'power', begins: 'power' },
  'ups.silent': { severity: 'critical', subject: 'power', begins: 'power' },
  'ups.back': { severity: 'info', subject: 'power', ends: ['power'] },
}

/** `quorum.margin` with a margin above 0: the cluster can lose a node again. */
const marginBack: Effect = { severity: 'info', subject: 'margin', ends: ['margin'] }

/** Kinds of a newer version are shown, but begin and end nothing. */
const findEffect = ({ kind, values, severity }: ClusterEvent): Effect =>
  kind === 'quorum.margin' && Number(values?.margin) > 0 ? marginBack : (effects[kind] ?? { severity, subject: kind })

const placeholderValues = ({ node, from, guest, storage, cluster, upid, key, values }: ClusterEvent) => ({
  node: node ?? from ?? cluster,
  from: from ?? node,
  guest: guest ?? node,
  storage,
  item: values?.item,
  // A task for several guests cannot be matched with a later success, so it has a key of its own.
  task: guest === undefined ? (upid ?? key) : `${guest} ${values?.type}`,
  backup: guest ?? upid ?? key,
  replication: values?.job ?? upid ?? key,
})

export const subjectOf = (event: ClusterEvent): string => fill(findEffect(event).subject, placeholderValues(event))

export const isHarmless = (event: ClusterEvent): boolean =>
  event.severity === 'info' || findEffect(event).isHarmless === true

/** The problem that an event begins, if any. A crash after which the guest was restarted begins none. */
export function problemOf(event: ClusterEvent): Problem | undefined {
  const { kind, at, guest } = event
  const { begins } = findEffect(event)
  if (begins === undefined) return undefined
  const byHand = kind === 'backup.failed' && guest === undefined ? true : undefined
  const key = fill(begins, placeholderValues(event))
  return { key, kind, at, node: event.node ?? event.from, byHand, fault: readFault(event) }
}

const nodeFailureKinds = ['guest.frozen', 'storage.lost', 'lrm.dead']

/** Returns whether a problem is over according to the event. */
export function endedBy(event: ClusterEvent): (problem: Pick<Problem, 'key' | 'kind' | 'node'>) => boolean {
  const { ends = [], endsNodeFailure } = findEffect(event)
  const keys = ends.map((key) => fill(key, placeholderValues(event)))
  return ({ key, kind, node }) =>
    keys.includes(key) || (endsNodeFailure === true && node === event.node && nodeFailureKinds.includes(kind))
}

/** Problems of guests also end without an event, once the guest is seen running. */
export const isGuestProblem = ({ key }: Pick<Problem, 'key'>): boolean => key.startsWith('guest ')
