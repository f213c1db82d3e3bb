/**
 * The diagnoses that a student reports in the exam, and whether they are right.
 *
 * A diagnosis is a cause from a fixed list and a subject, such as `locked mail3`, so that it can be graded without
 * reading free text. A fault accepts several causes where the student could not tell them apart, and a subject can be
 * named in several ways, such as by its VMID.
 */
import { nodeNames } from '../starting-steps.ts'
import { backupStorage, type ExamCluster, osdsPerNode, ruleOf } from './exam-cluster.ts'
import { type ExamScenario, type Fault, losesNodes } from './scenario.ts'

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

export type SubjectKind = 'guest' | 'node' | 'storage'

/** What each cause can be said of. The card names the first. */
export const subjectKinds: Record<Cause, readonly [SubjectKind, ...SubjectKind[]]> = {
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

export interface Subject {
  kind: SubjectKind
  name: string
  /** Other ways to name it: the VMID or HA rule of a guest, and the OSDs of a node. */
  aliases: string[]
}

export function listSubjects({ services, hasCeph }: ExamCluster): Subject[] {
  const guests = services.map((service): Subject => {
    const { name, vmid } = service
    return { kind: 'guest', name, aliases: [String(vmid), `vm:${vmid}`, ruleOf(service)] }
  })

  const nodes = nodeNames.map((name, nodeIndex): Subject => {
    const osds = Array.from({ length: osdsPerNode }, (_, index) => `osd.${nodeIndex * osdsPerNode + index}`)
    return { kind: 'node', name, aliases: hasCeph ? osds : [] }
  })

  const storages: Subject[] = [{ kind: 'storage', name: backupStorage, aliases: ['nas'] }]
  for (const name of ['Storage', 'local', 'local-lvm']) storages.push({ kind: 'storage', name, aliases: [] })
  if (hasCeph) storages.push({ kind: 'storage', name: 'vms', aliases: [] })

  return [...guests, ...nodes, ...storages]
}

export function findSubject(subjects: readonly Subject[], input: string): Subject | undefined {
  const typed = input.toLowerCase()
  return subjects.find(({ name, aliases }) => name.toLowerCase() === typed || aliases.includes(typed))
}

export function isDiagnosisOf(fault: Fault, { cause, subject }: Diagnosis): boolean {
  if (!fault.causes.includes(cause)) return false

  // The node that is left has lost its quorum too.
  return cause === 'quorum' || fault.subjects.includes(subject)
}

/** `consequence`: it is true, but only because a node is lost. It earns nothing and costs nothing. */
export function judgeDiagnosis(
  { faults, services }: ExamScenario,
  diagnosis: Diagnosis,
): 'right' | 'consequence' | 'wrong' {
  if (faults.some((fault) => isDiagnosisOf(fault, diagnosis))) return 'right'

  const outage = faults.find(losesNodes)
  const service = services.find(({ name }) => name === diagnosis.subject)
  if (!outage || !service || diagnosis.cause !== 'stopped') return 'wrong'

  const wasTakenDown = outage.affects === 'two-nodes' || outage.subjects.includes(service.node)
  return wasTakenDown ? 'consequence' : 'wrong'
}
