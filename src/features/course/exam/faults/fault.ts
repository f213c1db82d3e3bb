import type { Language } from '../../../../core/language.ts'
import type { Template } from '../../../../core/placeholders.ts'
import type { StartingStep } from '../../classroom/starting-state.ts'
import type { Cause } from '../diagnosis.ts'
import type { Service } from '../exam-cluster.ts'
import type { ExamProblemKind } from '../problem.ts'

/** What the seed has drawn for a fault. Each fault uses the part that it affects. */
export interface ExamTarget {
  service: Service
  /** One node, or two for a lost quorum. */
  nodes: readonly string[]
}

/** One kind of thing that goes wrong during the night. */
export interface FaultRecipe {
  affects: 'critical-service' | 'other-service' | 'node' | 'two-nodes' | 'ceph-disk' | 'backup-storage'
  /** It is a state of a running process or node, which a restart of the node would end or hide. */
  endsWithRestart?: true
  /** The causes that count as its diagnosis. The result names the first. */
  causes: readonly [Cause, ...Cause[]]
  /** The fault is repaired when its subject has none of these problems. */
  symptoms: readonly ExamProblemKind[]
  /** These problems of its subject take the symptoms away without repairing anything. */
  hiddenBy?: readonly ExamProblemKind[]
  /** A fair repair can cause these problems of its subject, so they are no damage. */
  sideEffects?: readonly ExamProblemKind[]
  steps(target: ExamTarget): StartingStep[]
  /** A hint says where to look, and the others stand in the result. */
  text: Record<Language, Record<'hint' | 'cause' | 'repair', Template<'subject' | 'node' | 'rule'>>>
}
