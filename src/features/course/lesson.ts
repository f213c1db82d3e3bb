import { fill, type Language, type Values } from '../../core/language.ts'
import type { Services } from '../../core/services.ts'
import type { Proxmox, Resources } from '../../proxmox/port.ts'
import type { StartingState } from './classroom/starting-state.ts'
import type { Progress } from './classroom/student.ts'

export const answerLetters = ['a', 'b', 'c'] as const
export type AnswerLetter = (typeof answerLetters)[number]

export interface Lesson {
  /** Progress is stored under it, so it never changes. */
  id: string
  title: Record<Language, string>
  /** The course is complete without it. */
  isOptional?: boolean
  start: StartingState
  /** The English names of the glossary's terms that the lesson introduces. */
  terms: readonly string[]
  text: Record<Language, LessonText>
  rightAnswer: AnswerLetter
  /** What is missing from the goal. It judges the result, not the commands that led to it. */
  check(facts: LessonFacts): Promise<Finding[]> | Finding[]
}

/** A command is written as `/pve …` between backticks, so that each chat shows it in its own syntax. */
interface LessonText {
  title: string
  /** Paragraphs. */
  explanation: readonly string[]
  /** Everything that `check` requires. */
  goal: string
  steps: readonly string[]
  /** Each reveals more than the one before. With the steps, they contain every command that the goal needs. */
  hints: readonly string[]
  question: string
  /** `feedback` says why the answer is right or wrong. */
  answers: Record<AnswerLetter, { text: string; feedback: string }>
}

/** What a check can read. `guests` have their current power state, and those of a node that is down have none. */
export interface LessonFacts extends Resources {
  /** The nodes that have power and network, and that the cluster shows as online. */
  onlineNodes: readonly string[]
  progress: Progress
  proxmox: Proxmox
  services: Pick<Services, 'drills' | 'incidents'>
  signal: AbortSignal
}

/** A sentence that says what is missing. */
export type Finding = Record<Language, string>

export const fillFinding = ({ en, es }: Finding, values: Values): Finding => ({
  en: fill(en, values),
  es: fill(es, values),
})
