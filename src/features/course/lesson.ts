/**
 * The types of a lesson of the Proxmox course, after its YAML file has been read.
 *
 * A lesson has two tasks on the student's simulated cluster: a guided one with steps, and an optional graded challenge
 * whose names and numbers are drawn for each student. Each has a starting state, a goal, checks of that goal, hints and
 * a question.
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

/** The built-in lessons and those of a teacher together. */
export const maxLessons = 61

/** Begins the id of a teacher's lesson, to keep its progress apart from that of a built-in one with the same name. */
export const ownLessonPrefix = 'own:'

/** A lesson in one language has the same text for every reader. */
export type LessonText = Record<Language, string>

/** A lesson file, read. Its texts are Markdown, and a command in them is `/pve …` between backticks. */
export interface Lesson {
  /** Progress is stored under it. It follows from the name of the file. */
  id: string
  isBuiltIn: boolean
  /** The course is complete without it. */
  isOptional: boolean
  title: LessonText
  explanation: LessonText
  picture: PictureName | undefined
  /** The glossary's terms that the lesson introduces. */
  terms: readonly string[]
  /** What the lesson shows of Proxmox itself, in addition to the student's own changes. */
  inProxmox: readonly ManualSteps[]
  guided: LessonTask & { steps: readonly LessonText[] }
  /**
   * Draws the challenge of a student. A lesson without one has no grade.
   * @param stored the values of an earlier draw, which stay although the file has been edited since
   */
  drawChallenge: ((seed: number, stored?: DrawnTask['drawn']) => DrawnTask) | undefined
}

export interface DrawnTask extends LessonTask {
  /** The value of each placeholder. */
  drawn: Record<string, string>
}

export interface ManualSteps {
  title: LessonText
  explain: Record<Language, Explanation>
}

/** What the guided part and the challenge both have. */
export interface LessonTask {
  start: StartingState
  /** The VMIDs of the guests of that state, so that a check finds one that was renamed. */
  vmidByName: ReadonlyMap<string, number>
  goal: LessonText
  checks: readonly GoalCheck[]
  /** After these comes one more, which spells out the commands for what is still missing. */
  hints: readonly LessonText[]
  question: Question
}

export interface Question {
  text: LessonText
  /** In the order of their letters. `feedback` says why the answer is right or wrong. */
  answers: readonly { text: LessonText; feedback: LessonText; isRight: boolean }[]
}

/** What a check can read. `guests` have their current power state, and those of a node that is down have none. */
export interface LessonFacts extends Resources {
  /** The nodes that have power and network, and that the cluster shows as online. */
  onlineNodes: readonly string[]
  /** A node that is in no cluster needs no votes, and counts as quorate. */
  isQuorate: boolean
  history: readonly StudentClusterEvent[]
  progress: Transcript
  proxmox: Proxmox
  signal: AbortSignal
}
