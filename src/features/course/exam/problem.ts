/**
 * A way in which the cluster is not as the shop expects it. It is a symptom of a fault, or damage that the student did.
 */
export interface ExamProblem {
  kind: ExamProblemKind
  /** The name of a guest, node or storage. */
  subject: string
}

/** Gravest first. They are stored with a student's damage, so a name never changes. */
export const problemKinds = [
  'deleted',
  'no-disk',
  'no-backup',
  'offline',
  'osd-down',
  'storage-off',
  'storage-full',
  'unprotected',
  // A guest is `stopped` after a stop during the exam, `interrupted` if it runs again, and `down` if it has never run.
  'stopped',
  'down',
  'paused',
  'interrupted',
  'local-disk',
  'local-iso',
  'pinned',
  'unplugged',
  'locked',
  // The node of the guest is offline, so nothing is known about the guest.
  'unreachable',
] as const

export type ExamProblemKind = (typeof problemKinds)[number]

const losses: readonly ExamProblemKind[] = ['deleted', 'no-disk', 'no-backup']

export const isDataLoss = ({ kind }: ExamProblem): boolean => losses.includes(kind)

/** One mistake causes several problems of a guest, and is to be paid for once. */
export function keepMostSevere(problems: readonly ExamProblem[]): ExamProblem[] {
  const ranked = problems.toSorted((a, b) => problemKinds.indexOf(a.kind) - problemKinds.indexOf(b.kind))
  return ranked.filter((problem) => ranked.find(({ subject }) => subject === problem.subject) === problem)
}
