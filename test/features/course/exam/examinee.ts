/**
 * Helpers for the exam tests, which enroll a student in the course, start an exam and chat on the student's behalf. A
 * seed determines an exam's scenario and faults.
 */
import type { ListedMessage } from '../../../../src/core/message.ts'
import type { Student } from '../../../../src/features/course/classroom/student.ts'
import { startExam } from '../../../../src/features/course/exam/plans.ts'
import type { FaultKind } from '../../../../src/features/course/exam/scenario.ts'
import { bodyText } from '../../../card-text.ts'
import { isWholeRun } from '../../../sample.ts'
import type { CourseBot } from '../classroom/course-bot.ts'
import type { ExamChat } from './card-reader.ts'

/** Returns the text that a user sees in a chat message, without its buttons. */
export const textOf = ({ message }: ListedMessage): string => bodyText(message)

/** The seeds to test: 1 to 20 in a whole run, and otherwise two. */
export const examSeeds = Array.from({ length: isWholeRun ? 20 : 2 }, (_, index) => index + 1)

const concurrentStudents = 3

/** Calls `takeExam` for each of `examSeeds`, a few at a time. Returns the outcomes in the order of completion. */
export async function takeExams<Outcome>(takeExam: (seed: number) => Promise<Outcome>): Promise<Outcome[]> {
  const seeds = [...examSeeds]
  const outcomes: Outcome[] = []
  const takeRemainingExams = async (): Promise<void> => {
    for (let seed = seeds.shift(); seed !== undefined; seed = seeds.shift()) outcomes.push(await takeExam(seed))
  }
  await Promise.all(Array.from({ length: concurrentStudents }, takeRemainingExams))
  return outcomes
}

/**
 * Enrolls a student and returns the functions to act as that student. If `seed` is given, also starts the exam for that
 * seed, optionally with specific `faults`.
 */
export async function seatExaminee(
  course: CourseBot,
  user: string,
  language: string,
  seed?: number,
  faults?: FaultKind[],
) {
  const web = course.student(user, language)
  const seat = () => course.bot().registry!.seatOf(`web:${user}`)!
  // The student's first message enrolls them, so send a harmless one.
  await web.say(language === 'es' ? 'aprender velocidad' : 'learn speed')
  if (seed !== undefined) await seat().use(({ student }) => startExam(student, seed, faults))

  let lastCard: ListedMessage
  const chat: ExamChat = {
    async say(line) {
      lastCard = await web.say(line)
      return textOf(lastCard)
    },
    async confirm() {
      const { id } = lastCard
      await web.click(lastCard, 'confirm')
      return textOf(await web.card((card) => card.id === id && isFinished(card)))
    },
  }

  /** Runs a command and confirms it if the bot asks. Returns the text of the final reply. */
  async function order(line: string): Promise<string> {
    const card = await chat.say(line)
    return lastCard.message.actions?.some(({ id }) => id === 'confirm') ? chat.confirm() : card
  }

  const progress = (): Promise<ReturnType<Student['progress']>> => seat().use(({ student }) => student.progress())

  /** Stops the student's simulated cluster, so that it doesn't slow down later tests. */
  const leave = (): Promise<void> => seat().close()
  return { ...chat, order, web, seat, progress, leave }
}

const isFinished = ({ message }: ListedMessage): boolean => !['waiting', 'queued', 'running'].includes(message.state)

export type Examinee = Awaited<ReturnType<typeof seatExaminee>>
