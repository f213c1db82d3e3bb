import { afterAll, beforeAll, expect, test } from 'vitest'
import { type CourseBot, startCourseBot } from '../classroom/course-bot.ts'
import { pressEverything } from './button-presser.ts'
import { examSeeds, seatExaminee, takeExams } from './examinee.ts'

const seedCount = examSeeds.length

let course: CourseBot
beforeAll(async () => {
  course = await startCourseBot()
  await course.openExam()
})
afterAll(() => course.close())

async function takeExam(seed: number) {
  const student = await seatExaminee(course, `presser${seed}`, 'es', seed)
  const outcome = await pressEverything(student)
  await course.remove(`presser${seed}`)
  return outcome
}

const sum = (numbers: number[]): number => numbers.reduce((total, number) => total + number, 0)

test(`pressing every button stays under 3 of 10 over ${seedCount} seeds`, {
  timeout: seedCount * 60_000,
}, async () => {
  const outcomes = await takeExams(takeExam)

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
