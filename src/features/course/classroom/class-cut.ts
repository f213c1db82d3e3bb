/**
 * Tracks a failure that the teacher has caused with `class cut` in each student's simulated cluster, so that the
 * teacher sees who has recovered from it.
 *
 * A reset gives the student a new cluster with a new id, in which all nodes run. The cut stores the id of its cluster,
 * so that a reset is not mistaken for a repair.
 */
import type { Transcript } from './student.ts'
import type { StudentRecord } from './student-files.ts'

/** Stored as JSON. */
export interface ClassCut {
  clusterId: string
  /** The nodes that have not been online since the cut. */
  downNodes: string[]
}

/** `replaced`: the student has reset the cluster, or has opened another lesson, before its nodes were back. */
export type CutState = 'not-cut' | 'down' | 'recovered' | 'replaced'

/** A failure would spoil their grade, and a repair would do their work. The part stays open after its grade is final. */
export function isBeingGraded({ part, exams, results, lessonId = '' }: Transcript): boolean {
  if (part === 'exam') return exams?.at(-1)?.grade === undefined
  return part === 'challenge' && results[lessonId]?.challenge?.firstAnswer === undefined
}

export function addCutNode({ classCut, clusterId }: StudentRecord, node: string): ClassCut {
  const earlierNodes = classCut?.clusterId === clusterId ? classCut.downNodes : []
  return { clusterId, downNodes: [...new Set([...earlierNodes, node])].sort() }
}

export function judgeRecovery({ classCut, clusterId }: StudentRecord): CutState {
  if (!classCut) return 'not-cut'
  if (classCut.downNodes.length === 0) return 'recovered'
  return classCut.clusterId === clusterId ? 'down' : 'replaced'
}
