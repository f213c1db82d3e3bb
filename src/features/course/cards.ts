/**
 * Builds the parts of chat messages (cards) that are shared across the Proxmox course: buttons, multiple-choice
 * questions, and the result of `learn check`.
 *
 * When a student runs `learn check`, we get a list of findings. Each has a sentence about what is still missing, such
 * as "web1 is not running", and the commands that would fix it. The card for a failed check only shows the sentences.
 * The commands are saved for the last hint, so that students try on their own first.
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

declare module '../../core/message.ts' {
  interface Message {
    /**
     * The number of the lesson that this text is from, or 0 for the exam. It lets a page that already shows the lesson
     * next to the chat avoid repeating it.
     */
    lesson?: number
  }
}

export type LearnButton = keyof typeof courseTexts.en.buttons

/** Builds the buttons of a course card, and highlights the first. */
export function courseButtons(buttons: readonly { label: string; line: string }[]): Action[] {
  const [first, ...others] = buttons.map(({ label, line }) => commandButton(line, label))
  return first ? [{ ...first, style: 'primary' }, ...others] : []
}

/** Builds chat buttons that run `learn` subcommands. For example, `hint` runs `learn hint`. */
export const learnButtons = (names: readonly LearnButton[], language: Language): Action[] =>
  courseButtons(viewButtons(names, language))

/** Like `learnButtons`, but for the lesson view on the web page. */
export const viewButtons = (names: readonly LearnButton[], language: Language): { label: string; line: string }[] =>
  names.map((name) => ({ label: courseTexts[language].buttons[name], line: `learn ${name}` }))

/**
 * Formats a multiple-choice question, with one button for each answer. None is highlighted, which would suggest it.
 * @param questionRef Identifies the question, such as `3 challenge`. It's appended to each button's command, so that
 *   the buttons on an old card can't answer a later question.
 */
export function describeQuestion(
  { text, answers }: Question,
  questionRef: string,
  language: Language,
): { text: string; actions: Action[] } {
  const letters = answerLetters.slice(0, answers.length)
  const options = answers.map(
    (answer, index) => `${letters[index]!.toUpperCase()}) ${toCardText(answer.text[language])}`,
  )
  return {
    text: [toCardText(text[language]), options.join('\n'), courseTexts[language].howToAnswer].join('\n\n'),
    actions: letters.map((letter) => commandButton(`learn answer ${letter} ${questionRef}`, letter.toUpperCase())),
  }
}

/**
 * Returns the answer with this letter.
 * @throws UserError `no-such-answer` if the question has fewer answers.
 */
export function requireAnswer({ answers }: Question, letter: AnswerLetter): Question['answers'][number] {
  const answer = answers[answerLetters.indexOf(letter)]
  if (!answer) throw new UserError('no-such-answer', { letters: answerLetters.slice(0, answers.length).join(', ') })
  return answer
}

/** Builds the card for a failed check. It lists what is missing, and unfinished jobs that may still fix it. */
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

/** Returns the first few unfinished jobs on the student's cluster, to show that the cluster is still changing. */
export const listBusyJobs = async ({ work }: Services): Promise<OwnJob[]> =>
  (await work.listUnfinished(practiceCluster)).slice(0, maxBusyJobs)

export const listCommands = (findings: readonly GoalFinding[]): string[] => [
  ...new Set(findings.flatMap(({ commands }) => commands)),
]

/**
 * Formats the last hint, which spells out the remaining commands. It's derived from the cluster's current state, so it
 * leaves out what the student has already done. If there are no commands, it tells the student to wait.
 */
export function describeSolution(findings: readonly GoalFinding[], language: Language): string {
  const texts = courseTexts[language]
  if (findings.length === 0) return texts.nothingMissing

  const commands = listCommands(findings)
  if (commands.length === 0)
    return [...findings.map(({ says }) => toCardText(says[language])), texts.onlyWait].join('\n\n')

  const steps = commands.map((line, index) => `${index + 1}. \`/pve ${line}\``)
  return [[texts.solution, ...steps].join('\n'), texts.startOver].join('\n\n')
}
