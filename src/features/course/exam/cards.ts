/**
 * The cards of a running exam: the task, and the sheet with the student's reports so far.
 *
 * In the exam the student is on call for a shop whose simulated cluster has hidden faults. These cards say what the
 * shop expects, how to report a cause and how points are given. They must not reveal any fault.
 */

import { interpolate, type Language } from '../../../core/language.ts'
import { type Action, commandButton, type Message } from '../../../core/message.ts'
import { spellOption } from '../../../syntax/spanish-arguments.ts'
import type { Transcript } from '../classroom/student.ts'
import { passMark } from '../grades.ts'
import { type ExamAttempt, isPractice } from './attempt.ts'
import { causes, type Diagnosis, maxDiagnoses, type SuspectKind, subjectKinds } from './diagnosis.ts'
import { backupStorage, type ExamCluster } from './exam-cluster.ts'
import { examPoints } from './grading.ts'
import { scenarioOf } from './scenario.ts'
import { examTexts } from './texts.ts'

const buttonLines = {
  task: 'learn exam',
  sheet: 'learn check',
  finish: 'learn exam finish',
  result: 'learn exam result',
  practice: 'learn exam practice',
  progress: 'learn progress',
}

export type ExamButton = keyof typeof buttonLines

export const labelButtons = (names: readonly ExamButton[], language: Language): { label: string; line: string }[] =>
  names.map((name) => ({ label: examTexts[language].buttons[name], line: buttonLines[name] }))

export const examButtons = (names: readonly ExamButton[], language: Language): Action[] =>
  labelButtons(names, language).map(({ label, line }) => commandButton(line, label))

export const listAsBullets = (lines: readonly string[]): string => lines.map((line) => `• ${line}`).join('\n')

export const describeDiagnosis = ({ cause, subject }: Diagnosis, language: Language): string =>
  `${spellOption(cause, language)} ${subject}`

export const describeScoring = (language: Language): string =>
  interpolate(examTexts[language].scoring, { ...examPoints, passMark })

export function titleOfExam(progress: Transcript, language: Language): string {
  const { title, practiceTitle } = examTexts[language]
  return isPractice(progress.exams!.at(-1)!, progress) ? practiceTitle : title
}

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

export function describeWork(language: Language): string {
  const texts = examTexts[language]
  const kinds: SuspectKind[] = ['guest', 'node', 'storage']
  const causeLines = kinds.map((kind) => {
    const ownCauses = causes.filter((cause) => subjectKinds[cause][0] === kind)
    const meanings = ownCauses.map((cause) => `\`${spellOption(cause, language)}\` (${texts.causes[cause]})`)
    return `${texts.subjects[kind]}: ${meanings.join(', ')}.`
  })

  const reporting = `${texts.howToReport}\n${listAsBullets(causeLines)}`
  return [texts.tools, reporting, describeScoring(language), texts.handIn].join('\n\n')
}

export function examCard(progress: Transcript, language: Language): Message {
  const night = scenarioOf(progress.exams!.at(-1)!)
  return {
    title: titleOfExam(progress, language),
    state: 'info',
    text: `${describeShop(night, language)}\n\n${describeWork(language)}`,
    actions: examButtons(['sheet', 'finish'], language),
    lesson: 0,
  }
}

/** Shows what the student has reported. It says nothing about the cluster or about which reports are right. */
export function sheetCard({ diagnoses = [], activeSeconds, hintCount }: ExamAttempt, language: Language): Message {
  const { sheet, handIn } = examTexts[language]
  const reports = listAsBullets(diagnoses.map((diagnosis) => describeDiagnosis(diagnosis, language)))
  const paragraphs = diagnoses.length === 0 ? [sheet.none] : [reports, sheet.noFeedback]
  paragraphs.push(`${interpolate(sheet.effort, { minutes: Math.ceil(activeSeconds / 60), hintCount })} ${handIn}`)

  return {
    title: interpolate(sheet.title, { count: diagnoses.length, max: maxDiagnoses }),
    state: 'info',
    text: paragraphs.join('\n\n'),
    actions: examButtons(['task', 'finish'], language),
  }
}
