/** Follows a Spanish student through a lesson and its challenge, and reads their cards and their lesson panel. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startSimulation } from '../../../../src/app/classroom/simulation.ts'
import { drawExamScenario, startingStateOf } from '../../../../src/features/course/exam/scenario.ts'
import { visibleText } from '../../../card-text.ts'
import { until } from '../../../until.ts'
import { seatExaminee } from '../exam/examinee.ts'
import { type CourseBot, startCourseBot } from './course-bot.ts'

let course: CourseBot
let ana: ReturnType<CourseBot['student']>

beforeAll(async () => {
  course = await startCourseBot({ classroom: { students: ['web:ana', 'web:eva'], teachers: ['web:marta'], size: 2 } })
  ana = course.student('ana', 'es')
})
afterAll(() => course.close())

/** Waits until one card is left with buttons, and returns their labels, with a star on a highlighted one. */
function readOnlyButtons(): Promise<string[]> {
  return until(async () => {
    const [card, ...others] = (await ana.cards()).filter(({ message }) => message.actions?.length)
    return others.length === 0 && card?.message.actions?.map(({ label, style }) => (style ? `*${label}` : label))
  }, 'one card with buttons')
}

test('the comparison has no cluster panel, and its criteria are in Spanish', async () => {
  await ana.say('aprender empezar 2')
  const { lesson } = (await ana.get('classroom/lab')).course
  const { message } = await ana.say('aprender comparar instalación:5')

  expect(lesson.usesCluster).toBe(false)
  expect(message.table?.rows[4]).toEqual(['instalación:5', '3', '2', '1'])
  expect(JSON.stringify([lesson.task, lesson.formatted, lesson.buttons])).not.toMatch(/installation|learn /)
})

test('only the newest card of the course has buttons, whether the student presses or types', async () => {
  await ana.say('aprender pista')
  expect(await readOnlyButtons()).toEqual(['*Comprobar', 'Pista'])

  await ana.say('aprender comparar escalabilidad:5 instalación:0')
  const question = await ana.say('listo')
  expect(await readOnlyButtons()).toEqual(['A', 'B', 'C'])
  expect(question.message.text).not.toContain('responder a')

  await ana.click(question, 'run.learn.answer.a.2')
  await ana.say('c')
  expect(await readOnlyButtons()).toEqual(['*Reto', 'Siguiente lección', 'Mi progreso'])
})

test('each hint of a challenge names the best grade that it leaves, and that is what it leaves', async () => {
  await ana.say('aprender reto')

  for (const [best, bestAfter] of [
    [10, 8],
    [8, 3],
  ]) {
    const question = await ana.say('aprender pista')
    expect(visibleText(question.message)).toContain(`tu nota máxima baja de ${best} a ${bestAfter} sobre 10`)
    expect((await ana.click(question, 'confirm')).message.text).toContain(`llegar a ${bestAfter} de 10`)
  }
})

test("the exam's panel begins with its story, and neither it nor the cluster's name is in English", async () => {
  const eva = await seatExaminee(course, 'eva', 'es', 1)
  const { lesson } = (await eva.web.get('classroom/lab')).course

  expect(lesson.task).toMatch(/^Son las dos de la mañana/)
  expect(lesson.explanation).toContain('`/pve estado`')
  for (const line of ['cluster info', 'estado', 'salud']) expect(await eva.say(line)).not.toContain('practice')
})

test.each([1, 2])("the clock of exam %i isn't ahead when the student gets the cluster", async (seed) => {
  const startedAtMs = Date.now()
  const sim = await startSimulation(startingStateOf(drawExamScenario(seed)))
  const clockMs = sim.cluster.clock.now() * 1000
  await sim.close()

  expect(clockMs).toBeLessThanOrEqual(Date.now())
  expect(clockMs).toBeGreaterThan(startedAtMs - 60_000)
})

test('a teacher who tries a lesson takes no place in a full class, and is not listed', async () => {
  const marta = course.student('marta')
  expect((await marta.say('learn start')).message.title).toContain('Lesson 1')
  expect((await marta.get('classroom/students')).identities).toEqual(['web:ana', 'web:eva'])
})

test('the open page of a student who is being removed is told that there is no cluster', async () => {
  const seat = course.bot().registry!.seatOf('web:ana')!
  // A removal closes the seat first, and then deletes the student's files.
  await seat.close()

  expect((await ana.get('classroom/lab')).error.code).toBe('not-started')
  expect((await ana.say('vm list')).message.error?.code).toBe('not-started')
})
