import { afterAll, beforeAll, expect, test } from 'vitest'
import { type CourseBot, startCourseBot } from '../classroom/course-bot.ts'
import { pressEverything } from './button-presser.ts'
import { seatExaminee } from './examinee.ts'

/** `EXAM_SEEDS=100` gives the figure of the teaching guide. */
const seedCount = Number(process.env.EXAM_SEEDS ?? 10)
const studentsAtOnce = 5

let course: CourseBot
beforeAll(async () => {
  course = await startCourseBot()
})
afterAll(() => course.close())

async function takeExam(seed: number) {
  const student = await seatExaminee(course, `presser${seed}`, 'es', seed)
  const outcome = await pressEverything(student)
  await course.remove(`presser${seed}`)
  return outcome
}

const sum = (numbers: number[]): number => numbers.reduce((total, number) => total + number, 0)

test(`pressing every button averages under 3 of 10 over ${seedCount} seeds`, {
  timeout: seedCount * 60_000,
}, async () => {
  const seeds = Array.from({ length: seedCount }, (_, index) => index + 1)
  const outcomes: Awaited<ReturnType<typeof takeExam>>[] = []
  const takeTurns = async (): Promise<void> => {
    for (let seed = seeds.shift(); seed !== undefined; seed = seeds.shift()) outcomes.push(await takeExam(seed))
  }
  await Promise.all(Array.from({ length: studentsAtOnce }, takeTurns))

  const grades = outcomes.map(({ grade }) => grade)
  const figures = {
    meanGrade: sum(grades) / seedCount,
    bestGrade: Math.max(...grades),
    pressCount: sum(outcomes.map(({ pressCount }) => pressCount)),
    repairCount: sum(outcomes.map(({ repairCount }) => repairCount)),
  }
  process.stdout.write(`\n${seedCount} exams by buttons alone: ${JSON.stringify(figures)}\n`)

  expect(figures.repairCount).toBeGreaterThan(0)
  expect(figures.bestGrade).toBeLessThan(3)
  expect(figures.meanGrade).toBeLessThan(3)
})
