/**
 * Defines the shape of the faults that the course's exam hides in a student's simulated cluster. The student must
 * diagnose and repair each one. The faults themselves are defined in the other files of this folder.
 */
import type { Language } from '../../../../core/language.ts'
import type { Template } from '../../../../core/placeholders.ts'
import type { StartingStep } from '../../classroom/starting-state.ts'
import type { Cause } from '../diagnosis.ts'
import type { Service } from '../exam-cluster.ts'
import type { ExamProblemKind } from '../problem.ts'

/** The VM and nodes that were randomly drawn for a fault. Each fault only uses the one that it affects. */
export interface ExamTarget {
  service: Service
  /** One node, or two for a fault that causes a loss of quorum. */
  nodes: readonly string[]
}

/** One kind of fault: how to cause it, and how to tell whether the student has diagnosed and repaired it. */
export interface FaultRecipe {
  affects: 'critical-service' | 'other-service' | 'node' | 'two-nodes' | 'ceph-disk' | 'backup-storage'
  /** Set if the fault is runtime state of a process or node, which restarting the node would clear or hide. */
  endsWithRestart?: true
  /** The causes that we accept as a correct diagnosis. The exam result shows the first. */
  causes: readonly [Cause, ...Cause[]]
  /** The fault is repaired once its subject (the affected VM, node or storage) has none of these problems. */
  symptoms: readonly ExamProblemKind[]
  /** Problems that make the symptoms disappear without repairing the fault, such as deleting a local disk. */
  hiddenBy?: readonly ExamProblemKind[]
  /** Problems that a legitimate repair can cause on the subject, and that therefore aren't penalized as damage. */
  sideEffects?: readonly ExamProblemKind[]
  /** Returns the simulator steps that cause the fault. */
  steps(target: ExamTarget): StartingStep[]
  /** `hint` tells the student where to look. `cause` and `repair` are shown in the exam result. */
  text: Record<Language, Record<'hint' | 'cause' | 'repair', Template<'subject' | 'node' | 'rule'>>>
}
