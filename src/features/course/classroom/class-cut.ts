/**
 * Tracks which students have recovered from a failure that their teacher caused. With `class cut pve2`, the teacher
 * cuts the power or network of pve2 in every student's simulated cluster, and can then see who has brought it back.
 *
 * A student could also just reset their cluster, which gives them a new one, with a new ID, in which all nodes are
 * running. We store the ID of the cluster that was cut, so that a reset isn't mistaken for a repair.
 */
import type { Transcript } from './student.ts'
import type { StudentRecord } from './student-files.ts'

/** The effect of `class cut` on one student. Stored as JSON in the student's record. */
export interface ClassCut {
  clusterId: string
  /** The nodes that haven't come back online since the cut. */
  downNodes: string[]
}

/** `replaced` means that the student reset the cluster or opened another lesson before the nodes were back. */
export type CutState = 'not-cut' | 'down' | 'recovered' | 'replaced'

/**
 * Returns whether the student is in the middle of a challenge or exam. We leave their cluster alone, because a failure
 * would spoil their grade and a repair would do their work for them. `part` isn't enough to tell, since it remains set
 * after the grade is final.
 */
export function isBeingGraded({ part, exams, results, lessonId = '' }: Transcript): boolean {
  if (part === 'exam') return exams?.at(-1)?.grade === undefined
  return part === 'challenge' && results[lessonId]?.challenge?.firstAnswer === undefined
}

/** Returns the student's `classCut` with `node` added. Nodes that were cut in an earlier cluster are dropped. */
export function addCutNode({ classCut, clusterId }: StudentRecord, node: string): ClassCut {
  const earlierNodes = classCut?.clusterId === clusterId ? classCut.downNodes : []
  return { clusterId, downNodes: [...new Set([...earlierNodes, node])].sort() }
}

/** Returns whether the student's nodes are back since the last `class cut`. */
export function judgeRecovery({ classCut, clusterId }: StudentRecord): CutState {
  if (!classCut) return 'not-cut'
  if (classCut.downNodes.length === 0) return 'recovered'
  return classCut.clusterId === clusterId ? 'down' : 'replaced'
}
