/**
 * The types that describe a lesson of the Proxmox course, once its YAML file has been parsed.
 *
 * Students work through a lesson on their own simulated cluster. A lesson has up to two tasks: a guided one with
 * step-by-step instructions, and optionally a graded challenge, whose names and numbers are drawn at random for each
 * student. Each task has a starting state, a goal, checks for that goal, hints and a multiple-choice question.
 */
import type { Explanation } from '../../core/command.ts'
import type { Language } from '../../core/language.ts'
import type { Proxmox, Resources } from '../../proxmox/port.ts'
import type { GoalCheck } from './checks/schema.ts'
import type { StartingState } from './classroom/starting-state.ts'
import type { StudentClusterEvent, Transcript } from './classroom/student.ts'
import type { PictureName } from './pictures/pictures.ts'

export const answerLetters = ['a', 'b', 'c', 'd'] as const
export type AnswerLetter = (typeof answerLetters)[number]

/** The maximum number of lessons, counting both the built-in ones and those that a teacher adds. */
export const maxLessons = 61

/** The ID prefix of a teacher's lessons. It keeps their progress separate from built-in lessons of the same name. */
export const ownLessonPrefix = 'own:'

/** A text in each language. If the lesson file only has one language, all entries hold the same text. */
export type LessonText = Record<Language, string>

/** A parsed lesson file. Its texts are Markdown, with commands written as `/pve …` in backticks. */
export interface Lesson {
  /** The key under which progress is stored. Derived from the file name. */
  id: string
  isBuiltIn: boolean
  /** Whether students can complete the course without this lesson. */
  isOptional: boolean
  title: LessonText
  explanation: LessonText
  picture: PictureName | undefined
  /** The glossary terms that the lesson introduces. */
  terms: readonly string[]
  /** Extra instructions for plain Proxmox, shown along with the equivalents of the student's own commands. */
  inProxmox: readonly ManualSteps[]
  guided: LessonTask & { steps: readonly LessonText[] }
  /**
   * Generates a student's challenge from a random seed. Undefined if the lesson has no challenge, and therefore no
   * grade.
   * @param stored The values of an earlier draw. They are reused even if the lesson file has been edited since.
   */
  drawChallenge: ((seed: number, stored?: DrawnTask['drawn']) => DrawnTask) | undefined
}

export interface DrawnTask extends LessonTask {
  /** The value that was drawn for each placeholder in the challenge. */
  drawn: Record<string, string>
}

/** How to do something in Proxmox without Quorum, as shell commands and clicks in the web interface. */
export interface ManualSteps {
  title: LessonText
  explain: Record<Language, Explanation>
}

/** The properties that the guided part and the challenge have in common. */
export interface LessonTask {
  start: StartingState
  /** The VMIDs of the guests in the starting state, so that checks can find a guest after it has been renamed. */
  vmidByName: ReadonlyMap<string, number>
  goal: LessonText
  checks: readonly GoalCheck[]
  /** The hints from the lesson file. We add a final one that spells out the commands for whatever is missing. */
  hints: readonly LessonText[]
  question: Question
}

export interface Question {
  text: LessonText
  /** In the order a, b, c, d. `feedback` explains why the answer is right or wrong. */
  answers: readonly { text: LessonText; feedback: LessonText; isRight: boolean }[]
}

/**
 * The state of the student's cluster that checks are evaluated against. The `status` of each guest is up to date, or
 * `unknown` if its node is down.
 */
export interface LessonFacts extends Resources {
  /** The nodes that have power and network, and that the cluster reports as online. */
  onlineNodes: readonly string[]
  /** Whether the cluster has quorum. Always true for a standalone node, which needs no votes. */
  isQuorate: boolean
  history: readonly StudentClusterEvent[]
  progress: Transcript
  proxmox: Proxmox
  signal: AbortSignal
}
