import type { ListedMessage } from '../../../../src/core/message.ts'
import type { Student } from '../../../../src/features/course/classroom/student.ts'
import { startExam } from '../../../../src/features/course/exam/plans.ts'
import type { FaultKind } from '../../../../src/features/course/exam/scenario.ts'
import { bodyText } from '../../../card-text.ts'
import { isWholeRun } from '../../../sample.ts'
import type { CourseBot } from '../classroom/course-bot.ts'
import type { ExamChat } from './card-reader.ts'

/** All that a person reads on a card, without its buttons. */
export const textOf = ({ message }: ListedMessage): string => bodyText(message)

const seedsWithEveryFault = [1, 2, 3, 5, 9, 10]
export const examSeeds = isWholeRun ? Array.from({ length: 20 }, (_, index) => index + 1) : seedsWithEveryFault

const studentsAtOnce = 3

/** Takes the exam of each seed, a few at a time. */
export async function takeExams<Outcome>(takeExam: (seed: number) => Promise<Outcome>): Promise<Outcome[]> {
  const seeds = [...examSeeds]
  const outcomes: Outcome[] = []
  const takeTurns = async (): Promise<void> => {
    for (let seed = seeds.shift(); seed !== undefined; seed = seeds.shift()) outcomes.push(await takeExam(seed))
  }
  await Promise.all(Array.from({ length: studentsAtOnce }, takeTurns))
  return outcomes
}

/** Enrolls a student. With a seed, they are in the exam that it draws. */
export async function seatExaminee(
  course: CourseBot,
  user: string,
  language: string,
  seed?: number,
  faults?: FaultKind[],
) {
  const web = course.student(user, language)
  const seat = () => course.bot().registry!.seatOf(`web:${user}`)!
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
      return textOf(await web.card((card) => card.id === id && isOver(card)))
    },
  }

  /** Types a line, and confirms it if its card asks for that. */
  async function order(line: string): Promise<string> {
    const card = await chat.say(line)
    return lastCard.message.actions?.some(({ id }) => id === 'confirm') ? chat.confirm() : card
  }

  const progress = (): Promise<ReturnType<Student['progress']>> => seat().use(({ student }) => student.progress())

  /** Stops the student's cluster, so that it takes no time from the tests that follow. */
  const leave = (): Promise<void> => seat().close()
  return { ...chat, order, web, seat, progress, leave }
}

const isOver = ({ message }: ListedMessage): boolean => !['waiting', 'queued', 'running'].includes(message.state)

export type Examinee = Awaited<ReturnType<typeof seatExaminee>>
