import { afterAll, beforeAll, expect, test } from 'vitest'
import { drawExamScenario } from '../../../../src/features/course/exam/scenario.ts'
import { type CourseBot, startCourseBot } from '../classroom/course-bot.ts'
import { handIn, solveExam } from './card-reader.ts'
import { findSeedsForAllFaults, seatExaminee } from './examinee.ts'

let course: CourseBot
beforeAll(async () => {
  course = await startCourseBot()
})
afterAll(() => course.close())

const nights = findSeedsForAllFaults().map((seed) => ({
  seed,
  faults: drawExamScenario(seed)
    .faults.map(({ kind }) => kind)
    .join(', '),
}))

test.for(nights)('a student who reads the Spanish cards gets 10 with $faults', async ({ seed }) => {
  const student = await seatExaminee(course, `reader${seed}`, 'es', seed)

  await solveExam(student)
  const result = await handIn(student)

  expect(result).toContain('Resultado del examen: 10 de 10')
  expect(result).toContain('Encontradas: 3 de 3. Reparadas: 3 de 3. Daños: 0.')
  await student.leave()
})
