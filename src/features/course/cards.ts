/**
 * The parts of cards that the lessons of the Proxmox course share: buttons, the multiple-choice question, and the
 * result of a check.
 *
 * A check returns findings, each with a sentence about what is missing and the commands that would supply it. The card
 * after a failed check shows only the sentences. The commands are kept for the last hint, so that students try by
 * themselves first.
 */

import { UserError } from '../../core/errors.ts'
import { interpolate, type Language } from '../../core/language.ts'
import { type Action, commandButton, type Message } from '../../core/message.ts'
import type { Services } from '../../core/services.ts'
import type { OwnJob } from '../../core/work/own-work.ts'
import type { GoalFinding } from './checks/finding.ts'
import { practiceCluster } from './classroom/student.ts'
import { type AnswerLetter, answerLetters, type Question } from './lesson.ts'
import { toCardText } from './lessons/markdown.ts'
import { courseTexts } from './texts.ts'

export type LearnButton = keyof typeof courseTexts.en.buttons

export const learnButtons = (names: readonly LearnButton[], language: Language): Action[] =>
  names.map((name) => commandButton(`learn ${name}`, courseTexts[language].buttons[name]))

export const viewButtons = (names: readonly LearnButton[], language: Language): { label: string; line: string }[] =>
  names.map((name) => ({ label: courseTexts[language].buttons[name], line: `learn ${name}` }))

/** @param about the rest of each button's command, so that the buttons of an old card cannot answer a later question */
export function describeQuestion(
  { text, answers }: Question,
  about: string,
  language: Language,
): { text: string; actions: Action[] } {
  const letters = answerLetters.slice(0, answers.length)
  const options = answers.map(
    (answer, index) => `${letters[index]!.toUpperCase()}) ${toCardText(answer.text[language])}`,
  )
  return {
    text: [toCardText(text[language]), options.join('\n'), courseTexts[language].howToAnswer].join('\n\n'),
    actions: letters.map((letter) => commandButton(`learn answer ${letter} ${about}`, letter.toUpperCase())),
  }
}

/** @throws UserError `no-such-answer` */
export function requireAnswer({ answers }: Question, letter: AnswerLetter): Question['answers'][number] {
  const answer = answers[answerLetters.indexOf(letter)]
  if (!answer) throw new UserError('no-such-answer', { letters: answerLetters.slice(0, answers.length).join(', ') })
  return answer
}

/** Says what is missing, and which jobs may still supply it. */
export async function notDoneCard(
  title: string,
  findings: readonly GoalFinding[],
  services: Services,
  language: Language,
): Promise<Message> {
  const sentences = new Set(findings.map(({ says }) => `• ${toCardText(says[language])}`))
  const liveJobs = await listBusyJobs(services)
  const busy = liveJobs.map((job) => interpolate(courseTexts[language].busy, { job: job.title }))

  const actions = learnButtons(['check', 'hint', 'start'], language)
  return { title, state: 'warning', text: [...sentences, ...busy].join('\n'), actions }
}

const maxBusyJobs = 3

/** The jobs that a card names because a student's cluster is still changing. */
export const listBusyJobs = async ({ work }: Services): Promise<OwnJob[]> =>
  (await work.listUnfinished(practiceCluster)).slice(0, maxBusyJobs)

export const listCommands = (findings: readonly GoalFinding[]): string[] => [
  ...new Set(findings.flatMap(({ commands }) => commands)),
]

/** The last hint. It follows from the state of the cluster, so it never repeats what the student has done. */
export function describeSolution(findings: readonly GoalFinding[], language: Language): string {
  const texts = courseTexts[language]
  if (findings.length === 0) return texts.nothingMissing

  const commands = listCommands(findings)
  if (commands.length === 0)
    return [...findings.map(({ says }) => toCardText(says[language])), texts.onlyWait].join('\n\n')

  const steps = commands.map((line, index) => `${index + 1}. \`/pve ${line}\``)
  return [[texts.solution, ...steps].join('\n'), texts.startOver].join('\n\n')
}
