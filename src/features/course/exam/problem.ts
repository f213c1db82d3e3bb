/**
 * A way in which the exam's simulated cluster differs from what the task expects, such as a stopped VM or a full
 * storage. Each problem is either the symptom of one of the exam's hidden faults, or damage done by the student.
 */
export interface ExamProblem {
  kind: ExamProblemKind
  /** The name of a guest, node or storage. */
  subject: string
}

/** All kinds of problem, most severe first. They are stored in students' attempts, so never rename one. */
export const problemKinds = [
  'deleted',
  'no-disk',
  'no-backup',
  // A node is `offline` or has a Ceph disk out of service (`osd-down`).
  'offline',
  'osd-down',
  // The backup storage is removed, disabled or otherwise unable to take backups from every node.
  'storage-off',
  'storage-full',
  // A critical VM isn't managed by HA, or HA isn't asked to keep it running.
  'unprotected',
  // A guest is `stopped` if it stopped during the exam, `interrupted` if it's running again, and `down` if it never
  // ran.
  'stopped',
  'down',
  'paused',
  'interrupted',
  // A critical VM has a disk or an ISO image that only its own node can read.
  'local-disk',
  'local-iso',
  // A strict HA rule only allows the guest on one node.
  'pinned',
  'unplugged',
  'locked',
  // The subject couldn't be inspected, for example because a guest's node is offline.
  'unreachable',
] as const

export type ExamProblemKind = (typeof problemKinds)[number]

const dataLossKinds: readonly ExamProblemKind[] = ['deleted', 'no-disk', 'no-backup']

export const isDataLoss = ({ kind }: ExamProblem): boolean => dataLossKinds.includes(kind)

/** Keeps only the worst problem of each subject. One mistake can cause several, but should only be penalized once. */
export function keepMostSevere(problems: readonly ExamProblem[]): ExamProblem[] {
  const ranked = problems.toSorted((a, b) => problemKinds.indexOf(a.kind) - problemKinds.indexOf(b.kind))
  return ranked.filter((problem) => ranked.find(({ subject }) => subject === problem.subject) === problem)
}
