/**
 * The types through which the `learn` commands of the Proxmox course access one student's progress and simulated
 * cluster.
 *
 * Each lesson has a guided part with steps to follow, and usually a graded challenge. The course also has an exam.
 * Opening any of these parts resets the cluster to that part's starting state, but keeps the student's progress. See
 * app/classroom/student-lab.ts for how a student's lab is isolated from everything else.
 */
import type { Explanation } from '../../../core/command.ts'
import type { TextNode } from '../../../core/text-node.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import type { ExamAttempt, ExamState } from '../exam/attempt.ts'
import type { Lesson } from '../lesson.ts'
import type { Weights } from '../platforms.ts'
import type { HardwareChange, StartingState } from './starting-state.ts'

/** The name of every student's cluster, to pass to services that take a cluster name. */
export const practiceCluster = 'practice'

export interface Student {
  /** All lessons in course order. The teacher's own lessons come after the built-in ones. */
  lessons: readonly Lesson[]
  progress(): Transcript
  saveProgress(progress: Transcript): Promise<void>
  examState(): ExamState
  cluster: StudentCluster
}

export interface StudentCluster {
  /** Returns the API client that commands use for this cluster. A reset replaces the client. */
  proxmox(): Proxmox
  /** Returns the true state of the simulated hardware, which is available even if no node responds. */
  nodes(): NodeSwitches[]
  /** Returns the changes that the student has requested since the last reset, oldest first. */
  changes(): readonly OrderedChange[]
  /** Returns the guests' starts and stops since the last reset, oldest first. A live migration is neither. */
  history(): readonly StudentClusterEvent[]
  /**
   * Replaces the cluster, along with its clock, jobs, incidents and drill reports. This takes effect after the current
   * command and before the next one.
   */
  reset(state: StartingState): Promise<void>
  /**
   * Applies a physical change, such as cutting a node's power, and saves the cluster.
   * @throws Error if the cluster has no such node.
   */
  change(change: HardwareChange): Promise<void>
  /** Returns the speed of the simulation, in simulated seconds per real second. */
  speed(): number
  setSpeed(speed: number): void
}

export interface NodeSwitches {
  name: string
  power: 'on' | 'off' | 'booting' | 'stopping'
  network: 'up' | 'cut'
  hasPulledDisk: boolean
}

/** A command with which the student changed their cluster. */
export interface OrderedChange {
  /** The command's name, such as `vm start`. */
  path: string
  /** The full command line, as typed or as sent by a button. */
  line: string
  title: string
  explain: Explanation
}

/** An event that happened to a guest after the cluster was handed to the student. */
export type StudentClusterEvent =
  | { kind: 'guest-started'; vmid: number; node: string; offlineNodes: string[] }
  | { kind: 'guest-shut-down' | 'guest-killed' | 'guest-lost-with-node'; vmid: number; node: string }

/** A student's progress through the course. Stored as JSON. */
export interface Transcript {
  /** The ID of the open lesson. Unset if the student has joined but not started yet. */
  lessonId?: string
  /** The part that the student's cluster is set up for. Unset means `guided`. */
  part?: 'guided' | 'challenge' | 'exam'
  /** All exam attempts, oldest first. */
  exams?: ExamAttempt[]
  /** Set if the teacher has allowed a retake, so the next attempt is graded rather than practice. */
  mayRetake?: true
  /** The results by lesson ID. */
  results: Record<string, LessonResult>
  /** The weights that the student has recently tried with `learn compare` in the open lesson. */
  triedWeights?: Weights[]
}

export interface LessonResult {
  /** Set once `learn check` has found nothing missing, which unlocks the lesson's question. */
  isTaskDone?: boolean
  /** When the question was first answered correctly, in ISO 8601 format. */
  passedAt?: string
  wrongAnswerCount?: number
  checkCount: number
  hintCount: number
  /** The time spent on both parts, measured between the student's messages and leaving out long pauses. */
  activeSeconds?: number
  /** Set by the first `learn challenge`. Except for `activeSeconds`, the other fields are about the guided part. */
  challenge?: ChallengeResult
}

export interface ChallengeResult {
  /** The random seed that determines the challenge's names and numbers, and the order of the answers. */
  seed: number
  /** The values drawn from the seed. We store them so that editing the lesson's lists doesn't change them. */
  drawn?: Record<string, string>
  hintCount: number
  /** The distinct commands that the last hint has revealed. Each costs as much as a hint. */
  givenLines: string[]
  isGoalMet?: boolean
  /** Only the first answer to the question is graded. */
  firstAnswer?: 'right' | 'wrong'
}

/** The open lesson, as the web page shows it next to the chat. A `/pve …` command in backticks is clickable. */
export interface LessonView {
  /** The lesson's number, starting at 1, or 0 for the exam. */
  number: number
  title: string
  explanation: string
  task: string
  /** The same texts as parsed Markdown. If one is missing, only its plain text is available. */
  formatted?: { explanation?: TextNode[]; task?: TextNode[] }
  isPassed: boolean
  /** Whether the student has a grade below the pass mark. */
  isFailed?: boolean
  /** If false, the page leaves out the cluster panel. */
  usesCluster: boolean
  /** What cutting a node would cost right now. If set, the page asks for confirmation before cutting one. */
  cutWarning?: string
  /** Clicking a button sends its command `line` to the chat. */
  buttons: { label: string; line: string }[]
}
