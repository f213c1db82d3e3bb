/**
 * The diagnoses that a student reports in the exam, and whether they are right.
 *
 * A diagnosis is a cause from a fixed list and a subject, such as `locked mail3`, so that it can be graded without
 * reading free text. A fault accepts several causes where the student could not tell them apart, and a subject can be
 * named in several ways, such as by its VMID.
 */

import { nodeNames } from '../starting-steps.ts'
import { backupStorage, type ExamCluster, osdsPerNode, ruleOf } from './exam-cluster.ts'
import type { ExamProblem, ExamProblemKind } from './problem.ts'
import { type ExamFault, type ExamScenario, losesNodes } from './scenario.ts'

export const causes = [
  'offline',
  'quorum',
  'ceph-disk',
  'full',
  'disabled',
  'stopped',
  'frozen',
  'locked',
  'unplugged',
  'no-ha',
  'rule',
  'iso',
  'local-disk',
] as const

export type Cause = (typeof causes)[number]

export interface Diagnosis {
  cause: Cause
  /** The name of a guest, node or storage. */
  subject: string
}

/** There is room for a mistake or two, but not for trying everything. */
export const maxDiagnoses = 5

export type SuspectKind = 'guest' | 'node' | 'storage'

/** What each cause can be said of. The card names the first. */
export const subjectKinds: Record<Cause, readonly [SuspectKind, ...SuspectKind[]]> = {
  offline: ['node', 'storage'],
  quorum: ['node'],
  'ceph-disk': ['node'],
  full: ['storage'],
  disabled: ['storage', 'guest'],
  stopped: ['guest'],
  frozen: ['guest'],
  locked: ['guest'],
  unplugged: ['guest', 'node'],
  'no-ha': ['guest'],
  rule: ['guest'],
  iso: ['guest'],
  'local-disk': ['guest'],
}

export interface Suspect {
  kind: SuspectKind
  name: string
  /** Other ways to name it: the VMID or HA rule of a guest, and the OSDs of a node. */
  aliases: string[]
}

export function listSuspects({ services, hasCeph }: ExamCluster): Suspect[] {
  const guests = services.map((service): Suspect => {
    const { name, vmid } = service
    return { kind: 'guest', name, aliases: [String(vmid), `vm:${vmid}`, ruleOf(service)] }
  })

  const nodes = nodeNames.map((name, nodeIndex): Suspect => {
    const osds = Array.from({ length: osdsPerNode }, (_, index) => `osd.${nodeIndex * osdsPerNode + index}`)
    return { kind: 'node', name, aliases: hasCeph ? osds : [] }
  })

  const storages: Suspect[] = [{ kind: 'storage', name: backupStorage, aliases: ['nas'] }]
  for (const name of ['Storage', 'local', 'local-lvm']) storages.push({ kind: 'storage', name, aliases: [] })
  if (hasCeph) storages.push({ kind: 'storage', name: 'vms', aliases: [] })

  return [...guests, ...nodes, ...storages]
}

export function findSuspect(subjects: readonly Suspect[], input: string): Suspect | undefined {
  const typed = input.toLowerCase()
  return subjects.find(({ name, aliases }) => name.toLowerCase() === typed || aliases.includes(typed))
}

export function isDiagnosisOf(fault: ExamFault, { cause, subject }: Diagnosis): boolean {
  if (!fault.causes.includes(cause)) return false

  // The node that is left has lost its quorum too.
  return cause === 'quorum' || fault.subjects.includes(subject)
}

/** The cause under which a student would report what they have broken themselves. */
const causeByDamage: Partial<Record<ExamProblemKind, Cause>> = {
  offline: 'offline',
  'osd-down': 'ceph-disk',
  'storage-off': 'disabled',
  'storage-full': 'full',
  unprotected: 'no-ha',
  stopped: 'stopped',
  down: 'stopped',
  interrupted: 'stopped',
  paused: 'frozen',
  'local-disk': 'local-disk',
  'local-iso': 'iso',
  pinned: 'rule',
  unplugged: 'unplugged',
  locked: 'locked',
}

/**
 * Only `right` earns points, and only `wrong` costs any. A `consequence` is a VM that a lost node has stopped. `true` is
 * any other fact that is none of the faults, such as a VM that has no HA because it needs none.
 */
export type DiagnosisVerdict = 'right' | 'consequence' | 'true' | 'wrong'

export function judgeDiagnosis(
  { faults, services }: ExamScenario,
  diagnosis: Diagnosis,
  damage: readonly ExamProblem[] = [],
): DiagnosisVerdict {
  const { cause, subject } = diagnosis
  if (faults.some((fault) => isDiagnosisOf(fault, diagnosis))) return 'right'

  const outage = faults.find(losesNodes)
  const service = services.find(({ name }) => name === subject)
  const wasTakenDown = service && (outage?.affects === 'two-nodes' || outage?.subjects.includes(service.node))
  if (wasTakenDown && cause === 'stopped') return 'consequence'

  const needsNoHa = cause === 'no-ha' && service?.isCritical === false
  const isCutOff = cause === 'unplugged' && outage?.subjects.includes(service?.node ?? subject)
  const isOwnDamage = damage.some((problem) => problem.subject === subject && causeByDamage[problem.kind] === cause)
  return needsNoHa || isCutOff || isOwnDamage ? 'true' : 'wrong'
}

/**
 * A report replaces the earlier ones on its subject, so that a student can correct a mistake. One that is true and names
 * no fault is added to them, because it must not push out a right one.
 */
export function addDiagnosis(scenario: ExamScenario, earlier: readonly Diagnosis[], added: Diagnosis): Diagnosis[] {
  const isAside = ['true', 'consequence'].includes(judgeDiagnosis(scenario, added))
  const isReplaced = ({ cause, subject }: Diagnosis): boolean =>
    subject === added.subject && (cause === added.cause || !isAside)
  return [...earlier.filter((diagnosis) => !isReplaced(diagnosis)), added]
}
