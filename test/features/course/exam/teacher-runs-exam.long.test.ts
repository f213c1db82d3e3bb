import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { scenarioOf } from '../../../../src/features/course/exam/scenario.ts'
import { markExam } from '../../../../src/features/course/grades.ts'
import { until } from '../../../until.ts'
import { type CourseBot, startCourseBot } from '../classroom/course-bot.ts'
import { type Examinee, seatExaminee, textOf } from './examinee.ts'

let course: CourseBot
let ana: Examinee
let beto: Examinee
beforeAll(async () => {
  course = await startCourseBot()
})
afterAll(() => course.close())

async function teach(line: string): Promise<string> {
  const teacher = course.student('admin', 'en', 'class')
  const card = await teacher.say(line)
  const asks = card.message.actions?.some(({ id }) => id === 'confirm')
  return textOf(asks ? await teacher.click(card, 'confirm') : card)
}

const gradeOf = async (student: Examinee) => markExam(await student.progress())?.grade

async function reportOneFault(student: Examinee): Promise<void> {
  const [fault] = scenarioOf((await student.progress()).exams!.at(-1)!).faults
  await student.say(`learn report ${fault!.causes[0]} ${fault!.subjects[0]}`)
}

test('a class begins with its exam closed, and stays so when it restarts with students', async () => {
  expect(await teach('class exam')).toContain('The exam is closed')
  await seatExaminee(course, 'old', 'en')

  await course.restart()

  expect(await teach('class exam')).toContain('The exam is closed')
})

test("in a class that was stored without the exam's state, each first exam counts, and a cut asks", async () => {
  const old = await seatExaminee(course, 'old', 'en')
  const stored = { seed: 42, hintCount: 0, wrongAnswerCount: 0, activeSeconds: 60, grade: 0 }
  await old.seat().use(({ student }) => student.saveProgress({ results: {}, exams: [stored, { ...stored, grade: 9 }] }))

  await course.restart({}, () => rm(join(course.testRedis.folder, 'students', 'exam.state')))

  expect(await teach('class exam')).toContain("Each student's first exam counts")
  expect(await gradeOf(old)).toBe(0)
  expect(await old.say('learn exam result')).toMatch(/^Exam result: 0 of 10.+prefer-pay8.+practice exam gave 9/s)
  await course.remove('old')

  const late = await seatExaminee(course, 'late', 'en')
  expect(await late.say('learn exam')).toContain('This exam is the one that counts')
  await late.confirm()
  expect((await late.web.say('learn cut pve1')).message.state).toBe('waiting')
  await course.remove('late')
})

test('only a teacher closes the exam, and then an exam is practice', async () => {
  ana = await seatExaminee(course, 'ana', 'en')
  beto = await seatExaminee(course, 'beto', 'en')
  expect(await ana.say('class exam close')).toContain('Only teachers')
  expect(await teach('class exam close ana')).toContain('for the whole class')
  expect(await teach('class exam close')).toContain('The exam is closed')

  expect(await ana.say('learn exam')).toContain('this one is practice and gives no grade')
  await ana.confirm()
  expect(await teach('class progress')).toMatch(/^ana\t.+practice exam/m)
  expect(await ana.order('learn exam finish')).toMatch(/^Practice result: 0 of 10.+no exam grade yet/s)
  expect(await gradeOf(ana)).toBeUndefined()
})

test('a student who was offered practice is asked again when the exam has opened, also after a restart', async () => {
  const offer = await ana.web.say('learn exam')
  await teach('class exam open')
  await ana.web.card(({ message }) => message.title.startsWith('Exam opened by'))

  expect(textOf(await ana.web.click(offer, 'confirm'))).toContain('This exam is the one that counts')
  await course.restart()
  expect(await teach('class exam')).toContain('The exam is open')
})

test('in a class whose teacher runs the exam, a cut names its price and asks', async () => {
  await ana.order('learn exam')
  expect(await ana.say('learn cut pve1')).toContain('For a node with two VMs that is 3')
  expect(await ana.seat().use(({ student }) => student.cluster.history())).toEqual([])
})

test('closing hands in the open exams, also one whose cluster has stopped, and tells their students', async () => {
  await reportOneFault(ana)
  await course.restart()

  expect(await teach('class exam close')).toContain('Handed in now: ana')

  const result = await ana.web.card(({ message }) => message.title.startsWith('Exam result'))
  expect(textOf(result)).toMatch(/1\.5 of 10\nNot passed: the pass mark is 7.+when the teacher closed/s)
  expect(await ana.say('learn report offline pve1')).toContain('you have none open')
  expect(await teach('class progress')).toMatch(/^ana\t.+exam handed in/m)
  expect(await gradeOf(beto)).toBeUndefined()
})

test('after the closing, no card still says that the next exam counts', async () => {
  for (const [student, title] of [
    [ana, 'You have begun the exam that counts'],
    [beto, 'The exam is closed'],
  ] as const) {
    await student.web.card(({ id, message }) => id.startsWith('teacher-') && message.title === title)
    expect((await student.web.cards()).map(textOf).join()).not.toContain('next exam that you begin counts')
  }
})

test('a retake counts while the exam is closed, once, and replaces the grade when it is handed in', async () => {
  expect(await teach('class exam retake')).toContain('needs the name')
  expect(await teach('class exam retake ANA')).toContain('will replace 1.5 of 10')

  expect(await ana.say('learn exam')).toContain('replaces your 1.5 of 10, even if it is lower')
  await ana.confirm()
  expect(await gradeOf(ana)).toBe(1.5)

  expect(await ana.order('learn exam finish')).toContain('It replaces these earlier grades: 1.5')
  expect(await gradeOf(ana)).toBe(0)
  expect(await ana.say('learn exam')).toContain('Start a practice exam')
})

test('closing withdraws a retake that has not begun', async () => {
  await teach('clase examen repetir beto')
  expect(await teach('class exam')).toContain('Retakes not begun: beto')

  await teach('class exam close')

  expect(await beto.say('learn exam')).toContain('Start a practice exam')
  await until(async () => !(await beto.web.cards()).map(textOf).join().includes('Another try'), 'the end of the notice')
})
