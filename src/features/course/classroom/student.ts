/**
 * The types through which the `learn` commands of the Proxmox course reach one student's progress and simulated
 * cluster.
 *
 * Each lesson has a guided part with steps to follow, and usually a graded challenge; the course also has an exam.
 * Opening any of these replaces the cluster with its starting state, while the progress stays.
 * docs/develop/architecture.md shows how a student's lab is kept apart from everything else.
 */
import type { Explanation } from '../../../core/command.ts'
import type { TextNode } from '../../../core/text-node.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import type { ExamAttempt, ExamState } from '../exam/attempt.ts'
import type { Lesson } from '../lesson.ts'
import type { Weights } from '../platforms.ts'
import type { HardwareChange, StartingState } from './starting-state.ts'

/** The name of every student's cluster, for the services that ask for one. */
export const practiceCluster = 'practice'

export interface Student {
  /** In the order of the course. The teacher's own lessons follow the built-in ones. */
  lessons: readonly Lesson[]
  progress(): Transcript
  saveProgress(progress: Transcript): Promise<void>
  examState(): ExamState
  cluster: StudentCluster
}

export interface StudentCluster {
  /** Reads the cluster through its API, as commands do. A reset replaces the client. */
  proxmox(): Proxmox
  /** The hardware as it really is, also while no node answers. */
  nodes(): NodeSwitches[]
  /** What the student has ordered since the last reset, oldest first. */
  changes(): readonly OrderedChange[]
  /** What has happened to guests since the last reset, oldest first. A live migration is no stop and no start. */
  history(): readonly StudentClusterEvent[]
  /** Replaces the cluster, its clock, jobs, incidents and drill reports, after this command and before the next one. */
  reset(state: StartingState): Promise<void>
  /** @throws Error if the cluster has no such node */
  change(change: HardwareChange): void
  /** Simulated seconds per real second. */
  speed(): number
  setSpeed(speed: number): void
}

export interface NodeSwitches {
  name: string
  power: 'on' | 'off' | 'booting' | 'stopping'
  network: 'up' | 'cut'
  hasPulledDisk: boolean
}

/** A change that a student has ordered. */
export interface OrderedChange {
  /** The command, such as `vm start`. */
  path: string
  /** As it was typed, or as its button has it. */
  line: string
  title: string
  explain: Explanation
}

/** Something that happened in the cluster after the student got it. */
export type StudentClusterEvent =
  | { kind: 'guest-started'; vmid: number; node: string; offlineNodes: string[] }
  | { kind: 'guest-shut-down' | 'guest-killed' | 'guest-lost-with-node'; vmid: number; node: string }

/** Stored as JSON. */
export interface Transcript {
  /** The id of the open lesson. A student who has only joined has none. */
  lessonId?: string
  /** What the student's cluster is prepared for. Records without it are in the guided part. */
  part?: 'guided' | 'challenge' | 'exam'
  /** Oldest first. */
  exams?: ExamAttempt[]
  /** The teacher has allowed another try, so the next exam counts. */
  mayRetake?: true
  /** By the id of the lesson. */
  results: Record<string, LessonResult>
  /** The latest weights with which the student has compared the platforms in the open lesson. */
  triedWeights?: Weights[]
}

export interface LessonResult {
  /** A check has found nothing missing, so the question can be answered. */
  isTaskDone?: boolean
  /** ISO 8601: when the question was first answered correctly. */
  passedAt?: string
  wrongAnswerCount?: number
  checkCount: number
  hintCount: number
  /** The time between the student's lines in both parts, without long pauses. */
  activeSeconds?: number
  /** It exists from the first `learn challenge`. The other fields are about the guided part. */
  challenge?: ChallengeResult
}

export interface ChallengeResult {
  /** The names, the numbers and the order of the answers follow from it. */
  seed: number
  /** The values that the seed gave, so that an edit of the lesson's lists does not change them. */
  drawn?: Record<string, string>
  hintCount: number
  /** The commands that the last hint has spelled out. Each counts as a hint, once. */
  givenLines: string[]
  isGoalMet?: boolean
  /** Only the first answer to the question is graded. */
  firstAnswer?: 'right' | 'wrong'
}

/** The open lesson, as the page shows it next to the chat. In texts, `/pve …` between backticks can be clicked. */
export interface LessonView {
  /** From 1. The exam has 0. */
  number: number
  title: string
  explanation: string
  task: string
  /** The texts with their Markdown. Where one is absent, the plain text is all there is. */
  formatted?: { explanation?: TextNode[]; task?: TextNode[] }
  isPassed: boolean
  /** It has a grade below the pass mark. */
  isFailed?: boolean
  /** What it costs to cut a node now. The page asks before it does so. */
  cutWarning?: string
  /** Each sends its line to the chat. */
  buttons: { label: string; line: string }[]
}
