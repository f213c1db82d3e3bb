import { afterAll, beforeAll, expect, test } from 'vitest'
import { drawFaultKinds, faultKinds } from '../../../../src/features/course/exam/scenario.ts'
import { passMark } from '../../../../src/features/course/grades.ts'
import { isWholeRun } from '../../../sample.ts'
import { type CourseBot, startCourseBot } from '../classroom/course-bot.ts'
import { handIn, solveExam } from './card-reader.ts'
import { examSeeds, seatExaminee, takeExams } from './examinee.ts'
import { matchWords } from './word-matcher.ts'

let course: CourseBot
beforeAll(async () => {
  course = await startCourseBot()
  await course.openExam()
})
afterAll(() => course.close())

const timeout = examSeeds.length * 60_000

test.runIf(isWholeRun)('these exams have every kind of fault', () => {
  expect(new Set(examSeeds.flatMap(drawFaultKinds))).toEqual(new Set(faultKinds))
})

test(`a student who reads the Spanish cards gets 10 in each of ${examSeeds.length} exams`, { timeout }, async () => {
  await takeExams(async (seed) => {
    const student = await seatExaminee(course, `reader${seed}`, 'es', seed)
    await solveExam(student)

    expect(await handIn(student), `seed ${seed}`).toMatch(
      /Resultado del examen: 10 de 10\nAprobado.+Encontradas: 3 de 3\. Reparadas: 3 de 3\. Daños: 0\./,
    )
    await course.remove(`reader${seed}`)
  })
})

test(`a script that matches words passes none of ${examSeeds.length} exams`, { timeout }, async () => {
  const grades = await takeExams(async (seed) => {
    const grade = await matchWords(await seatExaminee(course, `matcher${seed}`, 'es', seed))
    await course.remove(`matcher${seed}`)
    return grade
  })
  process.stdout.write(`\nExams by matching words: ${grades.toSorted().join(' ')}\n`)

  expect(Math.max(...grades)).toBeLessThan(passMark)
  // The script finds both faults that the cards name, or the test would prove nothing.
  expect(Math.min(...grades)).toBeGreaterThanOrEqual(4.5)
})
