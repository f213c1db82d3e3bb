/**
 * Defines the diagnoses that a student reports during the exam, and evaluates whether they are right.
 *
 * A diagnosis consists of a cause from a fixed list and a subject, as in `learn report locked mail3`. This lets us
 * grade it without interpreting free text. A fault accepts several causes if the student couldn't tell them apart, and
 * a subject can be referred to in several ways, such as by its VMID.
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
  // These keep HA from restarting a VM on another node: HA doesn't manage it, a strict rule ties it to one node, or it
  // uses an ISO image or a disk on a local storage.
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

/** The most reports that a student can file. It leaves room for a mistake or two, but not for trying everything. */
export const maxDiagnoses = 5

export type SuspectKind = 'guest' | 'node' | 'storage'

/** The kinds of subject that each cause can apply to. The task description lists the cause under the first. */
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

/** A guest, node or storage that a student can report as the subject of a diagnosis. */
export interface Suspect {
  kind: SuspectKind
  name: string
  /** Other ways to refer to it, such as a guest's VMID or HA rule, or a node's OSDs (Ceph disks). */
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

  // The simulator's storages. `Storage` is the name of its shared disk array, and `vms` that of the Ceph pool.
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

  // Accept `quorum` for any node, because the surviving node has lost quorum too.
  return cause === 'quorum' || fault.subjects.includes(subject)
}

/** For each problem that a student can cause themselves, the cause under which they would report it. */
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
 * How a report is scored:
 *
 * - `right`: it identifies one of the faults, and earns points.
 * - `consequence`: it's about a VM that stopped because its node was lost. This costs nothing.
 * - `true`: it's some other fact that isn't a fault, such as a non-critical VM having no HA. This costs nothing.
 * - `wrong`: anything else. This costs points.
 */
export type DiagnosisVerdict = 'right' | 'consequence' | 'true' | 'wrong'

/** Evaluates a report. `damage` is what the student has broken, which they can report without penalty. */
export function judgeDiagnosis(
  { faults, services }: ExamScenario,
  diagnosis: Diagnosis,
  damage: readonly ExamProblem[] = [],
): DiagnosisVerdict {
  const { cause, subject } = diagnosis
  if (faults.some((fault) => isDiagnosisOf(fault, diagnosis))) return 'right'

  const outage = faults.find(losesNodes)
  const service = services.find(({ name }) => name === subject)
  // Losing two nodes takes down every VM, because the third node loses quorum.
  const wasTakenDown = service && (outage?.affects === 'two-nodes' || outage?.subjects.includes(service.node))
  if (wasTakenDown && cause === 'stopped') return 'consequence'

  // Three kinds of report are true without naming a fault: a non-critical VM has no HA, a lost node or one of its VMs
  // is off the network, or the student has caused the problem.
  const needsNoHa = cause === 'no-ha' && service?.isCritical === false
  const isCutOff = cause === 'unplugged' && outage?.subjects.includes(service?.node ?? subject)
  const isOwnDamage = damage.some((problem) => problem.subject === subject && causeByDamage[problem.kind] === cause)
  return needsNoHa || isCutOff || isOwnDamage ? 'true' : 'wrong'
}

/**
 * Returns the student's reports with `added` included. It replaces earlier reports on the same subject, so that
 * students can correct a mistake. If it's true but not about a fault, it's added alongside them instead, because it
 * must not displace a right one.
 */
export function addDiagnosis(scenario: ExamScenario, earlier: readonly Diagnosis[], added: Diagnosis): Diagnosis[] {
  const isTrueButNoFault = ['true', 'consequence'].includes(judgeDiagnosis(scenario, added))
  const isReplaced = ({ cause, subject }: Diagnosis): boolean =>
    subject === added.subject && (cause === added.cause || !isTrueButNoFault)
  return [...earlier.filter((diagnosis) => !isReplaced(diagnosis)), added]
}
