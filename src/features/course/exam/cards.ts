/**
 * Builds the chat messages (cards) that a student sees during the exam: the task description, and the "sheet" that
 * lists the diagnoses they have reported so far.
 *
 * In the exam, the student is on call for an online shop whose simulated cluster has hidden faults. These cards explain
 * what the shop expects, how to report a fault and how points are awarded. They must never reveal a fault.
 */

import { interpolate, type Language } from '../../../core/language.ts'
import type { Action, Message } from '../../../core/message.ts'
import { spellOption } from '../../../syntax/spanish-arguments.ts'
import { courseButtons } from '../cards.ts'
import type { Transcript } from '../classroom/student.ts'
import { passMark } from '../grades.ts'
import { type ExamAttempt, isPractice } from './attempt.ts'
import { causes, type Diagnosis, maxDiagnoses, type SuspectKind, subjectKinds } from './diagnosis.ts'
import { backupStorage, type ExamCluster } from './exam-cluster.ts'
import { examPoints } from './grading.ts'
import { faultCount, scenarioOf } from './scenario.ts'
import { examTexts } from './texts.ts'

/** The command that each button runs. */
const buttonLines = {
  task: 'learn exam',
  sheet: 'learn check',
  finish: 'learn exam finish',
  result: 'learn exam result',
  practice: 'learn exam practice',
  progress: 'learn progress',
}

export type ExamButton = keyof typeof buttonLines

/** Returns the label and command line of each button, for the web page. `examButtons` builds them for the chat. */
export const labelButtons = (names: readonly ExamButton[], language: Language): { label: string; line: string }[] =>
  names.map((name) => ({ label: examTexts[language].buttons[name], line: buttonLines[name] }))

export const examButtons = (names: readonly ExamButton[], language: Language): Action[] =>
  courseButtons(labelButtons(names, language))

export const listAsBullets = (lines: readonly string[]): string => lines.map((line) => `• ${line}`).join('\n')

/** Formats a diagnosis as the student would type it in their language, such as `locked mail3`. */
export const describeDiagnosis = ({ cause, subject }: Diagnosis, language: Language): string =>
  `${spellOption(cause, language)} ${subject}`

export const describeScoring = (language: Language): string =>
  interpolate(examTexts[language].scoring, { ...examPoints, passMark })

export function titleOfExam(progress: Transcript, language: Language): string {
  const { title, practiceTitle } = examTexts[language]
  return isPractice(progress.exams!.at(-1)!, progress) ? practiceTitle : title
}

/** Formats the first half of the task: the story, and what the shop expects of its cluster. */
export function describeShop({ services, hasCeph }: ExamCluster, language: Language): string {
  const { story, expects, expectations } = examTexts[language]
  const critical = services.filter(({ isCritical }) => isCritical)
  const values = {
    services: services.map(({ name, vmid }) => `${name} (${vmid})`).join(', '),
    critical: critical.map(({ name }) => name).join(', '),
    storage: backupStorage,
  }

  const nodes = hasCeph ? expectations.nodesAndCeph : expectations.nodes
  const lines = [expectations.running, expectations.critical, nodes, expectations.backups]
  return `${story}\n\n${expects}\n${listAsBullets(lines.map((line) => interpolate(line, values)))}`
}

/** Formats the second half of the task: which commands to use, how to report faults, the scoring and handing in. */
export function describeWork(language: Language): string {
  const texts = examTexts[language]
  const kinds: SuspectKind[] = ['guest', 'node', 'storage']
  // List each cause once, under the kind of subject that it mainly applies to.
  const causeLines = kinds.map((kind) => {
    const causesOfKind = causes.filter((cause) => subjectKinds[cause][0] === kind)
    const meanings = causesOfKind.map((cause) => `\`${spellOption(cause, language)}\` (${texts.causes[cause]})`)
    return `${texts.subjects[kind]}: ${meanings.join(', ')}.`
  })

  const reporting = `${texts.howToReport}\n${listAsBullets(causeLines)}`
  return [texts.tools, reporting, describeScoring(language), texts.handIn].join('\n\n')
}

export function examCard(progress: Transcript, language: Language): Message {
  const scenario = scenarioOf(progress.exams!.at(-1)!)
  return {
    title: titleOfExam(progress, language),
    state: 'info',
    text: `${describeShop(scenario, language)}\n\n${describeWork(language)}`,
    actions: examButtons(['sheet', 'finish'], language),
    // Lesson 0 stands for the exam. It tells the web page that its side panel already shows this text.
    lesson: 0,
  }
}

/** Lists the student's reports. It deliberately says nothing about the cluster or about which reports are right. */
export function sheetCard({ diagnoses = [], activeSeconds, hintCount }: ExamAttempt, language: Language): Message {
  const { sheet, handIn } = examTexts[language]
  const reports = listAsBullets(diagnoses.map((diagnosis) => describeDiagnosis(diagnosis, language)))
  const paragraphs = diagnoses.length === 0 ? [sheet.none] : [reports, sheet.noFeedback]
  paragraphs.push(`${interpolate(sheet.effort, { minutes: Math.ceil(activeSeconds / 60), hintCount })} ${handIn}`)

  return {
    title: interpolate(sheet.title, { count: diagnoses.length, max: maxDiagnoses }),
    state: 'info',
    text: paragraphs.join('\n\n'),
    actions: examButtons(diagnoses.length < faultCount ? ['task', 'finish'] : ['finish', 'task'], language),
  }
}
